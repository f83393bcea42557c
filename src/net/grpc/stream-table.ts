/**
 * The streams of a connection by id. Ids only rise and calls are short, so the last ones are found in a ring; a few that last are kept beside it.
 *
 * A Map would do, were it not for V8: each table that a Map has outgrown keeps alive the next one, with all that was in it. Once one of them is old, no call
 * dies young any more.
 */
const leastSlots = 16;

export class StreamTable<T extends { readonly id: number }> {
  size = 0;
  /** More are made when one is needed twice and there are fewer than four for each stream. */
  private slots = emptySlots<T>(leastSlots);
  /** Streams whose slot was needed for a later one. */
  private readonly lasting = new Map<number, T>();

  get(id: number): T | undefined {
    const stream = this.slots[this.slotOf(id)];
    if (stream?.id === id) return stream;
    return this.lasting.size === 0 ? undefined : this.lasting.get(id);
  }

  /** @param stream its id is above all before */
  add(stream: T): void {
    this.size++;
    if (this.slots[this.slotOf(stream.id)] && this.size * 4 > this.slots.length) this.grow();
    this.place(stream);
  }

  /** @returns the stream, if it was there */
  delete(id: number): T | undefined {
    const slot = this.slotOf(id);
    const stream = this.slots[slot];
    if (stream?.id === id) {
      this.slots[slot] = undefined;
      this.size--;
      return stream;
    }
    const lasting = this.lasting.size === 0 ? undefined : this.lasting.get(id);
    if (lasting && this.lasting.delete(id)) this.size--;
    return lasting;
  }

  /** All of them, as they are now. */
  all(): T[] {
    return [...this.lasting.values(), ...this.slots.filter((stream) => stream !== undefined)];
  }

  /** One side's ids are all odd, or all even. */
  private slotOf(id: number): number {
    return (id >>> 1) & (this.slots.length - 1);
  }

  private place(stream: T): void {
    const slot = this.slotOf(stream.id);
    const former = this.slots[slot];
    if (former) this.lasting.set(former.id, former);
    this.slots[slot] = stream;
  }

  private grow(): void {
    const streams = this.all().sort((a, b) => a.id - b.id);
    this.slots = emptySlots(2 ** Math.ceil(Math.log2(this.size * 4)));
    this.lasting.clear();
    for (const stream of streams) this.place(stream);
  }
}

function emptySlots<T>(count: number): (T | undefined)[] {
  return new Array<T | undefined>(count).fill(undefined);
}
