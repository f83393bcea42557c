/** A hash map that never stops the event loop to grow: it is many small ones, and only one of them grows at a time. */

const SHARDS = 1024;
const SHARD_BITS = 10;

export class ShardedMap<K extends string, V> {
  private readonly shards = Array.from({ length: SHARDS }, () => new Map<K, V>());

  get(key: K): V | undefined {
    return this.shardOf(key).get(key);
  }

  set(key: K, value: V): void {
    this.shardOf(key).set(key, value);
  }

  /** Returns whether it was there. */
  delete(key: K): boolean {
    return this.shardOf(key).delete(key);
  }

  /** By a few characters, most of them from the end, where keys differ. Keys that are alike there only share a larger map. */
  private shardOf(key: K): Map<K, V> {
    const { length } = key;
    const last = key.charCodeAt(length - 1) | (key.charCodeAt(length - 2) << 7) | (key.charCodeAt(length - 3) << 14);
    const mixed = Math.imul(last ^ (key.charCodeAt(length >> 1) << 21) ^ length, 0x9e3779b1);
    return this.shards[mixed >>> (32 - SHARD_BITS)] as Map<K, V>;
  }
}
