import { expect, test } from 'vitest';
import type { ClusterId, Key, LeaseId, MemberId, Revision, Term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import type { RangeResult } from '../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { encodePutResponse, RangeResponseEncoder } from '../../../src/protocols/etcd/fast-responses.js';
import { etcdHeader } from '../../../src/protocols/etcd/header.js';
import { keyValueOf } from '../../../src/protocols/etcd/key-value.js';
import { putResponseOf } from '../../../src/protocols/etcd/put.js';
import { kvService } from '../../../src/wire/proto/gen/etcd.js';
import { FakeReplica } from '../../support/fake-replica.js';

const random = seededRandom(3);
const below = (n: number): number => Math.floor(random() * n);
/** Returns a random number of random bit length. */
const number = (): number => Math.floor(random() * 2 ** below(53));

class Numbered extends FakeReplica {
  override readonly clusterId = number() as ClusterId;
  override readonly memberId = number() as MemberId;
  override readonly term = number() as Term;
}

/** Returns a random lease ID of random length, including IDs that etcd shows as negative. */
function lease(): LeaseId {
  const digits = Array.from({ length: below(17) }, () => below(16).toString(16));
  return digits.join('').replace(/^0+/, '') as LeaseId;
}

function version(): KeyVersion {
  return {
    key: String.fromCharCode(...Array.from({ length: 1 + below(200) }, () => below(256))) as Key,
    value: Buffer.alloc(below(3) ? below(300) : below(20_000), below(256)),
    createRevision: number() as Revision,
    modRevision: number() as Revision,
    sub: 0,
    version: number(),
    lease: lease(),
    deleted: false,
  };
}

/** Decodes a response so that explicit zeros and omitted fields compare equal. */
function decoded(bytes: Buffer): unknown {
  const { header, kvs, more, count } = kvService.range.response.decode(bytes);
  const { cluster_id, member_id, revision, raft_term } = header ?? {};
  return {
    header: [cluster_id, member_id, revision, raft_term],
    // Comparing strings is much faster than comparing buffers.
    kvs: kvs.map((kv) => [
      kv.key.toString('latin1'),
      kv.value.toString('latin1'),
      kv.create_revision,
      kv.mod_revision,
      kv.version,
      kv.lease,
    ]),
    more,
    count,
  };
}

test("a put response decodes to the same value as protobufjs's encoding", () => {
  for (let n = 0; n < 300; n++) {
    const replica = new Numbered();
    const revision = number() as Revision;
    const theirs = kvService.put.response.encode(
      putResponseOf({ kind: 'put', previous: undefined }, etcdHeader(replica, revision)),
    );
    // The header has the same field number in every response.
    expect(decoded(encodePutResponse(replica, revision))).toEqual(decoded(theirs));
  }
});

/** Encodes a range response and returns its bytes and the number of steps taken. */
function encodeInSteps(
  result: RangeResult,
  replica: FakeReplica,
  revision: Revision,
): { bytes: Buffer; steps: number } {
  const response = new RangeResponseEncoder(result, replica, revision);
  for (let steps = 1; ; steps++) {
    const bytes = response.next();
    if (bytes) return { bytes, steps };
  }
}

test("a range response decodes to the same value as protobufjs's encoding", () => {
  for (let n = 0; n < 300; n++) {
    const replica = new Numbered();
    const revision = number() as Revision;
    const items = Array.from({ length: below(5) }, version);
    const result: RangeResult = { kind: 'range', items, more: below(2) === 0, count: number() };
    const theirs = kvService.range.response.encode({
      ...result,
      header: etcdHeader(replica, revision),
      kvs: items.map(keyValueOf),
    });
    expect(decoded(encodeInSteps(result, replica, revision).bytes)).toEqual(decoded(theirs));
  }
});

test('a long range response is encoded in steps', () => {
  const replica = new Numbered();
  const item = { ...version(), value: Buffer.alloc(100) };
  const items = Array.from({ length: 25_000 }, () => item);
  const result: RangeResult = { kind: 'range', items, more: false, count: items.length };
  const { bytes, steps } = encodeInSteps(result, replica, 1 as Revision);
  expect(kvService.range.response.decode(bytes).kvs).toHaveLength(25_000);
  expect(steps).toBeGreaterThan(10);
});

test('an oversized range response is rejected before it is encoded', () => {
  const item = { ...version(), value: Buffer.alloc(1 << 20) };
  const items = Array.from({ length: limits.etcdResponseBytes / item.value.length }, () => item);
  const response = new RangeResponseEncoder(
    { kind: 'range', items, more: false, count: 1 },
    new Numbered(),
    1 as Revision,
  );
  expect(() => response.next()).toThrow(expect.objectContaining({ reason: 'ANSWER_TOO_LARGE' }));
});
