import { syncBuiltinESMExports } from 'node:module';

/** Replaces properties of globals and built-in modules for the time of one scenario. */
export class Patches {
  private readonly undo: (() => void)[] = [];

  set(target: object, name: string, value: unknown): void {
    const before = Object.getOwnPropertyDescriptor(target, name);
    Object.defineProperty(target, name, { value, configurable: true, writable: true });
    this.undo.unshift(() =>
      before ? Object.defineProperty(target, name, before) : Reflect.deleteProperty(target, name),
    );
  }

  /** Makes named imports of built-in modules see the replacements. */
  publish(): void {
    syncBuiltinESMExports();
  }

  restore(): void {
    for (const undo of this.undo.splice(0)) undo();
    this.publish();
  }
}
