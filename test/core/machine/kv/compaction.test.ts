import { expect, test } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { at, compact, del, key, put, range, shown } from '../builders.js';
import { Driver } from '../driver.js';

test('keeps the newest version of a live key at or below the revision, and everything above it (etcd)', () => {
  const driver = new Driver(0);
  for (const value of ['1', '2', '3', '4']) driver.run(put('a', value));
  driver.run(put('b', 'only'));
  driver.run(compact(4));
  expect([...driver.storage.versions.keys()]).toEqual(['4.0', '5.0', '6.0']);
  expect(driver.machine.range(range('a', '\0', { revision: at(4) })).items.map(shown)).toEqual(['a=3']);
  expect(driver.machine.range(range('a', '\0')).items.map(shown)).toEqual(['a=4', 'b=only']);
});

test('drops tombstones below the revision, and keys that have only a tombstone (etcd)', () => {
  const driver = new Driver();
  driver.run(put('gone', '1'));
  driver.run(del('gone'));
  driver.run(put('back', '1'));
  driver.run(del('back'));
  driver.run(put('back', '2'));
  driver.run(put('later', '1'));
  driver.run(del('later'));
  driver.run(compact(6));
  expect([...driver.storage.versions.keys()]).toEqual(['6.0', '7.0', '8.0']);
  driver.run(put('gone', '3'));
  expect(driver.machine.range(range('gone')).items[0]).toMatchObject({ version: 1, createRevision: 9 });
});

test('keeps a tombstone above the revision and the version before it', () => {
  const driver = new Driver(0);
  driver.run(put('a', '1'));
  driver.run(put('b', '1'));
  driver.run(del('a'));
  driver.run(compact(3));
  expect([...driver.storage.versions.keys()]).toEqual(['2.0', '3.0', '4.0']);
  expect(driver.machine.range(range('a', undefined, { revision: at(3) })).items.map(shown)).toEqual(['a=1']);
});

test('drops the last tombstone below the revision even if the key was recreated later (etcd)', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  driver.run(del('a'));
  driver.run(put('b', '1'));
  driver.run(put('a', '2'));
  driver.run(compact(4));
  expect([...driver.storage.versions.keys()]).toEqual(['4.0', '5.0']);
});

test('keeps a tombstone at the revision until the next compaction, because a watch may start there (etcd #19179)', () => {
  const driver = new Driver(0);
  driver.run(put('a', '1'));
  driver.run(put('b', '1'));
  driver.run(del('a', '\0'));
  driver.run(compact(4));
  expect([...driver.storage.versions.keys()]).toEqual(['4.0', '4.1']);
  expect(driver.machine.range(range('a', '\0', { revision: at(4) })).items).toEqual([]);
  driver.run(put('b', '2'));
  expect(driver.machine.range(range('b')).items[0]).toMatchObject({ version: 1, createRevision: 5 });
  driver.run(compact(5));
  expect([...driver.storage.versions.keys()]).toEqual(['5.0']);
});

test('keeps a tombstone at the revision even if the key was recreated later (etcd #18089)', () => {
  const driver = new Driver(0);
  driver.run(put('a', '1'));
  driver.run(del('a'));
  driver.run(put('a', '2'));
  driver.run(compact(3));
  expect([...driver.storage.versions.keys()]).toEqual(['3.0', '4.0']);
  driver.run(compact(4));
  expect([...driver.storage.versions.keys()]).toEqual(['4.0']);
});

test('does not advance the revision or emit changes', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  expect(driver.outcome(compact(2))).toEqual({ result: { kind: 'compact', compactedRevision: 2 }, revision: 2 });
  expect(driver.last?.changes).toEqual([]);
});

test('treats 0 as the current revision', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  driver.run(put('a', '2'));
  expect(driver.ok(compact(0), 'compact').compactedRevision).toBe(3);
});

test('rejects a compacted or future revision (etcd)', () => {
  const driver = new Driver();
  for (const value of ['1', '2', '3']) driver.run(put('a', value));
  driver.run(compact(3));
  expect(driver.rejected(compact(3))).toMatchObject({
    reason: 'REVISION_COMPACTED',
    metadata: { revision: '3', compacted: '3' },
  });
  expect(driver.rejected(compact(2)).reason).toBe('REVISION_COMPACTED');
  expect(driver.rejected(compact(5))).toMatchObject({
    reason: 'REVISION_IN_FUTURE',
    metadata: { revision: '5', current: '4' },
  });
  expect(driver.machine.compactedRevision).toBe(3);
});

test('takes effect for readers immediately and scrubs a few keys per entry', () => {
  const driver = new Driver(0, { ...limits, scrubsPerEntry: 2 });
  for (const value of ['1', '2']) for (const name of ['a', 'b', 'c', 'd', 'e']) driver.run(put(name, value));
  driver.run(compact(0));
  expect(driver.machine.compactedRevision).toBe(11);
  const steps: unknown[] = [];
  for (;;) {
    steps.push([driver.storage.versions.size, driver.last?.meta.compactionCursor]);
    if (!driver.machine.status().backlog) break;
    driver.requests([]);
  }
  expect(steps).toEqual([
    [8, 'c'],
    [6, 'e'],
    [5, undefined],
  ]);
});

test('scrubs a key with many versions incrementally', () => {
  const driver = new Driver(0, { ...limits, scrubsPerEntry: 3 });
  for (let i = 0; i < 8; i++) driver.run(put('hot', String(i)));
  driver.run(compact(0));
  const steps = [driver.storage.versions.size];
  while (driver.machine.status().backlog) {
    driver.requests([]);
    steps.push(driver.storage.versions.size);
  }
  expect(steps).toEqual([5, 2, 1]);
  expect(driver.machine.range(range('hot')).items.map(shown)).toEqual(['hot=7']);
});

test('a newer compaction restarts the scrub', () => {
  const driver = new Driver(0, { ...limits, scrubsPerEntry: 2 });
  for (const value of ['1', '2']) for (const name of ['a', 'b', 'c']) driver.run(put(name, value));
  driver.run(compact(4));
  expect(driver.last?.meta.compactionCursor).toBe('c');
  driver.run(compact(7));
  while (driver.machine.status().backlog) driver.requests([]);
  expect([...driver.storage.versions.keys()]).toEqual(['5.0', '6.0', '7.0']);
});

test('finds the previous version of a historical event unless it is compacted', () => {
  const driver = new Driver(0);
  for (const value of ['1', '2', '3']) driver.run(put('a', value));
  const before = (revision: number) => driver.machine.versionBefore(key('a'), at(revision));
  expect(before(3)).toEqual({ revision: 2, sub: 0 });
  expect(before(2)).toBeUndefined();
  driver.run(compact(3));
  expect(before(3)).toBeUndefined();
  expect(before(4)).toEqual({ revision: 3, sub: 0 });
  driver.run(del('a'));
  driver.run(put('a', '4'));
  expect(before(5)).toEqual({ revision: 4, sub: 0 });
  expect(before(6)).toBeUndefined();
});
