/** RangeStream over many pages. test/protocols/etcd/fuzz compares short ranges and errors with etcd. */
import { beforeEach, expect, test } from 'vitest';
import type { QuorateError } from '../../../src/base/errors.js';
import { type Key, NO_LEASE } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { parseGrant } from '../../../src/core/model/grant-text.js';
import { putOf } from '../../../src/protocols/etcd/lock-steps.js';
import { streamRange } from '../../../src/protocols/etcd/range-stream.js';
import { kvService, RangeRequest, type RangeRequestIn, type RangeResponse } from '../../../src/wire/proto/gen/etcd.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { streamingCall } from '../../support/streaming-call.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { b, shown } from './shorthands.js';
import { compact } from './watch-fixture.js';

const keys = Array.from({ length: 2.5 * limits.pageItems }, (_, i) => `k${String(i).padStart(5, '0')}`);
const pairs = keys.map((key) => `${key}=old`);
let replica: FakeReplica;
beforeEach(() => {
  replica = new FakeReplica();
  for (let at = 0; at < keys.length; at += 100) put(keys.slice(at, at + 100), 'old');
});

function put(names: readonly string[], value: string): void {
  const success = names.map((key) => putOf(key as Key, b(value), NO_LEASE));
  replica.apply({ kind: 'txn', compares: [], success, failure: [], ownsRecords: true });
}

/** A client whose stream is full after the first message, until `readRest()` is called. */
class SlowReader {
  readonly parts: RangeResponse[] = [];
  readonly call = streamingCall(replica, this, (thrown): void => this.call.stop(thrown as QuorateError));
  private status: string | undefined;
  private drained = () => {};

  constructor(request: RangeRequestIn = {}) {
    const all = RangeRequest.encode({ key: b('\0'), range_end: b('\0'), ...request });
    this.call.run(() => streamRange(RangeRequest.decode(all), this.call));
  }

  write(message: Buffer): boolean {
    const { range_response } = kvService.rangeStream.response.decode(message);
    return range_response !== null && this.parts.push(range_response) > 1;
  }

  onDrain(callback: () => void): void {
    this.drained = callback;
  }

  end(error?: QuorateError): void {
    this.status ??= error?.reason ?? 'ok';
  }

  get pairs(): string[] {
    return this.parts.flatMap(({ kvs }) => shown(kvs));
  }

  begun(): Promise<this> {
    return until('a page arrives', () => this.parts.length > 0 && this);
  }

  readRest(): Promise<string> {
    this.drained();
    return until('it has ended', () => this.status);
  }
}

test('pages respect backpressure, share one revision, and only the last has the header and count', async () => {
  const { revision } = replica.machine;
  const reader = await new SlowReader().begun();
  expect(reader.parts).toHaveLength(1);
  put([...keys.slice(-5), 'later'], 'new');
  expect(await reader.readRest()).toBe('ok');
  expect(reader.pairs).toEqual(pairs);
  expect(reader.parts).toMatchObject([
    { header: null, count: '0', more: false },
    { header: null, count: '0', more: false },
    { header: { revision: String(revision) }, count: String(keys.length), more: false },
  ]);
});

test.each([5, limits.pageItems, limits.pageItems + 1, keys.length])(
  'with a limit of %i, the count includes the remaining keys',
  async (limit) => {
    const reader = await new SlowReader({ limit }).begun();
    await reader.readRest();
    expect(reader.pairs).toEqual(pairs.slice(0, limit));
    expect(reader.parts.at(-1)).toMatchObject({ count: String(keys.length), more: limit < keys.length });
    expect(reader.parts.at(-1)?.kvs, 'the count comes with the last keys').not.toHaveLength(0);
  },
);

test('large values produce short pages', async () => {
  for (const key of ['a', 'b', 'c']) put([key], 'x'.repeat(limits.pageBytes / 2));
  const reader = await new SlowReader({ range_end: b('d') }).begun();
  await reader.readRest();
  expect(reader.parts.map(({ kvs }) => kvs.length)).toEqual([1, 1, 1]);
});

test("a compaction past the stream's revision ends it", async () => {
  const reader = await new SlowReader().begun();
  put(['later'], 'new');
  compact(replica, replica.machine.revision);
  expect(await reader.readRest()).toBe('REVISION_COMPACTED');
});

test('without a quorum, a serializable stream responds and a linearizable one waits until canceled', async () => {
  replica.quorum = false;
  const waiting = new SlowReader();
  await new SlowReader({ serializable: true }).begun();
  expect([waiting.parts, replica.waiting]).toEqual([[], 1]);
  waiting.call.onClose();
  expect(replica.waiting).toBe(0);
});

test('reserved keys are omitted for unauthorized callers, and a stream that loses access to them ends', async () => {
  put(['/quorate/hidden'], 'x');
  const earlier = await new SlowReader().begun();
  new Users(replica).enable().change({ action: 'addRole', role: 'anonymous', grants: [parseGrant('key read *')] });
  earlier.call.checkPermissions();
  expect(await earlier.readRest()).toBe('PERMISSION_DENIED');
  const later = await new SlowReader().begun();
  await later.readRest();
  expect(later.pairs).toEqual(pairs);
});
