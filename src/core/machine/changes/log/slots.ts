/** The items of a log in the order of their IDs. A position is valid until the next compaction. */
import { NONE } from '../../../../base/collections/hash-chains.js';
import { heapBytesOf, type LogItem, Packer, packedNamespace } from './packing.js';

export class LogSlots<Item extends LogItem> {
  /** The number of items. */
  size = 0;
  /** The number of used positions, including those of removed items. */
  length = 0;
  /** Changes whenever positions do. */
  generation = 0;
  ids = new Float64Array(0);
  times = new Float64Array(0);
  weights = new Int32Array(0);
  marks = new Uint16Array(0);
  private items: (Item | string | undefined)[] = [];
  private readonly packer = new Packer<Item>();
  private itemBytes = 0;
  /** The items before this position are packed, except for rewritten ones, which `set` packs. */
  private packedUntil = 0;

  get capacity(): number {
    return this.ids.length;
  }

  has(at: number): boolean {
    return this.items[at] !== undefined;
  }

  get(at: number): Item | undefined {
    const item = this.items[at];
    return typeof item === 'string' ? this.packer.unpack(item, this.ids[at] ?? 0, this.times[at] ?? 0) : item;
  }

  namespaceAt(at: number): string {
    const item = this.items[at];
    return typeof item === 'string' ? packedNamespace(item) : (item?.namespace ?? '');
  }

  /** Returns the position. There must be room. */
  push(item: Item, weight: number): number {
    const at = this.length++;
    this.size++;
    this.ids[at] = item.id;
    this.weights[at] = weight;
    this.set(at, item);
    return at;
  }

  set(at: number, item: Item): void {
    this.times[at] = item.atMs;
    this.hold(at, at < this.packedUntil ? this.packer.pack(item) : item);
  }

  remove(at: number): void {
    this.size--;
    this.hold(at, undefined);
  }

  /** Packs the oldest items until all fit. Objects are faster to scan, and most queries want the newest. */
  fitInto(maxBytes: number): void {
    for (; this.itemBytes > maxBytes && this.packedUntil < this.length; this.packedUntil++) {
      const item = this.items[this.packedUntil];
      if (typeof item === 'object') this.hold(this.packedUntil, this.packer.pack(item));
    }
  }

  /** Returns the first position whose ID is at least `id`. */
  positionOf(id: number): number {
    let [low, high] = [0, this.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.ids[middle] ?? id) < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Closes the gaps, and makes room for more items. Returns the new position of each old one, or NONE. */
  compact(room: number): Int32Array {
    const { ids, times, weights, marks, items, length, packedUntil } = this;
    const capacity = this.size + room;
    const moved = new Int32Array(length).fill(NONE);
    this.ids = new Float64Array(capacity);
    this.times = new Float64Array(capacity);
    this.weights = new Int32Array(capacity);
    this.marks = new Uint16Array(capacity);
    this.items = new Array(capacity);
    this.length = 0;
    this.packedUntil = 0;
    for (let from = 0; from < length; from++) {
      if (items[from] === undefined) continue;
      const to = this.length++;
      moved[from] = to;
      this.ids[to] = ids[from] ?? 0;
      this.times[to] = times[from] ?? 0;
      this.weights[to] = weights[from] ?? 0;
      this.marks[to] = marks[from] ?? 0;
      this.items[to] = items[from];
      if (from < packedUntil) this.packedUntil++;
    }
    this.generation++;
    return moved;
  }

  private hold(at: number, item: Item | string | undefined): void {
    this.itemBytes += heapBytesOf(item) - heapBytesOf(this.items[at]);
    this.items[at] = item;
  }
}
