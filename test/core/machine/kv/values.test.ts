import { expect, test } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { newEntryState } from '../../../../src/core/machine/entry-state.js';
import { Journal } from '../../../../src/core/machine/kv/journal.js';
import { KeyEntry } from '../../../../src/core/machine/kv/key-index.js';
import { KeySpace } from '../../../../src/core/machine/kv/key-space.js';
import { retainableValue, ValueCache } from '../../../../src/core/machine/kv/values.js';
import { LeaseTable } from '../../../../src/core/machine/leases/leases.js';
import { ServiceTable } from '../../../../src/core/machine/registry/services.js';
import type { KeyVersion } from '../../../../src/core/model/key-version.js';
import { at, del, key, leaseId, put, range } from '../builders.js';
import { Driver } from '../driver.js';

function version(name: string, bytes: number, revision = 2): KeyVersion {
  return {
    key: key(name),
    value: new Uint8Array(bytes),
    createRevision: at(revision),
    modRevision: at(revision),
    sub: 0,
    version: 1,
    lease: leaseId(''),
    deleted: false,
  };
}

function filled(budget: number, names: string[]): { cache: ValueCache; entries: KeyEntry[] } {
  const cache = new ValueCache(budget);
  const entries = names.map((name) => {
    const entry = new KeyEntry(version(name, 700));
    cache.add(entry, version(name, 700));
    return entry;
  });
  return { cache, entries };
}

const held = (entries: KeyEntry[]) => entries.map((entry) => entry.cached !== undefined);

test('evicts the oldest values when over budget', () => {
  const { cache, entries } = filled(3_000, ['a', 'b', 'c', 'd']);
  expect(held(entries)).toEqual([false, true, true, true]);
  expect(cache.usedBytes).toBeLessThanOrEqual(3_000);
});

test('gives a recently read value a second chance', () => {
  const { cache, entries } = filled(3_000, ['a', 'b', 'c']);
  const [a, b, c] = entries;
  if (a) cache.touch(a);
  const d = new KeyEntry(version('d', 700));
  cache.add(d, version('d', 700));
  expect(held([a, b, c, d].filter((entry) => entry !== undefined))).toEqual([true, false, true, true]);
});

test('replacing or dropping a value frees its bytes', () => {
  const { cache, entries } = filled(100_000, ['a', 'b']);
  const [a, b] = entries;
  const before = cache.usedBytes;
  if (a) cache.replace(a, version('a', 100, 3));
  expect(cache.usedBytes).toBe(before - 600);
  if (a) cache.drop(a);
  if (a) cache.drop(a);
  if (b) cache.drop(b);
  expect(cache.usedBytes).toBe(0);
});

test('queues a repeatedly written key only once', () => {
  const { cache, entries } = filled(2_500, ['a']);
  for (let i = 0; i < 1000; i++) {
    for (const entry of entries) {
      cache.replace(entry, version('a', 700, i));
      cache.touch(entry);
    }
  }
  const b = new KeyEntry(version('b', 700));
  cache.add(b, version('b', 700));
  expect(held([...entries, b])).toEqual([true, true]);
});

test('caches a new value only if the previous value was read', () => {
  const { cache, entries } = filled(100_000, ['a']);
  for (const entry of entries) cache.replace(entry, version('a', 700, 3));
  expect(held(entries)).toEqual([true]);
  for (const entry of entries) cache.replace(entry, version('a', 700, 4));
  expect(held(entries)).toEqual([false]);
  expect(cache.usedBytes).toBe(0);
});

test('removes deleted keys from the queue even when under budget', () => {
  const cache = new ValueCache(100_000_000);
  for (let n = 0; n < 5_000; n++) {
    const entry = new KeyEntry(version(`lock/${n}`, 10));
    cache.add(entry, version(`lock/${n}`, 10));
    cache.drop(entry);
  }
  expect(cache['queue'].length).toBeLessThan(1_100);
});

test('does not cache a value larger than the budget', () => {
  const { entries } = filled(500, ['a']);
  expect(held(entries)).toEqual([false]);
});

test('small values are copied out of large buffers, large ones are not copied', () => {
  const buffer = new Uint8Array(10_000);
  expect(retainableValue(buffer.subarray(0, 1_000)).buffer.byteLength).toBe(1_000);
  expect(retainableValue(buffer.subarray(0, 100)).buffer.byteLength).toBeLessThanOrEqual(2_048);
  expect(retainableValue(buffer.subarray(0, 6_000)).buffer).toBe(buffer.buffer);
  expect(retainableValue(buffer.subarray(0, 0)).buffer.byteLength).toBe(0);
});

test('caches a value after reading it from storage', () => {
  const driver = new Driver();
  driver.run(put('a', 'x'));
  const roomy = driver.rebuilt(10_000);
  expect(driver.storage.reads).toBe(0);
  for (let i = 0; i < 2; i++) expect(roomy.range(range('a')).items).toHaveLength(1);
  expect(driver.storage.reads).toBe(1);
  const tight = driver.rebuilt(100);
  for (let i = 0; i < 2; i++) expect(tight.range(range('a')).items).toHaveLength(1);
  expect(driver.storage.reads).toBe(3);
});

test('frees the cached value of a deleted key', () => {
  const journal = new Journal();
  const leases = new LeaseTable(journal, () => undefined);
  const keys = new KeySpace(
    { read: () => unread() },
    100_000,
    leases,
    new ServiceTable(leases, () => 1, newEntryState),
    journal,
  );
  keys.put(key('a'), new Uint8Array(1000), leaseId(''));
  keys.commit();
  const entry = present(keys.index.get(key('a')), 'the key is there');
  keys.newest(entry);
  expect(entry.cached?.value.byteLength).toBe(1000);
  keys.delete(key('a'), entry);
  expect(entry.cached).toBeUndefined();
});

function unread(): never {
  throw new Error('nothing is read');
}

test('returns the new value of a recreated key', () => {
  const driver = new Driver();
  driver.run(put('a', 'x'));
  driver.run(del('a'));
  driver.run(put('a', 'y'));
  expect(driver.machine.range(range('a')).items[0]?.value).toEqual(new TextEncoder().encode('y'));
});

test('small values that share a buffer do not corrupt each other', () => {
  const source = Buffer.alloc(100_000);
  const kept: { readonly value: Uint8Array; readonly bytes: Buffer }[] = [];
  for (let n = 0; n < 1_000; n++) {
    const length = (n * 37) % 600;
    source.fill(n % 251, 0, length);
    kept.push({ value: retainableValue(source.subarray(0, length)), bytes: Buffer.alloc(length, n % 251) });
  }
  source.fill(255);
  for (const { value, bytes } of kept) expect(Buffer.compare(value, bytes)).toBe(0);
});
