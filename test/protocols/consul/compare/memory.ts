/** Tracks the IDs and indexes that one server has returned, so that they can be compared with another server's. */

const uuid = /\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/g;

export class ResponseMemory {
  private readonly ids = new Map<string, string>();
  private readonly indexes = new Map<string, number>();
  private call = 0;
  private caller = '';

  /** @param texts placeholders for server-specific strings */
  constructor(private readonly texts: readonly (readonly [text: string | RegExp, by: string])[]) {}

  /**
   * Starts a call. IDs are named after the call that first returned them, so an ID that only one server returns does
   * not shift other names.
   */
  begin(call: number, caller = ''): void {
    this.call = call;
    this.caller = caller;
  }

  forgetIndexes(): void {
    this.indexes.clear();
  }

  mask(text: string): string {
    const known = this.texts.reduce((masked, [own, by]) => masked.replaceAll(own, by), text);
    return known.replaceAll(uuid, (id) => {
      const name = this.ids.get(id) ?? `<id of call ${this.call}>`;
      this.ids.set(id, name);
      return name;
    });
  }

  /** Describes how an index changed since it was last seen. Absolute values differ between the servers. */
  compareIndex(name: string, index: number): string {
    // Callers with different permissions have seen different things.
    const key = `${this.caller} ${name}`;
    const before = this.indexes.get(key);
    this.indexes.set(key, index);
    if (index <= 0) return String(index);
    if (before === undefined) return 'first seen';
    if (index === before) return 'as before';
    return index > before ? 'higher' : 'lower';
  }
}
