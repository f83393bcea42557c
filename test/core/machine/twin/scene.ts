/** The context in which random commands are drawn. It has few names, so that commands often meet. */
import { type LeaseId, NO_LEASE } from '../../../../src/base/ids.js';
import type { Command } from '../../../../src/core/machine/commands/all.js';
import type { StateMachine } from '../../../../src/core/machine/state-machine.js';
import { RandomCommands } from '../random-commands.js';

export type Kind = Command['kind'];

interface Generator<K extends Kind> {
  /** How often the kind is drawn, relative to the others. */
  readonly weight: number;
  draw(scene: Scene): Extract<Command, { readonly kind: K }>;
}

export type Generators = { readonly [K in Kind]: Generator<K> };

export class Scene extends RandomCommands {
  /** The state before the entry. */
  machine!: StateMachine;
  nowMs = 0;

  one<const T extends readonly unknown[]>(...items: T): T[number] {
    return items[this.below(items.length)];
  }

  /** Returns undefined if there are no items. */
  among<T>(items: Iterable<T>): T | undefined {
    return this.one(...items);
  }

  some<T>(max: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.below(max) }, make);
  }

  /** Returns the value with the given probability, or else undefined. */
  maybe<const T>(probability: number, value: T): T | undefined {
    return this.chance(probability) ? value : undefined;
  }

  namespace(): string {
    return this.chance(0.9) ? 'prod' : 'test';
  }

  anyLease(): LeaseId {
    return this.among(this.machine.leaseIds()) ?? NO_LEASE;
  }
}
