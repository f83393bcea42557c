import { afterEach, describe, expect, it, vi } from 'vitest';
import { present } from '../../src/base/assert.js';
import type { MemberId } from '../../src/base/ids.js';
import type { PeerMessage } from '../../src/replica/transport/transport.js';
import { electionMs, electionTicks, MemoryCluster, type Options, put, type TestMember } from './harness.js';

let cluster: MemoryCluster;
afterEach(async () => {
  const failures = cluster.members.map(({ fatal }) => fatal);
  await cluster.stop();
  expect(failures).toEqual([undefined, undefined, undefined]);
});

interface Roles {
  readonly leader: TestMember;
  readonly followers: readonly [TestMember, TestMember];
}

function roles(): Roles {
  const [first, second] = cluster.followers;
  return {
    leader: present(cluster.leader, 'a leader'),
    followers: [present(first, 'a follower'), present(second, 'a follower')],
  };
}

async function start(options?: Options): Promise<Roles> {
  cluster = await MemoryCluster.start(options);
  return roles();
}

/** Drops messages of the given kinds on a link. An undefined endpoint matches any member. */
function lose(from: TestMember | undefined, to: TestMember | undefined, ...kinds: PeerMessage['kind'][]): void {
  cluster.passes = (delivery) =>
    !(
      (!from || delivery.from === from.id) &&
      (!to || delivery.to === to.id) &&
      delivery.message &&
      kinds.includes(delivery.message.kind)
    );
}

/** Each value is larger than the log retention in `small`. */
const large = Buffer.alloc(1_200_000);
const small = { keepLogBytes: 1_000_000 };

async function fillLog(at: TestMember, puts = 12): Promise<void> {
  for (let i = 0; i < puts; i++) {
    const response = at.put(`large/${i}`, large);
    await cluster.until('a large value is written', () => response.calls > 0);
    expect(response.status).toBe('OK');
  }
  await cluster.tick(2);
}

describe('a command', () => {
  it('submitted to a follower completes when that follower applies it', async () => {
    const { leader, followers } = await start();
    const response = followers[0].put('a');
    expect(response.status).toBeUndefined();
    await cluster.until('the request completes', () => response.calls > 0);
    expect(response.status).toBe('OK');
    expect(followers[0].versionOf('a')).toBe(1);
    await cluster.converged();
    expect([leader.versionOf('a'), followers[1].versionOf('a')]).toEqual([1, 1]);
  });

  it('is applied once when the leader dies before it is committed', async () => {
    const { leader, followers } = await start();
    lose(leader, undefined, 'appendRequest');
    const responses = [0, 1, 2].map((i) => followers[0].put(`k${i}`));
    await cluster.settle();
    expect(responses.map(({ status }) => status)).toEqual([undefined, undefined, undefined]);
    await leader.crash();
    cluster.heal();
    await cluster.elected();
    await cluster.converged();
    expect(responses.map(({ status, calls }) => [status, calls])).toEqual([0, 1, 2].map(() => ['OK', 1]));
    for (const member of cluster.running) expect([0, 1, 2].map((i) => member.versionOf(`k${i}`))).toEqual([1, 1, 1]);
  });

  it('is applied once when its member misses the commit and resends it to the next leader', async () => {
    const { leader, followers } = await start();
    const [caller, other] = followers;
    lose(leader, caller, 'appendRequest');
    const response = caller.put('a');
    await cluster.settle();
    expect(other.versionOf('a')).toBe(1);
    expect(response.status).toBeUndefined();
    await leader.crash();
    cluster.heal();
    await cluster.elected();
    await cluster.converged();
    expect([response.status, response.calls]).toEqual(['OK', 1]);
    const next = caller.put('a');
    await cluster.until('the next request completes', () => next.calls > 0);
    expect([caller.versionOf('a'), other.versionOf('a')]).toEqual([2, 2]);
  });

  it("is applied once when the old leader's copy is overwritten", async () => {
    const { leader, followers } = await start();
    cluster.isolate(leader);
    const response = leader.put('a');
    await cluster.settle();
    await cluster.until('the others have a leader', () =>
      followers.some(({ running }) => running.status().role === 'leader'),
    );
    cluster.heal();
    await cluster.until('the request completes', () => response.calls > 0);
    await cluster.converged();
    expect(response.status).toBe('OK');
    for (const member of cluster.members) expect(member.versionOf('a')).toBe(1);
  });

  it('that reaches the leader after its member has restarted is not applied', async () => {
    const { leader, followers } = await start();
    const [caller] = followers;
    const late: (() => void)[] = [];
    cluster.passes = (delivery) => {
      if (delivery.message?.kind !== 'forward') return true;
      late.push(() => delivery.run());
      return false;
    };
    caller.put('late');
    await cluster.settle();
    expect(late).toHaveLength(1);
    cluster.heal();
    await caller.crash();
    await caller.start();
    await cluster.elected();
    const response = caller.put('a');
    await cluster.until('the request completes', () => response.calls > 0);
    for (const arrive of late) arrive();
    await cluster.tick(2);
    const next = caller.put('a');
    await cluster.until('the next request completes', () => next.calls > 0);
    expect([leader.versionOf('late'), leader.versionOf('a')]).toEqual([0, 2]);
  });

  it('is retransmitted after a lost message even while other commands keep arriving', async () => {
    const { leader, followers } = await start();
    const [caller] = followers;
    lose(caller, leader, 'forward');
    const lost = caller.put('lost');
    await cluster.settle();
    cluster.heal();
    const responses = [];
    for (let i = 0; i < 10; i++) {
      responses.push(caller.put(`k${i}`));
      await cluster.tick(electionTicks / 2);
    }
    expect(lost.status).toBe('OK');
    expect(responses[5]?.status).toBe('OK');
  });

  it('fails with NO_QUORUM at its deadline and is not applied later if no leader received it', async () => {
    const { followers } = await start();
    const [caller] = followers;
    cluster.isolate(caller);
    await cluster.until('it has lost its leader', () => caller.running.status().leader === undefined);
    const response = caller.submit(put('a'), 1_000);
    const next = caller.put('b');
    await cluster.tick(10);
    expect(response.status).toBeUndefined();
    await cluster.tick(11);
    expect([response.status, next.status]).toEqual(['NO_QUORUM', undefined]);
    cluster.heal();
    await cluster.until('the next request completes', () => next.calls > 0);
    expect([response.calls, next.status]).toEqual([1, 'OK']);
    expect([caller.versionOf('a'), caller.versionOf('b')]).toEqual([0, 1]);
  });

  it('that is canceled gets no response', async () => {
    const { followers } = await start();
    const response = followers[0].put('a');
    response.waiting?.cancel();
    const next = followers[0].put('b');
    await cluster.until('the next request completes', () => next.calls > 0);
    expect([response.calls, followers[0].versionOf('a')]).toEqual([0, 0]);
  });
});

