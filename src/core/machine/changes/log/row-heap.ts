import { NONE } from '../../../../base/collections/hash-chains.js';

/** A binary heap of row numbers, whose order may change. */
export class RowHeap {
  private size = 0;
  private rows = new Int32Array(0);
  /** By row. */
  private places = new Int32Array(0);

  constructor(private readonly precedes: (a: number, b: number) => boolean) {}

  get first(): number {
    return this.size > 0 ? this.rowAt(0) : NONE;
  }

  /** Adds a row, or moves it after its order has changed. */
  update(row: number): void {
    const place = this.places[row] ?? NONE;
    this.sift(row, place === NONE ? this.size++ : place);
  }

  delete(row: number): void {
    const last = this.rowAt(--this.size);
    if (last !== row) this.sift(last, this.places[row] ?? NONE);
    this.places[row] = NONE;
  }

  /** @param renumbered the new number of each row */
  renumber(renumbered: Int32Array, room: number): void {
    const old = this.rows;
    this.rows = new Int32Array(this.size + room);
    this.places = new Int32Array(this.size + room).fill(NONE);
    for (let place = 0; place < this.size; place++) this.put(renumbered[old[place] ?? NONE] ?? NONE, place);
  }

  private sift(row: number, from: number): void {
    let place = from;
    for (;;) {
      const parent = (place - 1) >> 1;
      let child = 2 * place + 1;
      if (child + 1 < this.size && this.precedes(this.rowAt(child + 1), this.rowAt(child))) child++;
      let next: number;
      if (place > 0 && this.precedes(row, this.rowAt(parent))) next = parent;
      else if (child < this.size && this.precedes(this.rowAt(child), row)) next = child;
      else break;
      this.put(this.rowAt(next), place);
      place = next;
    }
    this.put(row, place);
  }

  private rowAt(place: number): number {
    return this.rows[place] ?? NONE;
  }

  private put(row: number, place: number): void {
    this.rows[place] = row;
    this.places[row] = place;
  }
}
