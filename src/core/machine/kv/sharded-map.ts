/** A hash map split into many small shards, so that rehashing never blocks the event loop for long. */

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

  /** Returns true if the key was present. */
  delete(key: K): boolean {
    return this.shardOf(key).delete(key);
  }

  /** Hashes a few characters, mostly from the end, where keys tend to differ. Collisions only make one shard larger. */
  private shardOf(key: K): Map<K, V> {
    const { length } = key;
    const last = key.charCodeAt(length - 1) | (key.charCodeAt(length - 2) << 7) | (key.charCodeAt(length - 3) << 14);
    const mixed = Math.imul(last ^ (key.charCodeAt(length >> 1) << 21) ^ length, 0x9e3779b1);
    return this.shards[mixed >>> (32 - SHARD_BITS)] as Map<K, V>;
  }
}
