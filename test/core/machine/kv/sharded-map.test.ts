import { describe, expect, it } from 'vitest';
import { ShardedMap } from '../../../../src/core/machine/kv/sharded-map.js';

describe('a sharded map', () => {
  it('finds and deletes keys of any length, including the empty key', () => {
    const map = new ShardedMap<string, number>();
    const keys = ['', 'a', 'ab', 'abc', '\u00ff\u0000\u0080', ...Array.from({ length: 5_000 }, (_, n) => `/a/${n}`)];
    for (const [n, key] of keys.entries()) map.set(key, n);
    expect(keys.map((key) => map.get(key))).toEqual(keys.map((_, n) => n));
    for (const key of keys.slice(0, 100)) map.delete(key);
    expect(keys.map((key) => map.get(key))).toEqual(keys.map((_, n) => (n < 100 ? undefined : n)));
  });
});
