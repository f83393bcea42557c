/** Predicts the size of the child index, which a cluster's first ZooKeeper session builds over the existing keys. */
import type { Key } from '../../../base/ids.js';
import { prefixEnd } from '../../../base/ranges.js';
import { childPrefix, isZnode, parentOf, ROOT } from '../../model/znode-path.js';
import { CHILD_BYTES, PARENT_BYTES } from '../footprint.js';
import type { KeySpace } from '../kv/key-space.js';

/**
 * The estimate is cached until this fraction of the keys has changed, because a rejected client retries immediately and
 * each scan blocks the event loop.
 */
const staleShare = 0.01;

export class IndexSize {
  private last: { readonly bytes: number; readonly revision: number; readonly live: number } | undefined;

  constructor(private readonly keys: KeySpace) {}

  get bytes(): number {
    const { last } = this;
    const { revision, index } = this.keys;
    const { live } = index;
    if (last && Math.max(revision - last.revision, Math.abs(live - last.live)) <= staleShare * live) return last.bytes;
    this.last = { bytes: this.scan(), revision, live };
    return this.last.bytes;
  }

  /**
   * Sums the child index size over all keys. A znode's descendants are adjacent in key order, so a parent has already
   * been counted if the previous key is also below it.
   */
  private scan(): number {
    const { index } = this.keys;
    let bytes = 0;
    let previous: Key = ROOT;
    index.scan(ROOT, prefixEnd(ROOT), (key, entry) => {
      if (!entry.live || key === ROOT || !isZnode(key)) return true;
      bytes += CHILD_BYTES;
      for (let path = parentOf(key); !previous.startsWith(childPrefix(path)); path = parentOf(path))
        bytes += PARENT_BYTES + path.length + (index.get(path)?.live ? 0 : CHILD_BYTES);
      previous = key;
      return true;
    });
    return bytes;
  }
}
