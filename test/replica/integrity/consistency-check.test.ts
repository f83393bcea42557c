/** Tests the consistency check with fake members, whose hashes the test controls, on a network without delay. */
import { describe, expect, test } from 'vitest';
import { assert, present } from '../../../src/base/assert.js';
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { RaftStatus } from '../../../src/core/raft/types.js';
import { replicaBounds } from '../../../src/replica/bounds.js';
import { ConsistencyCheck } from '../../../src/replica/integrity/consistency-check.js';
import { corruptAlarms } from '../../../src/replica/integrity/corrupt-alarm.js';
import type { Difference } from '../../../src/replica/integrity/differences.js';
import type { ReplicaOptions } from '../../../src/replica/options.js';
import type { HashCheckMessage } from '../../../src/replica/transport/transport.js';

const tickMs = 100;

class FakeMember {
  consistency: ConsistencyCheck;
  differences: readonly Difference[] = [];
  /** Chain hashes by log index. The last one belongs to the applied index. */
  chain: (string | undefined)[] = ['0'];
  connected = true;
  /** Simulates a member that does not respond to consistency checks. */
  silent = false;
  /** The records on disk, ordered by key. */
  disk: [string, string][] = ['a', 'b', 'c', 'd', 'e', 'f'].map((key) => [key, key]);

  constructor(
    private readonly cluster: FakeCluster,
    readonly id: MemberId,
  ) {
    this.consistency = this.create();
  }

  /** Simulates a process restart. */
  restart(): void {
    this.differences = [];
    this.consistency = this.create();
    for (const { consistency } of this.cluster.members) consistency.onConnected(this.id);
  }

  get reported(): string {
    return this.differences
      .map(({ member, side }) => `${member}:${side}`)
      .sort()
      .join(' ');
  }

  /** Treats `maxBytes` as a number of records. */
  private readonly hashSlice = async (from: Uint8Array, to: Uint8Array, maxBytes: number) => {
    const after = this.disk.filter(([key]) => key >= text(from) && (to.length === 0 || key < text(to)));
    const next = after[maxBytes]?.[0];
    const hash = after.slice(0, next ? maxBytes : after.length).join();
    return { hash, to: next ? Buffer.from(next) : to.length > 0 ? to : undefined };
  };

  private create(): ConsistencyCheck {
    const { cluster, id } = this;
    const options: Partial<ReplicaOptions> = {};
    const store = {
      chainAt: (at: Index) => this.chain[at],
      get chainIndex(): Index {
        return (cluster.member(id).chain.length - 1) as Index;
      },
      hashSlice: async (at: Index, from: Uint8Array, to: Uint8Array, maxBytes: number) =>
        at === this.chain.length - 1 ? this.hashSlice(from, to, maxBytes) : undefined,
    };
    Object.assign(options, {
      identity: { memberId: id },
      bounds: { ...replicaBounds, compareBytes: 2, comparePauseMs: cluster.pauseMs },
      scheduler: { now: () => cluster.now, wall: () => cluster.now },
      store,
      transport: {
        isConnected: (peer: MemberId) => this.connected && cluster.member(peer).connected,
        send: (message: HashCheckMessage) => cluster.carry(message),
      },
    });
    const { identity, store: given, transport, scheduler, bounds } = options;
    assert(identity && given && transport && scheduler, 'all that is used is there');
    const onFatal = (error: unknown): void => {
      throw error;
    };
    return new ConsistencyCheck(
      { identity, store: given, transport, scheduler, bounds, onFatal },
      { list: cluster.ids.map((member) => ({ id: member })) },
      () => cluster.status(id),
      { endAt: undefined },
      (differences) => {
        this.differences = differences;
      },
    );
  }
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

class FakeCluster {
  now = 0;
  sent = 0;
  leader = 1;
  term = 1;
  readonly ids: readonly MemberId[];
  readonly members: FakeMember[];
  /** Called for every message. Returns false to drop it. */
  passes: (message: HashCheckMessage) => boolean = () => true;

  constructor(
    size: number,
    /** The pause between two disk comparisons. */
    readonly pauseMs = Number.POSITIVE_INFINITY,
  ) {
    this.ids = Array.from({ length: size }, (_, i) => (i + 1) as MemberId);
    this.members = [];
    for (const id of this.ids) this.members.push(new FakeMember(this, id));
  }

  member(id: number): FakeMember {
    return present(this.members[id - 1], 'the member is there');
  }

