import { expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { BulkOperation } from '../../../src/core/machine/commands/bulk.js';
import type { ErrorResult } from '../../../src/core/machine/types.js';
import { bulk, compact, del, document, grant, key, publish, put, range, revoke, shown } from './builders.js';
import { batchFor, Driver } from './driver.js';

const puts = (first: number, last: number): BulkOperation[] =>
  Array.from({ length: last - first + 1 }, (_, i) => put(`k${first + i}`, `v${first + i}`));
const invalidKeyError: ErrorResult = {
  kind: 'error',
  reason: 'INVALID_KEY',
  message: 'why',
  metadata: { field: 'key' },
};

test('gives each operation its own revision, in order, like separate etcd puts', () => {
  const driver = new Driver();
  const { result, revision } = driver.outcome(bulk('s', 1, [put('a', '1'), put('b', '2'), put('a', '3'), del('b')]));
  expect(result).toEqual({ kind: 'bulk', revision: 5, refusals: [] });
  expect(revision).toBe(5);
  const changes = driver.last?.changes.map((made) => [
    made.revision,
    ...made.changes.map(({ current }) => current.key),
  ]);
  expect(changes).toEqual([
    [2, 'a'],
    [3, 'b'],
    [4, 'a'],
    [5, 'b'],
  ]);
  expect(driver.machine.range(range('', '\0')).items.map(shown)).toEqual(['a=3']);
});

test('does not advance the revision for a no-op', () => {
  const driver = new Driver();
  expect(driver.run(bulk('s', 1, [del('nothing'), put('a', '1'), del('nothing')]))).toMatchObject({ revision: 2 });
});

test('reports each failed operation with its position and applies the others', () => {
  const driver = new Driver();
  const operations = [
    put('a', '1'),
    put('/quorate/config/x/y', 'no'),
    invalidKeyError,
    put('b', '2', { lease: '77' as never }),
    publish([document('app/x', 'one', 3)]),
    publish([document('app/x', 'one')]),
    publish([document('app/none', 'delete')]),
    put('c', '3'),
  ];
  const result = driver.ok(bulk('s', 1, operations), 'bulk');
  expect(result.refusals.map(({ position, error }) => [position, error.reason])).toEqual([
    [1, 'RESERVED_KEY'],
    [2, 'INVALID_KEY'],
    [3, 'LEASE_NOT_FOUND'],
    [4, 'VERSION_MISMATCH'],
    [6, 'CONFIG_NOT_FOUND'],
  ]);
  expect(result.revision).toBe(4);
  expect(driver.machine.config('app', 'x')?.version).toBe(1);
});

test('deduplicates a retransmitted packet and returns its original result', () => {
  const driver = new Driver();
  const packet = bulk('s', 1, [put('a', '1'), invalidKeyError]);
  const first = driver.run(packet);
  driver.run(put('a', 'other'));
  expect(driver.run(packet)).toEqual(first);
  expect(driver.last?.changes).toEqual([]);
  expect(driver.last?.writes.map(({ kind }) => kind)).toEqual(['origin']);
});

test('deduplicates packets within one entry and after a restart', () => {
  const driver = new Driver(0);
  const request = { command: bulk('s', 1, puts(1, 3)), requestId: '' };
  const [first, second] = driver.requests([request, request]);
  expect(second?.result).toEqual(first?.result);
  expect(driver.machine.revision).toBe(4);
  const rebuilt = driver.rebuilt();
  const { outcomes } = rebuilt.apply(batchFor(rebuilt, [request]), () => true);
  expect(outcomes[0]?.outcome.result).toEqual(first?.result);
  expect(rebuilt.revision).toBe(4);
});

test('rejects an out-of-order packet', () => {
  const driver = new Driver();
  driver.run(bulk('s', 1, puts(1, 2)));
  const result = driver.rejected(bulk('s', 4, puts(4, 5)));
  expect(result).toMatchObject({ reason: 'STREAM_GAP', metadata: { stream: 's', last: '2' } });
  expect(driver.machine.revision).toBe(3);
  driver.ok(bulk('s', 3, puts(3, 3)), 'bulk');
  driver.ok(bulk('s', 4, puts(4, 5)), 'bulk');
});

test('requires a new stream to start at operation 1', () => {
  const driver = new Driver();
  expect(driver.rejected(bulk('s', 2, puts(2, 2))).reason).toBe('STREAM_EXPIRED');
  driver.ok(bulk('s', 1, puts(1, 1)), 'bulk');
});

test('keeps results until the client acknowledges them, for at most 20 packets', () => {
  const driver = new Driver();
  for (let at = 1; at <= 4; at++) driver.run(bulk('s', at, puts(at, at)));
  driver.run(bulk('s', 5, puts(5, 5), 3));
  expect(driver.storage.streams.get('s')?.packets.map(({ first }) => first)).toEqual([4, 5]);
  expect(driver.rejected(bulk('s', 3, puts(3, 3))).reason).toBe('STREAM_EXPIRED');
  driver.ok(bulk('s', 4, puts(4, 4)), 'bulk');
  // The packet differs from the one originally sent with this sequence number.
  expect(driver.rejected(bulk('s', 4, puts(4, 5))).reason).toBe('STREAM_EXPIRED');
  for (let at = 6; at <= 50; at++) driver.run(bulk('s', at, puts(at, at), 3));
  expect(driver.storage.streams.get('s')?.packets).toHaveLength(limits.bulkPackets);
  expect(driver.machine.revision).toBe(51);
});

test('keeps the last packet even if acknowledged, because it records the stream position', () => {
  const driver = new Driver();
  driver.run(bulk('s', 1, puts(1, 2)));
  driver.run(bulk('s', 3, puts(3, 4), 2));
  driver.ok(bulk('s', 3, puts(3, 4), 2), 'bulk');
  expect(driver.machine.revision).toBe(5);
});

test('evicts a stream whose last packet is older than the retention period on the cluster clock', () => {
  const driver = new Driver(0, { ...limits, requestRetentionMs: 1000 });
  driver.run(bulk('old', 1, puts(1, 1)));
  driver.run(bulk('kept', 1, puts(1, 1)));
  driver.clock = 600;
  driver.run(bulk('kept', 2, puts(2, 2)));
  driver.advance(1000);
  expect([...driver.storage.streams.keys()]).toEqual(['kept']);
  expect(driver.rejected(bulk('old', 2, puts(2, 2))).reason).toBe('STREAM_EXPIRED');
});

test('limits the number of streams and evicts the longest idle first', () => {
  const driver = new Driver(0, { ...limits, bulkStreamsKept: 3 });
  for (const stream of ['z', 'b', 'y']) driver.run(bulk(stream, 1, puts(1, 1)));
  driver.run(bulk('z', 2, puts(2, 2)));
  driver.run(bulk('a', 1, puts(1, 1)));
  expect([...driver.storage.streams.keys()].sort()).toEqual(['a', 'y', 'z']);
});

test('limits the total size of unacknowledged results', () => {
  const driver = new Driver(0, { ...limits, bulkResultBytes: 5_100 });
  const long = { ...invalidKeyError, message: 'x'.repeat(2_000) };
  for (const stream of ['1', '2', '3']) driver.run(bulk(stream, 1, [long]));
  expect([...driver.storage.streams.keys()]).toEqual(['2', '3']);
  // A single stream may exceed the limit.
  driver.run(bulk('4', 1, [long, long, long]));
  expect([...driver.storage.streams.keys()]).toEqual(['4']);
});

test('evicts streams in the same order after a restart', () => {
  const bounds = { ...limits, bulkStreamsKept: 3 };
  const driver = new Driver(0, bounds);
  driver.requests(['z', 'a', 'm'].map((stream) => ({ command: bulk(stream, 1, puts(1, 1)), requestId: '' })));
  const rebuilt = driver.rebuilt();
  const batch = batchFor(rebuilt, [{ command: bulk('q', 1, puts(1, 1)), requestId: '' }]);
  const forgotten = rebuilt.apply(batch, () => false).writes.filter((write) => write.kind === 'bulk' && !write.state);
  expect(forgotten).toEqual([{ kind: 'bulk', stream: 'z', state: undefined }]);
});

test('attaches keys to leases like a single put', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(bulk('s', 1, [put('a', '1', { lease: '1' as never })]));
  expect(driver.machine.lease('1' as never)?.keys).toEqual([key('a')]);
  driver.run(revoke('1'));
  driver.run(compact(1));
  expect(driver.machine.range(range('a')).count).toBe(0);
});
