import { expect, test } from 'vitest';
import { del, grant, leaseId, put, range, shown } from '../builders.js';
import { Driver } from '../driver.js';

test('deletes all keys in the range in one revision, in key order', () => {
  const driver = new Driver();
  for (const name of ['c', 'a', 'b', 'd']) driver.run(put(name, '1'));
  expect(driver.ok(del('a', 'd'), 'deleteRange').deleted).toBe(3);
  const [revision] = driver.last?.changes ?? [];
  expect(revision?.revision).toBe(6);
  expect(revision?.changes.map(({ current }) => [current.key, current.sub, current.deleted])).toEqual([
    ['a', 0, true],
    ['b', 1, true],
    ['c', 2, true],
  ]);
  expect(driver.machine.range(range('\0', '\0')).items.map(shown)).toEqual(['d=1']);
  expect(driver.machine.status().keys).toBe(1);
});

test('deleting missing keys does not advance the revision (etcd)', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  driver.run(del('a'));
  for (const command of [del('a'), del('b', 'c'), del('z', 'a')]) {
    expect(driver.outcome(command)).toMatchObject({ result: { deleted: 0 }, revision: 3 });
    expect(driver.last?.changes).toEqual([]);
  }
});

test('prev_kv returns the deleted keys', () => {
  const driver = new Driver(0);
  driver.run(put('a', '1'));
  driver.run(put('b', '2'));
  expect(driver.ok(del('a', '\0', true), 'deleteRange').previous.map(shown)).toEqual(['a=1', 'b=2']);
  driver.run(put('a', '1'));
  expect(driver.ok(del('a', '\0'), 'deleteRange').previous).toEqual([]);
});

test('detaches a deleted key from its lease', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(put('a', '1', { lease: leaseId('1') }));
  driver.run(del('a'));
  expect(driver.machine.lease(leaseId('1'))?.keys).toEqual([]);
});

test('a tombstone contains only the key and the revision', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  driver.run(del('a'));
  expect(driver.last?.changes[0]?.changes[0]).toEqual({
    current: {
      key: 'a',
      value: new Uint8Array(0),
      createRevision: 0,
      modRevision: 3,
      sub: 0,
      version: 0,
      lease: '',
      deleted: true,
    },
    previous: { revision: 2, sub: 0 },
  });
});