  status(id: MemberId): RaftStatus {
    const role = id === this.leader ? 'leader' : 'follower';
    const membership = { voters: this.ids, outgoing: [], learners: [] };
    const at = (this.member(id).chain.length - 1) as Index;
    return {
      ...{ id, role, term: this.term as Term, leader: this.leader as MemberId, membership, membershipIndex: at },
      ...{ commit: at, applied: at, lastIndex: at, firstIndex: at, transferTarget: undefined },
      ...{ recovering: false, hasUnknownVoters: false, leaderSilenceTicks: 0 },
    };
  }

  carry(message: HashCheckMessage): void {
    this.sent++;
    const { connected, silent, consistency } = this.member(message.to);
    if (connected && !silent && this.member(message.from).connected && this.passes(message))
      consistency.onMessage(message);
  }

  /** Applies an entry on all connected members. Each of the given members diverges in its own way. */
  apply(...odd: number[]): void {
    for (const { id, chain, connected } of this.members) {
      if (!connected) continue;
      const way = odd.includes(id) ? `!${id}` : '';
      chain.push(`${chain.at(-1)}${way}.`);
    }
  }

  run(ms: number): void {
    for (const end = this.now + ms; this.now < end; ) {
      this.now += tickMs;
      for (const { id, connected, consistency } of this.members) if (connected) consistency.tick(id === this.leader);
    }
  }

