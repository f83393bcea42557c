import { expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { BulkOperation } from '../../../src/core/machine/commands/bulk.js';
import type { ErrorResult } from '../../../src/core/machine/types.js';
import { batchFor, Driver } from './driver.js';
import { bulk, compact, del, document, grant, key, publish, put, range, revoke, shown } from './words.js';

const puts = (first: number, last: number): BulkOperation[] =>
  Array.from({ length: last - first + 1 }, (_, i) => put(`k${first + i}`, `v${first + i}`));
const refused: ErrorResult = { kind: 'error', reason: 'INVALID_KEY', message: 'why', metadata: { field: 'key' } };

test('each operation has a revision of its own, in order, as etcd gives each put', () => {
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

test('an operation without effect makes no revision', () => {
  const driver = new Driver();
  expect(driver.run(bulk('s', 1, [del('nothing'), put('a', '1'), del('nothing')]))).toMatchObject({ revision: 2 });
});

test('what is refused is told with its position, and the rest goes on', () => {
  const driver = new Driver();
  const operations = [
    put('a', '1'),
    put('/quorate/config/x/y', 'no'),
    refused,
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

test('a packet that comes again is not applied again and gets its first answer', () => {
  const driver = new Driver();
  const packet = bulk('s', 1, [put('a', '1'), refused]);
  const first = driver.run(packet);
  driver.run(put('a', 'other'));
  expect(driver.run(packet)).toEqual(first);
  expect(driver.last?.changes).toEqual([]);
  expect(driver.last?.writes.map(({ kind }) => kind)).toEqual(['origin']);
});

test('also within one entry, and on a member that was rebuilt', () => {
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

test('a packet that overtook another one is not applied', () => {
  const driver = new Driver();
  driver.run(bulk('s', 1, puts(1, 2)));
  const result = driver.refused(bulk('s', 4, puts(4, 5)));
  expect(result).toMatchObject({ reason: 'STREAM_GAP', metadata: { stream: 's', last: '2' } });
  expect(driver.machine.revision).toBe(3);
  driver.ok(bulk('s', 3, puts(3, 3)), 'bulk');
  driver.ok(bulk('s', 4, puts(4, 5)), 'bulk');
});

test('a stream that is not known begins with its first operation, or not at all', () => {
  const driver = new Driver();
  expect(driver.refused(bulk('s', 2, puts(2, 2))).reason).toBe('STREAM_EXPIRED');
  driver.ok(bulk('s', 1, puts(1, 1)), 'bulk');
});

test('answers are remembered until the client has them, 20 packets at most', () => {
  const driver = new Driver();
  for (let at = 1; at <= 4; at++) driver.run(bulk('s', at, puts(at, at)));
  driver.run(bulk('s', 5, puts(5, 5), 3));
  expect(driver.image.streams.get('s')?.packets.map(({ first }) => first)).toEqual([4, 5]);
  expect(driver.refused(bulk('s', 3, puts(3, 3))).reason).toBe('STREAM_EXPIRED');
  driver.ok(bulk('s', 4, puts(4, 4)), 'bulk');
  // Other operations than those that were sent under this number.
  expect(driver.refused(bulk('s', 4, puts(4, 5))).reason).toBe('STREAM_EXPIRED');
  for (let at = 6; at <= 50; at++) driver.run(bulk('s', at, puts(at, at), 3));
  expect(driver.image.streams.get('s')?.packets).toHaveLength(limits.bulkPackets);
  expect(driver.machine.revision).toBe(51);
});

test('the last packet is remembered even when its answer has arrived: it says where the stream stands', () => {
  const driver = new Driver();
  driver.run(bulk('s', 1, puts(1, 2)));
  driver.run(bulk('s', 3, puts(3, 4), 2));
  driver.ok(bulk('s', 3, puts(3, 4), 2), 'bulk');
  expect(driver.machine.revision).toBe(5);
});

test('streams are forgotten when their last packet is older than the retention, by the cluster clock', () => {
  const driver = new Driver(0, { ...limits, requestRetentionMs: 1000 });
  driver.run(bulk('old', 1, puts(1, 1)));
  driver.run(bulk('kept', 1, puts(1, 1)));
  driver.clock = 600;
  driver.run(bulk('kept', 2, puts(2, 2)));
  driver.advance(1000);
  expect([...driver.image.streams.keys()]).toEqual(['kept']);
  expect(driver.refused(bulk('old', 2, puts(2, 2))).reason).toBe('STREAM_EXPIRED');
});

test('the number of streams is bounded; those that are quiet for longest go first', () => {
  const driver = new Driver(0, { ...limits, bulkStreamsKept: 3 });
  for (const stream of ['z', 'b', 'y']) driver.run(bulk(stream, 1, puts(1, 1)));
  driver.run(bulk('z', 2, puts(2, 2)));
  driver.run(bulk('a', 1, puts(1, 1)));
  expect([...driver.image.streams.keys()].sort()).toEqual(['a', 'y', 'z']);
});

test('so are the bytes of unheard answers', () => {
  const driver = new Driver(0, { ...limits, bulkResultBytes: 5_100 });
  const long = { ...refused, message: 'x'.repeat(2_000) };
  for (const stream of ['1', '2', '3']) driver.run(bulk(stream, 1, [long]));
  expect([...driver.image.streams.keys()]).toEqual(['2', '3']);
  // A stream alone may be over the bound.
  driver.run(bulk('4', 1, [long, long, long]));
  expect([...driver.image.streams.keys()]).toEqual(['4']);
});

test('a rebuilt member forgets in the same order', () => {
  const bounds = { ...limits, bulkStreamsKept: 3 };
  const driver = new Driver(0, bounds);
  driver.requests(['z', 'a', 'm'].map((stream) => ({ command: bulk(stream, 1, puts(1, 1)), requestId: '' })));
  const rebuilt = driver.rebuilt();
  const batch = batchFor(rebuilt, [{ command: bulk('q', 1, puts(1, 1)), requestId: '' }]);
  const forgotten = rebuilt.apply(batch, () => false).writes.filter((write) => write.kind === 'bulk' && !write.state);
  expect(forgotten).toEqual([{ kind: 'bulk', stream: 'z', state: undefined }]);
});

test('keys hang on leases as those of single puts do', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(bulk('s', 1, [put('a', '1', { lease: '1' as never })]));
  expect(driver.machine.lease('1' as never)?.keys).toEqual([key('a')]);
  driver.run(revoke('1'));
  driver.run(compact(1));
  expect(driver.machine.range(range('a')).count).toBe(0);
});
