import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { ServiceError } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Code, QuorateError } from '../../../src/base/errors.js';
import type { MemberId } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { clusterService, configService } from '../../../src/wire/proto/gen/quorate.js';
import { type Api, collect, startApi, wireError } from '../../server/api-client.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const { status, listMembers, transferLeadership, compact, snapshot } = clusterService;

describe('status', () => {
  test("reports the member's identity and progress", async () => {
    await api.client.call(configService.put, { namespace: 'n', key: 'k' });
    api.replica.leaderContactAgeMs = 12.4;
    const { machine } = api.replica;
    expect(await api.client.call(status, {})).toMatchObject({
      header: { clusterId: 77, memberId: 1, term: 3, revision: machine.revision },
      name: 'n1',
      role: 'LEADER',
      leaderId: 1,
      leaderName: 'n1',
      appliedIndex: machine.appliedIndex,
      leaderContactAgeMs: 12,
      keys: machine.status().keys,
      leases: 0,
      watchers: 0,
      diskBytes: 4_096,
      serverVersion: '9.9.9',
      stateHash: '',
      recovering: false,
    });
  });

  test('works without a leader or a quorum', async () => {
    api.replica.quorum = false;
    api.replica.leader = undefined;
    expect(await api.client.call(status, {})).toMatchObject({ role: 'FOLLOWER', leaderId: 0, leaderName: '' });
  });

  test('includes the state hash on request', async () => {
    const { stateHash, stateHashIndex } = await api.client.call(status, { withStateHash: true });
    expect(stateHash).toBe(createHash('sha256').update('first second').digest('hex'));
    expect(stateHashIndex).toBe(api.replica.machine.appliedIndex);
    expect(api.replica.openSnapshots).toBe(0);
  });
});

test('members are listed with the leader', async () => {
  const { members, leaderId } = await api.client.call(listMembers, {});
  expect(members.map(({ name, clientAddress }) => [name, clientAddress])).toEqual([
    ['n1', '127.0.0.1:7101'],
    ['n2', '127.0.0.1:7102'],
    ['n3', '127.0.0.1:7103'],
  ]);
  expect(leaderId).toBe(1);
});

describe('a leadership transfer', () => {
  test('goes to the named member', async () => {
    expect(await api.client.call(transferLeadership, { to: 'n3' })).toMatchObject({ leaderId: 3, leaderName: 'n3' });
  });

  test('without a name lets the member choose the target', async () => {
    let asked: MemberId | undefined | 'nobody' = 'nobody';
    api.replica.onTransfer = (to) => {
      asked = to;
      return Promise.resolve(2 as MemberId);
    };
    expect(await api.client.call(transferLeadership, {})).toMatchObject({ leaderName: 'n2' });
    expect(asked).toBeUndefined();
  });

  test('to an unknown member is MEMBER_NOT_FOUND', async () => {
    expect(await api.client.failure(transferLeadership, { to: 'n9' })).toMatchObject({
      code: Code.NOT_FOUND,
      reason: 'MEMBER_NOT_FOUND',
      metadata: { member: 'n9' },
    });
  });

  test('that fails is TRANSFER_FAILED', async () => {
    api.replica.onTransfer = () => Promise.reject(new QuorateError('TRANSFER_FAILED', 'not in time'));
    expect(await api.client.failure(transferLeadership, {})).toMatchObject({
      code: Code.FAILED_PRECONDITION,
      reason: 'TRANSFER_FAILED',
    });
  });
});

describe('an upgrade', () => {
  test("returns the cluster's resulting feature level", async () => {
    expect((await api.client.call(clusterService.upgrade, {})).level).toBe(api.replica.machine.level);
    expect(await api.client.call(status, {})).toMatchObject({ level: KNOWN_LEVEL, knownLevel: KNOWN_LEVEL });
  });

  test('that a member blocks is LEVEL_NOT_KNOWN', async () => {
    api.replica.levelError = new QuorateError('LEVEL_NOT_KNOWN', 'n3 cannot be reached');
    expect(await api.client.failure(clusterService.upgrade, {})).toMatchObject({
      code: Code.FAILED_PRECONDITION,
      reason: 'LEVEL_NOT_KNOWN',
    });
  });
});

