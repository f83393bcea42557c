/** Codes, messages and the responses without a header were observed on etcd 3.4. */
import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Code, QuorateError } from '../../../src/base/errors.js';
import { type Key, type MemberId, NO_LEASE, revision } from '../../../src/base/ids.js';
import { maintenanceService } from '../../../src/wire/proto/gen/etcd.js';
import { type Api, collect, startApi } from '../../server/api-client.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { until } from '../../support/until.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const put = (replica: FakeReplica, key: string, value: string): void =>
  void replica.apply({
    kind: 'put',
    key: key as Key,
    value: Buffer.from(value),
    lease: NO_LEASE,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  });

describe('the status', () => {
  test("reports the member's identity, version and progress", async () => {
    put(api.replica, 'a', '1');
    const { appliedIndex, commitIndex } = api.replica.status();
    expect(await api.client.call(maintenanceService.status, {})).toMatchObject({
      header: { cluster_id: '77', member_id: '1', revision: '2', raft_term: '3' },
      version: '3.7.4',
      storageVersion: '3.7.0',
      downgradeInfo: { enabled: false, targetVersion: '' },
      dbSize: '4096',
      dbSizeInUse: '4096',
      leader: '1',
      raftIndex: String(commitIndex),
      raftTerm: '3',
      raftAppliedIndex: String(appliedIndex),
      errors: [],
      isLearner: false,
    });
  });

  test('reports a missing leader and the learner role', async () => {
    api.replica.leader = undefined;
    Object.assign(api.replica, { members: api.replica.members.map((member) => ({ ...member, learner: true })) });
    expect(await api.client.call(maintenanceService.status, {})).toMatchObject({
      leader: '0',
      errors: ['etcdserver: no leader'],
      isLearner: true,
    });
  });
});

describe('alarms', () => {
  test.each([
    ['listed', { action: 0 }],
    ['deactivated', { action: 2, alarm: 1 }],
  ] as const)('that do not exist are %s with only a header', async (_what, request) => {
    const response = await api.client.call(maintenanceService.alarm, request);
    expect(response.header).toMatchObject({ member_id: '1', revision: '1' });
    expect(response.alarms).toEqual([]);
  });

  test('cannot be raised', async () => {
    const request = { action: 1, alarm: 1 } as const;
    expect(await api.client.failure(maintenanceService.alarm, request)).toMatchObject({ code: Code.UNIMPLEMENTED });
  });
});

test('defragment is a no-op, and downgrade is unimplemented', async () => {
  expect((await api.client.call(maintenanceService.defragment, {})).header).toBeNull();
  expect(await api.client.failure(maintenanceService.downgrade, {})).toMatchObject({ code: Code.UNIMPLEMENTED });
});

describe('the hash', () => {
  const hashOf = async (at: number) => api.client.call(maintenanceService.hashKV, { revision: at });

  test('depends only on the content, not on compaction, and reports its revision', async () => {
    const other = new FakeReplica();
    for (const replica of [api.replica, other]) for (let i = 0; i < 700; i++) put(replica, `k${i % 600}`, `v${i}`);
    const before = await hashOf(0);
    expect(before).toMatchObject({ header: { revision: '701' }, compact_revision: '-1', hash_revision: '701' });
    api.replica.apply({ kind: 'compact', revision: revision(650) });
    const after = await hashOf(701);
    expect(after).toMatchObject({ hash: before.hash, compact_revision: '650' });
    expect((await api.client.call(maintenanceService.hash, {})).hash).toBe(before.hash);

    const otherApi = await startApi();
    try {
      Object.assign(otherApi.replica, { machine: other.machine });
      expect((await otherApi.client.call(maintenanceService.hashKV, {})).hash).toBe(before.hash);
    } finally {
      await otherApi.stop();
      other.hub.close();
    }
  });

  test('of a revision is stable, and differs after a key is added or rewritten', async () => {
    put(api.replica, 'a', '1');
    const one = await hashOf(2);
    put(api.replica, 'a', '1');
    const two = await hashOf(3);
    put(api.replica, 'b', '1');
    const three = await hashOf(4);
    expect((await hashOf(2)).hash).toBe(one.hash);
    expect((await hashOf(3)).hash).toBe(two.hash);
    expect(new Set([one.hash, two.hash, three.hash]).size).toBe(3);
  });

  test.each([
    [5, Code.OUT_OF_RANGE, 'etcdserver: mvcc: required revision is a future revision'],
    [1, Code.OUT_OF_RANGE, 'etcdserver: mvcc: required revision has been compacted'],
  ])('of revision %i is rejected when only 2 to 4 exist', async (at, code, text) => {
    for (const key of ['a', 'b', 'c']) put(api.replica, key, '1');
    api.replica.apply({ kind: 'compact', revision: revision(2) });
    expect(await api.client.failure(maintenanceService.hashKV, { revision: at })).toMatchObject({ code, text });
    expect((await hashOf(2)).hash).not.toBe(0);
    expect((await hashOf(-1)).hash_revision).toBe('4');
  });
});