describe('a linearizable read', () => {
  it('on a follower waits until acknowledged writes are applied there', async () => {
    const { leader, followers } = await start();
    const [reader] = followers;
    lose(leader, reader, 'appendRequest');
    const written = leader.put('a');
    await cluster.settle();
    expect(written.status).toBe('OK');
    const read = reader.read('a');
    await cluster.tick();
    expect(read.status).toBeUndefined();
    cluster.heal();
    await cluster.until('the request completes', () => read.calls > 0);
    expect([read.status, read.seen]).toEqual(['OK', 1]);
  });

  it('on a partitioned leader does not return a stale value', async () => {
    const { leader, followers } = await start();
    cluster.isolate(leader);
    const read = leader.read('a', 20 * electionMs);
    const written = followers[0].put('a');
    await cluster.until('the others have gone on', () => written.calls > 0);
    expect(read.status).toBeUndefined();
    cluster.heal();
    await cluster.until('the request completes', () => read.calls > 0);
    expect([read.status, read.seen]).toEqual(['OK', 1]);
  });

  it('fails with NO_QUORUM at its deadline', async () => {
    const { leader } = await start();
    cluster.isolate(leader);
    const read = leader.read('a', electionMs);
    await cluster.tick(electionTicks + 1);
    expect(read.status).toBe('NO_QUORUM');
  });

  it('ignores a read index that its member requested before restarting', async () => {
    const { leader, followers } = await start();
    const [reader, other] = followers;
    const before = leader.put('a');
    await cluster.converged();
    expect(before.status).toBe('OK');
    // The first read's round stays open while a write through the other follower is acknowledged.
    lose(undefined, leader, 'heartbeatReply');
    reader.read('a');
    await cluster.settle();
    await reader.stop();
    const written = other.put('a');
    await cluster.settle();
    expect(written.status).toBe('OK');
    const lost: PeerMessage['kind'][] = ['appendRequest', 'readIndexRequest'];
    cluster.passes = ({ to, from, message }) =>
      message?.kind === 'heartbeatReply'
        ? to !== leader.id
        : !(message && (to === reader.id || from === reader.id) && lost.includes(message.kind));
    await reader.start();
    await cluster.until('it follows', () => reader.running.status().leader === leader.id);
    const read = reader.read('a');
    await cluster.settle();
    lose(undefined, undefined, 'appendRequest', 'readIndexRequest');
    await cluster.tick(2);
    expect(read.seen).toBeUndefined();
    cluster.heal();
    await cluster.until('the request completes', () => read.calls > 0);
    expect(read.seen).toBe(2);
  });
});