describe('compaction', () => {
  beforeEach(async () => {
    for (let i = 0; i < 5; i++) await api.client.call(configService.put, { namespace: 'n', key: 'k' });
  });

  test('discards revisions below the given one', async () => {
    expect((await api.client.call(compact, { revision: 3 })).compactedRevision).toBe(3);
    expect((await api.client.call(status, {})).compactedRevision).toBe(3);
    expect(await api.client.failure(compact, { revision: 2 })).toMatchObject({
      code: Code.OUT_OF_RANGE,
      reason: 'REVISION_COMPACTED',
    });
  });

  test('at 0 uses the current revision', async () => {
    const { revision } = api.replica.machine;
    expect((await api.client.call(compact, {})).compactedRevision).toBe(revision);
  });

  test.each([
    [{ revision: 1_000 }, Code.OUT_OF_RANGE, 'REVISION_IN_FUTURE'],
    [{ revision: -1 }, Code.INVALID_ARGUMENT, 'INVALID_FIELD'],
    [{ requestId: 'x'.repeat(129) }, Code.INVALID_ARGUMENT, 'INVALID_FIELD'],
  ])('with %j is rejected', async (request, code, reason) => {
    expect(await api.client.failure(compact, request)).toMatchObject({ code, reason });
  });
});

describe('snapshot', () => {
  test('streams the state followed by its hash', async () => {
    const { messages, error } = await collect(api.client.serverStream(snapshot, {}));
    expect(error).toBeUndefined();
    const snapshotBytes = Buffer.concat(messages.map(({ chunk }) => chunk));
    expect(snapshotBytes.toString()).toBe('first second');
    expect(messages.map(({ sha256 }) => sha256)).toEqual([
      '',
      '',
      createHash('sha256').update(snapshotBytes).digest('hex'),
    ]);
    expect(api.replica.openSnapshots).toBe(0);
  });

  test('is taken only after the member has caught up', async () => {
    const openSnapshot = vi.spyOn(api.replica, 'openSnapshot');
    api.replica.quorum = false;
    const saved = collect(api.client.serverStream(snapshot, {}));
    await until('it waits for the cluster', () => api.replica.waiting === 1);
    expect(openSnapshot).not.toHaveBeenCalled();
    api.replica.quorum = true;
    expect((await saved).messages).toHaveLength(3);
  });

  test('applies backpressure to a slow reader and is released on cancel', async () => {
    const chunk = Buffer.alloc(256 * 1024, 7);
    let taken = 0;
    const chunks = {
      *[Symbol.iterator]() {
        for (; taken < 200; taken++) yield chunk;
      },
    };
    api.replica.snapshotChunks = [];
    const openSnapshot = api.replica.openSnapshot.bind(api.replica);
    api.replica.openSnapshot = async () => ({
      ...(await openSnapshot()),
      async *chunks() {
        yield* chunks;
      },
    });
    const stream = api.client.serverStream(snapshot, {});
    stream.on('error', () => {});
    await once(stream, 'data');
    stream.pause();
    // The client stops reading, so the snapshot stalls once buffers and flow control windows are full.
    let seen = -1;
    await until('the snapshot stalls', async () => {
      const before = taken;
      await new Promise((resolve) => setTimeout(resolve, 50));
      seen = taken;
      return before === taken;
    });
    expect(seen).toBeLessThan(50);
    stream.cancel();
    await until('the snapshot is closed', () => api.replica.openSnapshots === 0);
    expect(taken).toBeLessThan(200);
  });

  test('is released once its client has stopped reading, which then learns why', async () => {
    overrideLimit('backupStallMs', 100);
    api.replica.snapshotChunks = Array(200).fill(Buffer.alloc(256 * 1024));
    const stream = api.client.serverStream(snapshot, {});
    // On a slow host, the error can arrive while the stream is still paused.
    const failed = new Promise<ServiceError>((resolve) => stream.on('error', resolve));
    await once(stream, 'data');
    stream.pause();
    await until('the snapshot is closed', () => api.replica.openSnapshots === 0);
    const { messages } = await collect(stream.resume());
    expect(wireError(await failed)).toMatchObject({ code: Code.ABORTED, reason: 'BACKUP_CANCELED' });
    expect(messages.length).toBeLessThan(200);
  });

  test('that cannot be read ends with an error instead of being truncated', async () => {
    const openSnapshot = api.replica.openSnapshot.bind(api.replica);
    api.replica.openSnapshot = async () => ({
      ...(await openSnapshot()),
      async *chunks() {
        yield Buffer.from('first ');
        throw new Error('gone');
      },
    });
    const { error } = await collect(api.client.serverStream(snapshot, {}));
    expect(error).toMatchObject({ code: Code.INTERNAL, reason: 'BUG' });
    expect(api.replica.openSnapshots).toBe(0);
  });
});