describe('a snapshot', () => {
  test.each([
    ['short', [Buffer.from('first '), Buffer.from('second')]],
    ['empty', []],
    ['exactly long enough to need no padding', [Buffer.alloc(496, 'a')]],
    ['longer than what is on disk', [Buffer.alloc(4_000, 'a'), Buffer.alloc(4_000, 'b')]],
  ])('that is %s has the file format that etcdctl accepts', async (_what, chunks) => {
    api.replica.snapshotChunks = chunks;
    const { messages, error } = await collect(api.client.serverStream(maintenanceService.snapshot, {}));
    expect(error).toBeUndefined();
    const file = Buffer.concat(messages.map(({ blob }) => blob));
    const content = file.subarray(0, -32);
    expect(content.length % 512).toBe(0);
    expect(file.subarray(-32)).toEqual(createHash('sha256').update(content).digest());
    const image = Buffer.concat(chunks);
    expect(content.subarray(-16, -8).toString()).toBe('quorate1');
    expect(content.readBigUInt64BE(content.length - 8)).toBe(BigInt(image.length));
    expect(content.subarray(0, image.length)).toEqual(image);
    for (const { version } of messages) expect(version).toBe('3.7.0');
    const remaining = messages.map(({ remaining_bytes }) => Number(remaining_bytes));
    expect(remaining.pop()).toBe(0);
    expect(Math.min(...remaining)).toBeGreaterThan(0);
    expect(api.replica.openSnapshots).toBe(0);
  });

  test('applies backpressure to a slow reader and is released on cancel', async () => {
    api.replica.snapshotChunks = Array.from({ length: 200 }, () => Buffer.alloc(256 * 1024));
    const stream = api.client.serverStream(maintenanceService.snapshot, {});
    stream.on('error', () => {});
    await until('the snapshot is open', () => api.replica.openSnapshots === 1);
    stream.cancel();
    await until('the snapshot is closed', () => api.replica.openSnapshots === 0);
  });
});

describe('leadership', () => {
  const move = (targetID: number) => api.client.call(maintenanceService.moveLeader, { targetID });
  const failure = (targetID: number) => api.client.failure(maintenanceService.moveLeader, { targetID });

  test('moves to a voter, and moving it to the current leader is a no-op', async () => {
    const moves: (MemberId | undefined)[] = [];
    api.replica.onTransfer = (to) => {
      moves.push(to);
      return Promise.resolve(to ?? api.replica.memberId);
    };
    expect((await move(2)).header).toBeNull();
    await move(1);
    expect(moves).toEqual([2]);
  });

  test('can be moved only through the leader', async () => {
    api.replica.leader = 2 as MemberId;
    expect(await failure(3)).toMatchObject({ code: Code.FAILED_PRECONDITION, text: 'etcdserver: not leader' });
    api.replica.leader = undefined;
    expect(await failure(3)).toMatchObject({ text: 'etcdserver: not leader' });
  });

  test('does not move to a learner or an unknown member', async () => {
    const [one, two, three] = api.replica.members;
    Object.assign(api.replica, { members: [one, { ...two, learner: true }, three] });
    const bad = { code: Code.FAILED_PRECONDITION, text: 'etcdserver: bad leader transferee' };
    for (const target of [0, 2, 9]) expect(await failure(target)).toMatchObject(bad);
  });

  test('transfer reports a timeout', async () => {
    api.replica.onTransfer = () => Promise.reject(new QuorateError('TRANSFER_FAILED', 'too late'));
    expect(await failure(2)).toMatchObject({
      code: Code.UNAVAILABLE,
      text: 'etcdserver: request timed out, leader transfer took too long',
    });
  });
});