describe('a Raft snapshot', () => {
  it('that includes local pending writes fails them with OUTCOME_UNKNOWN, and later writes succeed', async () => {
    const { leader, followers } = await start(small);
    const [behind, other] = followers;
    lose(leader, behind, 'appendRequest');
    const unseen = behind.put('unseen');
    await cluster.settle();
    expect(leader.versionOf('unseen')).toBe(1);
    await fillLog(other);
    expect(leader.running.status().firstIndex).toBeGreaterThan(3);
    const unsent = behind.put('unsent');
    cluster.heal();
    await cluster.until('both are answered', () => unseen.calls + unsent.calls > 1);
    expect([unseen.status, unsent.status]).toEqual(['OUTCOME_UNKNOWN', 'OK']);
    await cluster.converged();
    for (const member of cluster.members)
      expect([member.versionOf('unseen'), member.versionOf('unsent')]).toEqual([1, 1]);
    expect(behind.store?.chainHash).toBe(leader.store?.chainHash);
  });

  it('being installed does not let a vote be sent before it is persisted', async () => {
    const { leader, followers } = await start(small);
    const [behind, other] = followers;
    cluster.isolate(behind);
    await fillLog(other);
    behind.stuckAt = (synced) => synced;
    cluster.heal();
    await cluster.until(
      'the snapshot is about to be installed',
      () => behind.isStuck && behind.running.status().firstIndex > 1,
    );
    await leader.crash();
    let votedIn: number | undefined;
    cluster.passes = ({ from, message }) => {
      if (from !== behind.id || message?.kind !== 'voteReply' || !message.granted) return true;
      votedIn = message.term;
      return false;
    };
    await cluster.until('the other one campaigns', () => other.running.status().role === 'candidate');
    for (let writes = 0; votedIn === undefined; writes++) {
      expect(writes).toBeLessThan(20);
      await behind.finishWrite();
    }
    await behind.crash();
    cluster.passes = () => false;
    await behind.start();
    expect(behind.running.status().term).toBeGreaterThanOrEqual(votedIn);
  });

  it('is sent to a member whose missing entries are being trimmed', async () => {
    const { leader, followers } = await start({ keepLogBytes: 36_000_000 });
    const [behind, other] = followers;
    cluster.isolate(behind);
    const store = present(leader.store, 'the leader runs');
    const trimLog = store.trimLog.bind(store);
    // The first write of a trim moves the start of the log. Later writes delete the entries.
    vi.spyOn(store, 'trimLog').mockImplementation((start) => {
      let unsynced = 0;
      leader.stuckAt = (synced) => !synced && ++unsynced > 1;
      return trimLog(start);
    });
    for (let i = 0; i < 60 && !leader.isStuck; i++) {
      other.put(`large/${i}`, large);
      await cluster.tick();
    }
    expect(leader.isStuck).toBe(true);
    cluster.heal();
    await cluster.tick(electionTicks);
    expect(leader.fatal).toBeUndefined();
    await leader.unstick();
    await cluster.converged();
  });
});

describe('leadership', () => {
  it('can be transferred through any member without losing commands', async () => {
    const { leader, followers } = await start();
    const [target, other] = followers;
    const responses = [leader, target, other].map((member) => member.put(`from/${member.id}`));
    const transfer = other.running.transferLeadership(target.id);
    responses.push(leader.put('later'));
    expect(await cluster.during(transfer)).toBe(target.id);
    expect(cluster.leader?.id).toBe(target.id);
    await cluster.until('all are answered', () => responses.every(({ calls }) => calls > 0));
    expect(responses.map(({ status }) => status)).toEqual(['OK', 'OK', 'OK', 'OK']);
    await cluster.converged();
    for (const member of cluster.members) expect(member.versionOf('later')).toBe(1);
  });

  it('is not transferred to a non-member or an unreachable member', async () => {
    const { leader, followers } = await start();
    await expect(leader.running.transferLeadership(9 as MemberId)).rejects.toMatchObject({
      reason: 'MEMBER_NOT_FOUND',
    });
    await expect(leader.running.transferLeadership(leader.id)).resolves.toBe(leader.id);
    cluster.isolate(leader);
    const transfer = leader.running.transferLeadership(followers[0].id);
    const rejected = expect(transfer).rejects.toMatchObject({ reason: 'TRANSFER_FAILED' });
    await cluster.tick(2 * electionTicks + 1);
    await rejected;
  });

  it('transfer preserves the automatic compaction schedule', async () => {
    const { followers } = await start({ retentionMs: 2_000 });
    const [target] = followers;
    const write = async (ticks: number): Promise<void> => {
      for (let i = 0; i < ticks; i++) {
        target.put('a');
        await cluster.tick();
      }
    };
    await write(30);
    await cluster.during(target.running.transferLeadership(target.id));
    expect(target.running.machine.compactedRevision).toBe(0);
    await write(20);
    expect(target.running.machine.compactedRevision).toBeGreaterThan(1);
  });

  it('transfer that fails lets the queued commands proceed', async () => {
    const { leader, followers } = await start();
    const [target] = followers;
    lose(leader, target, 'timeoutNow');
    const transfer = leader.running.transferLeadership(target.id);
    const rejected = expect(transfer).rejects.toMatchObject({ reason: 'TRANSFER_FAILED' });
    await cluster.settle();
    const responses = [leader.put('a'), target.put('b')];
    await cluster.tick(electionTicks / 2);
    responses.push(leader.put('c'));
    await cluster.tick(2 * electionTicks);
    await rejected;
    expect(cluster.leader).toBe(leader);
    expect(responses.map(({ status }) => status)).toEqual(['OK', 'OK', 'OK']);
  });
});