  /** Like run(), but lets asynchronous disk reads complete between ticks. */
  async runWithDisks(ms: number): Promise<void> {
    for (const end = this.now + ms; this.now < end; ) {
      this.run(tickMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  get reported(): string[] {
    return this.members.map(({ reported }) => reported);
  }
}

/** Long enough for one query round in which all members respond, and for the result to be broadcast. */
const soon = 3 * limits.compareMs;

describe('members with identical data', () => {
  test('compare hashes once and then send nothing while idle', () => {
    const cluster = new FakeCluster(3);
    cluster.apply();
    cluster.run(soon);
    expect(cluster.sent).toBe(4);
    cluster.run(60_000);
    expect(cluster.sent).toBe(4);
    cluster.apply();
    cluster.run(soon);
    expect(cluster.sent).toBe(8);
    expect(cluster.reported).toEqual(['', '', '']);
  });

  test('raise no alarm while a member is lagging, restarted, missing old hashes or disconnected', () => {
    const cluster = new FakeCluster(3);
    for (let i = 0; i < 200; i++) {
      const third = cluster.member(3);
      cluster.apply();
      if (i % 10 === 0) third.connected = !third.connected;
      // The member catches up late on the entries that it missed.
      if (third.connected && i % 10 === 5) third.chain = [...cluster.member(1).chain];
      if (i % 37 === 0) third.restart();
      if (i % 41 === 0) third.chain = third.chain.map((hash, at, all) => (at === all.length - 1 ? hash : undefined));
      if (i % 50 === 0) cluster.leader = 1 + ((cluster.leader + 1) % 2);
      if (i % 50 === 0) cluster.term++;
      if (third.connected && i % 10 < 5 && i % 10 > 0) third.chain = cluster.member(1).chain.slice(0, -3);
      cluster.run(700);
      expect(cluster.reported).toEqual(['', '', '']);
    }
  });

  test('raise no alarm about members that never respond', () => {
    const cluster = new FakeCluster(3);
    cluster.member(2).silent = true;
    cluster.member(3).silent = true;
    for (let i = 0; i < 50; i++) {
      cluster.apply();
      cluster.run(1_000);
    }
    expect(cluster.reported).toEqual(['', '', '']);
  });
});

describe('a diverged member', () => {
  test.each([
    [3, 3, '3:0'],
    [3, 1, '1:0'],
    [5, 4, '4:0'],
  ])('is reported by all %i members when it is member %i', (size, odd, reported) => {
    const cluster = new FakeCluster(size);
    cluster.apply();
    cluster.run(soon);
    cluster.apply(odd);
    cluster.apply();
    cluster.run(soon);
    expect(cluster.reported).toEqual(Array.from({ length: size }, () => reported));
    expect(cluster.members.map(({ consistency }) => consistency.differsFromMajority)).toEqual(
      cluster.ids.map((id) => id === odd),
    );
    expect(cluster.member(2).differences).toMatchObject([{ agreedIndex: 1, index: 3 }]);
  });

  test('stays reported across a leader change and while disconnected, until its data matches again', () => {
    const cluster = new FakeCluster(3);
    cluster.apply(3);
    cluster.run(soon);
    cluster.leader = 2;
    cluster.term++;
    cluster.member(3).connected = false;
    cluster.apply();
    cluster.run(60_000);
    expect(cluster.reported.slice(0, 2)).toEqual(['3:0', '3:0']);
    const third = cluster.member(3);
    third.restart();
    third.chain = ['0'];
    third.connected = true;
    cluster.run(soon);
    expect(cluster.member(1).reported).toBe('3:0');
    third.chain = [...cluster.member(1).chain];
    cluster.run(limits.compareTimeoutMs + soon);
    expect(cluster.reported).toEqual(['', '', '']);
  });

  test('is detected even if other members are down or do not support the check', () => {
    const cluster = new FakeCluster(5);
    cluster.member(4).connected = false;
    cluster.member(5).silent = true;
    cluster.apply(2);
    cluster.run(limits.compareWaitMs + limits.compareTimeoutMs + soon);
    expect(cluster.member(1).reported).toBe('1:1 2:2 3:1');
    cluster.member(4).chain = [...cluster.member(1).chain];
    cluster.member(4).connected = true;
    cluster.run(limits.compareTimeoutMs + soon);
    expect(cluster.reported).toEqual(['2:0', '2:0', '2:0', '2:0', '']);
  });

  test('is reported with all other groups if no group has a majority', () => {
    const cluster = new FakeCluster(3);
    cluster.apply(2, 3);
    cluster.run(soon);
    expect(cluster.reported).toEqual(Array.from({ length: 3 }, () => '1:1 2:2 3:3'));
    expect(cluster.members.some(({ consistency }) => consistency.differsFromMajority)).toBe(false);
    const [alarm, ...others] = corruptAlarms(cluster.member(1).differences, (id) => `n${id}`);
    expect(alarm?.message).toMatch(/no group has a majority: n1 versus n2 versus n3; .*transfer-leader/);
    expect(others.every(({ message }) => message === alarm?.message)).toBe(true);
  });
});

describe('the disk comparison', () => {
  const pauseMs = 20_000;

  test('periodically covers all records and is idle in between', async () => {
    const cluster = new FakeCluster(3, pauseMs);
    cluster.apply();
    await cluster.runWithDisks(pauseMs - 2 * limits.compareMs);
    const sent = cluster.sent;
    await cluster.runWithDisks(pauseMs / 2);
    // Three slices of two records.
    expect(cluster.sent).toBe(sent + 3 * 4);
    await cluster.runWithDisks(pauseMs);
    expect(cluster.sent).toBe(sent + 6 * 4);
    expect(cluster.reported).toEqual(['', '', '']);
  });

  test.each([
    ['is changed', 3, (disk: [string, string][]) => disk.splice(3, 1, ['d', 'x'])],
    ['is missing', 2, (disk: [string, string][]) => disk.splice(3, 1)],
    ['is extra', 1, (disk: [string, string][]) => disk.splice(3, 0, ['cc', 'x'])],
    ['is missing at the end', 1, (disk: [string, string][]) => disk.splice(5, 1)],
  ])('reports a member on which a record %s, until it is repaired', async (_what, odd, damage) => {
    const cluster = new FakeCluster(3, pauseMs);
    cluster.apply();
    const { disk } = cluster.member(odd);
    const right = [...disk];
    damage(disk);
    await cluster.runWithDisks(2 * pauseMs);
    expect(cluster.reported).toEqual(Array.from({ length: 3 }, () => `${odd}:0`));
    const [alarm, ...others] = corruptAlarms(cluster.member(2).differences, (id) => `n${id}`);
    expect(alarm?.message).toMatch(/has data on disk that differs from the majority/);
    expect(others).toEqual([]);
    // The alarm survives a leader change, because the new leader checks the same records.
    cluster.leader = 1 + (odd % 3);
    cluster.term++;
    await cluster.runWithDisks(pauseMs);
    expect(cluster.reported).toEqual(Array.from({ length: 3 }, () => `${odd}:0`));
    cluster.member(odd).disk = right;
    await cluster.runWithDisks(soon);
    expect(cluster.reported).toEqual(['', '', '']);
  });
});

test('delayed and duplicate messages, and messages from an old leader, have no effect', () => {
  const cluster = new FakeCluster(3);
  const late: HashCheckMessage[] = [];
  cluster.passes = (message) => late.push(message) > 0;
  cluster.apply(3);
  cluster.run(soon);
  expect(cluster.reported).toEqual(['3:0', '3:0', '3:0']);
  const third = cluster.member(3);
  third.chain = [...cluster.member(1).chain];
  cluster.apply();
  cluster.run(soon);
  expect(cluster.reported).toEqual(['', '', '']);
  for (const message of late.splice(0)) cluster.member(message.to).consistency.onMessage(message);
  cluster.run(60_000);
  expect(cluster.reported).toEqual(['', '', '']);
});
