/** A binary min-heap of deadlines on the cluster clock. Peeking is O(1) and changing a deadline is O(log n). */
import type { ClusterTime, LeaseId } from '../../../base/ids.js';

export interface HasDeadline<Id extends string = LeaseId> {
  readonly id: Id;
  deadline: ClusterTime;
  /** The item's position in the heap, maintained by the heap. */
  slot: number;
}

/**
 * Ties are broken by id, so the order is independent of insertion order and all members expire items in the same order.
 */
function before(a: HasDeadline<string>, b: HasDeadline<string>): boolean {
  return a.deadline < b.deadline || (a.deadline === b.deadline && a.id < b.id);
}

export class DeadlineHeap<T extends HasDeadline<string>> {
  private readonly items: T[] = [];

  get first(): T | undefined {
    return this.items[0];
  }

  add(item: T): void {
    item.slot = this.items.length;
    this.items.push(item);
    this.siftUp(item);
  }

  /** Restores the heap order after the deadline of `item` has changed. */
  moved(item: T): void {
    this.siftUp(item);
    this.siftDown(item);
  }

  remove(item: T): void {
    const last = this.items.pop();
    if (last === undefined || last === item) return;
    this.place(last, item.slot);
    this.moved(last);
  }

  private siftUp(item: T): void {
    while (item.slot > 0) {
      const parent = this.items[(item.slot - 1) >> 1];
      if (parent === undefined || !before(item, parent)) return;
      this.swap(item, parent);
    }
  }

  private siftDown(item: T): void {
    for (;;) {
      const left = this.items[2 * item.slot + 1];
      const right = this.items[2 * item.slot + 2];
      if (left === undefined) return;
      const child = right !== undefined && before(right, left) ? right : left;
      if (!before(child, item)) return;
      this.swap(item, child);
    }
  }

  private swap(a: T, b: T): void {
    const slot = a.slot;
    this.place(a, b.slot);
    this.place(b, slot);
  }

  private place(item: T, slot: number): void {
    this.items[slot] = item;
    item.slot = slot;
  }
}