describe('a member', () => {
  it('that stops fails its pending requests and keeps its applied state, while the others continue', async () => {
    const { leader, followers } = await start();
    const done = leader.put('done');
    await cluster.converged();
    cluster.isolate(leader);
    const written = leader.put('a');
    const read = leader.read('a');
    await cluster.settle();
    await leader.stop();
    expect([done.status, written.status, read.status]).toEqual(['OK', 'MEMBER_STOPPING', 'MEMBER_STOPPING']);
    cluster.heal();
    const next = followers[0].put('b');
    await cluster.until('the others go on', () => next.calls > 0);
    await leader.start();
    expect(leader.versionOf('done')).toBe(1);
    await cluster.elected();
    await cluster.converged();
    expect([leader.versionOf('b'), leader.store?.chainHash]).toEqual([1, followers[0].store?.chainHash]);
  });

  it('that lost its data neither votes nor leads until it has caught up', async () => {
    const { leader, followers } = await start();
    const [lost, other] = followers;
    const response = leader.put('a');
    await cluster.converged();
    expect(response.status).toBe('OK');
    await lost.crash();
    lost.loseData();
    await leader.crash();
    await lost.start();
    await cluster.tick(10 * electionTicks);
    expect(lost.running.status()).toMatchObject({ recovering: true, leader: undefined });
    expect(other.running.status().leader).toBeUndefined();
    await leader.start();
    await cluster.elected();
    await cluster.until('it has caught up', () => !lost.running.status().recovering);
    expect(lost.versionOf('a')).toBe(1);
  });

  it('that lost its data accepts no snapshot before it knows that it must recover', async () => {
    const { followers } = await start(small);
    const [lost, other] = followers;
    await lost.crash();
    await fillLog(other);
    lost.loseData();
    cluster.passes = ({ what, to }) => what !== 'connected' || to !== lost.id;
    await lost.start();
    await cluster.tick(4);
    expect(lost.running.status().lastIndex).toBe(0);
    cluster.heal();
    await cluster.settle();
    expect(lost.running.status().recovering).toBe(true);
    await cluster.until('it has caught up', () => !lost.running.status().recovering);
    expect(lost.versionOf('large/0')).toBe(1);
  });

  it('of a new cluster takes part in the election even if an earlier candidate crashed', async () => {
    cluster = new MemoryCluster();
    for (const member of cluster.members) await member.start();
    for (const member of cluster.members) member.stuckAt = (synced) => synced;
    await cluster.until('somebody campaigns', () => cluster.members.some(({ isStuck }) => isStuck));
    const candidate = present(
      cluster.members.find(({ isStuck }) => isStuck),
      'a candidate',
    );
    await candidate.finishWrite();
    for (const member of cluster.members) await member.crash();
    for (const member of cluster.members) await member.start();
    await cluster.elected();
  });
});

it('keeps running when a request callback throws inside the loop', async () => {
  const { leader } = await start();
  const replica = present(leader.replica, 'a running leader');
  const bug = (): never => {
    throw new TypeError('a bug');
  };
  replica.submit(put('a'), '', Number.POSITIVE_INFINITY, bug);
  replica.readBarrier(Number.POSITIVE_INFINITY, bug);
  const later = leader.submit(put('b'));
  await cluster.tick(electionTicks);
  expect(later.status).toBe('OK');
  expect(replica.faults.counts.get('requests')).toBe(2);
  expect(replica.alarms).toMatchObject([{ kind: 'fault', message: expect.stringContaining('in: requests.') }]);
});
