import { expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { document, grant, keepAlive, leaseId, publish, put, range, register, txn } from './builders.js';
import { batchFor, Driver } from './driver.js';

test('a retry is not applied again and returns the same result and revision', () => {
  const driver = new Driver();
  const first = driver.outcome(publish([document('prod/url', 'x')]), 'id-1');
  driver.run(put('other', '1'));
  expect(driver.outcome(publish([document('prod/url', 'x')]), 'id-1')).toEqual(first);
  expect(driver.last?.changes).toEqual([]);
  expect(driver.last?.writes.map(({ kind }) => kind)).toEqual(['origin']);
  expect(driver.machine.config('prod', 'url')?.version).toBe(1);
});

test('identifies a retry by request ID and command kind, not by content', () => {
  const driver = new Driver();
  const first = driver.outcome(put('a', '1'), 'id-1');
  expect(driver.outcome(put('b', '2'), 'id-1')).toEqual(first);
  expect(driver.machine.range(range('b')).count).toBe(0);
});

test('rejects a request ID reused for another kind of command and keeps the original result', () => {
  const driver = new Driver();
  const first = driver.outcome(put('a', '1'), 'id-1');
  expect(driver.outcome(grant('1', 5000), 'id-1').result).toMatchObject({
    reason: 'REQUEST_ID_REUSED',
    metadata: { requestId: 'id-1' },
  });
  expect(driver.machine.leaseIds()).toEqual([]);
  expect(driver.outcome(put('a', '1'), 'id-1')).toEqual(first);
});

test('a retry returns the original error even if the command would now succeed', () => {
  const driver = new Driver();
  const first = driver.outcome(register('i1', {}, '77'), 'id-1');
  expect(first.result).toMatchObject({ reason: 'LEASE_NOT_FOUND' });
  driver.run(grant('77', 5000));
  expect(driver.outcome(register('i1', {}, '77'), 'id-1')).toEqual(first);
});

test.each([
  [replaySince.requestFingerprints - 1, 'put'],
  [replaySince.requestFingerprints, 'error'],
])('at level %i, a request with the same ID and another fingerprint gets a %s result', (level, kind) => {
  const driver = new Driver();
  driver.level = level;
  const send = (fingerprint?: number) => driver.requests([{ command: put('a', '1'), requestId: 'id', fingerprint }])[0];
  const first = send(1);
  expect(send(2)?.result.kind).toBe(kind);
  expect([send(1), send()]).toEqual([first, first]);
});

test.each([
  [replaySince.messageIds - 1, 'there is no lease 77'],
  [replaySince.messageIds, '["leaseNotFound","77"]'],
])('at level %i, stores an error as %s', (level, message) => {
  const driver = new Driver();
  driver.level = level;
  driver.outcome(register('i1', {}, '77'), 'id');
  const stored = driver.last?.writes.find(({ kind }) => kind === 'request');
  expect(stored).toMatchObject({ record: { outcome: { result: { message } } } });
});

test('does not deduplicate keep-alives', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(keepAlive('1'), 'id-1');
  expect(driver.storage.requests.size).toBe(0);
  expect(driver.run(put('a', '1'), 'id-1').kind).toBe('put');
});

test('deduplicates within one entry', () => {
  const driver = new Driver();
  const request = { command: txn([], [put('a', '1', { prevKv: true })]), requestId: 'id-1' };
  const [first, second] = driver.requests([request, request]);
  expect(second).toEqual(first);
  expect(driver.machine.revision).toBe(2);
});

test('stores the full result on members that did not receive the request, and across restarts', () => {
  const driver = new Driver(0);
  driver.run(put('a', 'old'));
  const request = { command: put('a', 'new', { prevKv: true }), requestId: 'id-1' };
  driver.apply(batchFor(driver.machine, [request]));
  const rebuilt = driver.rebuilt();
  for (const machine of [driver.machine, rebuilt]) {
    const { outcomes } = machine.apply(batchFor(machine, [request]), () => true);
    expect(outcomes[0]?.outcome).toMatchObject({ result: { previous: { modRevision: 2 } }, revision: 3 });
  }
});

test('evicts request IDs after the retention period on the cluster clock', () => {
  const driver = new Driver(0, { ...limits, requestRetentionMs: 1000 });
  driver.run(put('a', '1'), 'id-1');
  driver.clock = 600;
  driver.run(put('a', '2'), 'id-2');
  driver.advance(999);
  expect([...driver.storage.requests.keys()]).toEqual(['id-1', 'id-2']);
  driver.advance(1000);
  expect([...driver.storage.requests.keys()]).toEqual(['id-2']);
  expect(driver.outcome(put('a', '3'), 'id-1').revision).toBe(4);
});

test('limits the number of request IDs and evicts the oldest first', () => {
  const driver = new Driver(0, { ...limits, requestsKept: 3 });
  for (const id of ['z', 'b', 'y', 'a']) driver.run(put('a', id), id);
  expect([...driver.storage.requests.keys()]).toEqual(['b', 'y', 'a']);
});

test('limits the total size of stored results', () => {
  const driver = new Driver(0, { ...limits, requestResultBytes: 5_000 });
  driver.run(put('a', 'x'.repeat(2_000)));
  for (const id of ['1', '2', '3']) driver.run(put('a', 'x'.repeat(2_000), { prevKv: true }), id);
  expect([...driver.storage.requests.keys()]).toEqual(['2', '3']);
});

test('limits the evictions per entry', () => {
  const driver = new Driver(0, { ...limits, requestRetentionMs: 10, requestsEvictedPerEntry: 2 });
  for (const id of ['1', '2', '3']) driver.run(put('a', '1'), id);
  driver.advance(100);
  expect([...driver.storage.requests.keys()]).toEqual(['3']);
});

test('evicts the requests of one entry in arrival order after a restart', () => {
  const driver = new Driver(0, { ...limits, requestsKept: 3 });
  driver.requests(['z', 'a', 'm'].map((requestId) => ({ command: put(requestId, '1'), requestId })));
  const rebuilt = driver.rebuilt();
  const batch = batchFor(rebuilt, [{ command: put('q', '1'), requestId: 'q' }]);
  const forgotten = rebuilt
    .apply(batch, () => false)
    .writes.filter((write) => write.kind === 'request' && !write.record);
  expect(forgotten).toEqual([{ kind: 'request', id: 'z', record: undefined }]);
});

test('a retried registration returns the original lease', () => {
  const driver = new Driver();
  const first = driver.run(register('i1', {}, ''), 'id-1');
  expect(driver.run(register('i1', {}, ''), 'id-1')).toEqual(first);
  expect(driver.machine.leaseIds()).toHaveLength(1);
  expect(first.kind === 'register' && driver.machine.lease(leaseId(first.lease))?.keys).toHaveLength(1);
});
