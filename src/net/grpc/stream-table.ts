/**
 * The open streams of a connection, by ID. IDs only increase and most calls are short, so recent streams live in a ring
 * buffer and the few long-lived ones in a Map.
 * A plain Map would hurt V8's garbage collector: each hash table that a Map outgrows keeps its successor alive, with
 * all entries. Once one such table reaches the old generation, minor GCs can no longer free any call.
 */
const minSlots = 16;

export class StreamTable<T extends { readonly id: number }> {
  size = 0;
  /** The ring buffer of recent streams. It grows when two IDs collide while it is more than a quarter full. */
  private slots = emptySlots<T>(minSlots);
  /** Streams that a newer stream has displaced from the ring. */
  private readonly longLived = new Map<number, T>();

  get(id: number): T | undefined {
    const stream = this.slots[this.slotOf(id)];
    if (stream?.id === id) return stream;
    return this.longLived.size === 0 ? undefined : this.longLived.get(id);
  }

  /** @param stream must have a higher ID than every stream added before */
  add(stream: T): void {
    this.size++;
    if (this.slots[this.slotOf(stream.id)] && this.size * 4 > this.slots.length) this.grow();
    this.place(stream);
  }

  /** @returns the removed stream, or undefined if it was not present */
  delete(id: number): T | undefined {
    const slot = this.slotOf(id);
    const stream = this.slots[slot];
    if (stream?.id === id) {
      this.slots[slot] = undefined;
      this.size--;
      return stream;
    }
    const longLived = this.longLived.size === 0 ? undefined : this.longLived.get(id);
    if (longLived && this.longLived.delete(id)) this.size--;
    return longLived;
  }

  /** Returns a copy of the current list of streams. */
  all(): T[] {
    return [...this.longLived.values(), ...this.slots.filter((stream) => stream !== undefined)];
  }

  /**
   * Maps a stream ID to its slot in the ring buffer. One endpoint's IDs are all odd or all even, so the lowest bit is
   * dropped.
   */
  private slotOf(id: number): number {
    return (id >>> 1) & (this.slots.length - 1);
  }

  private place(stream: T): void {
    const slot = this.slotOf(stream.id);
    const former = this.slots[slot];
    if (former) this.longLived.set(former.id, former);
    this.slots[slot] = stream;
  }

  private grow(): void {
    const streams = this.all().sort((a, b) => a.id - b.id);
    this.slots = emptySlots(2 ** Math.ceil(Math.log2(this.size * 4)));
    this.longLived.clear();
    for (const stream of streams) this.place(stream);
  }
}

function emptySlots<T>(count: number): (T | undefined)[] {
  return new Array<T | undefined>(count).fill(undefined);
}
