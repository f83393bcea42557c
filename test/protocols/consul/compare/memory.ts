/** What one server has shown, so that its ids and indexes can be compared with those of another. */

const uuid = /\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/g;

export class Memory {
  private readonly ids = new Map<string, string>();
  private readonly indexes = new Map<string, number>();
  private call = 0;
  private caller = '';

  /** @param texts what stands for texts of this server alone */
  constructor(private readonly texts: readonly (readonly [text: string | RegExp, by: string])[]) {}

  /** Ids are named after the call that showed them first: one that only one server shows changes no other names. */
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

  /** Indexes count other things on each server; how they move is the same. */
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
