import type { Key } from '../../../base/ids.js';
import { parentOf } from '../../model/znode-path.js';
import { CHILD_BYTES, PARENT_BYTES } from '../footprint.js';

const none: ReadonlySet<Key> = new Set();

/**
 * The children of each znode, derived from the keys. Listing children through the key index would scan all descendants,
 * and the millions of tombstones that a busy lock leaves behind.
 */
export class ChildIndex {
  /** The number of znodes that have a parent. */
  size = 0;
  private parentBytes = 0;
  private readonly byParent = new Map<Key, Set<Key>>();

  get memoryBytes(): number {
    return this.size * CHILD_BYTES + this.parentBytes;
  }

  /** Returns the paths of a znode's children. The order differs between members. */
  of(parent: Key): ReadonlySet<Key> {
    return this.byParent.get(parent) ?? none;
  }

  /** Adds a child. Returns true if it is its parent's first child. */
  add(path: Key): boolean {
    const parent = parentOf(path);
    const siblings = this.byParent.get(parent);
    if (siblings) {
      this.size -= siblings.size;
      this.size += siblings.add(path).size;
      return false;
    }
    this.byParent.set(parent, new Set([path]));
    this.parentBytes += PARENT_BYTES + parent.length;
    this.size++;
    return true;
  }

  delete(path: Key): void {
    const parent = parentOf(path);
    const siblings = this.byParent.get(parent);
    if (!siblings?.delete(path)) return;
    this.size--;
    if (siblings.size > 0) return;
    this.byParent.delete(parent);
    this.parentBytes -= PARENT_BYTES + parent.length;
  }
}
