/** Members that compare what they hold: each applies as the test says, over a network that carries everything at once. */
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
import type { ContentsMessage } from '../../../src/replica/transport/transport.js';

const tickMs = 100;

class Trier {
  contents: ConsistencyCheck;
  differences: readonly Difference[] = [];
  /** Chain hashes by index; the last one is where it stands. */
  chain: (string | undefined)[] = ['0'];
  connected = true;
  /** Of a version that knows nothing of this. */
  silent = false;
  /** Records on disk, by their keys. */
  disk: [string, string][] = ['a', 'b', 'c', 'd', 'e', 'f'].map((key) => [key, key]);

  constructor(
    private readonly crew: Crew,
    readonly id: MemberId,
  ) {
    this.contents = this.create();
  }

  /** As after a start of its process. */
  restart(): void {
    this.differences = [];
    this.contents = this.create();
    for (const { contents } of this.crew.members) contents.onConnected(this.id);
  }

  get named(): string {
    return this.differences
      .map(({ member, side }) => `${member}:${side}`)
      .sort()
      .join(' ');
  }

  /** As many records as `maxBytes` says. */
  private readonly hashSlice = async (from: Uint8Array, to: Uint8Array, maxBytes: number) => {
    const after = this.disk.filter(([key]) => key >= text(from) && (to.length === 0 || key < text(to)));
    const next = after[maxBytes]?.[0];
    const hash = after.slice(0, next ? maxBytes : after.length).join();
    return { hash, to: next ? Buffer.from(next) : to.length > 0 ? to : undefined };
  };

  private create(): ConsistencyCheck {
    const { crew, id } = this;
    const options: Partial<ReplicaOptions> = {};
    const store = {
      chainAt: (at: Index) => this.chain[at],
      get chainIndex(): Index {
        return (crew.member(id).chain.length - 1) as Index;
      },
      openSnapshot: () =>
        Promise.resolve({ start: { index: this.chain.length - 1 }, hashSlice: this.hashSlice, close: async () => {} }),
    };
    Object.assign(options, {
      identity: { memberId: id },
      bounds: { ...replicaBounds, compareBytes: 2, comparePauseMs: crew.pauseMs },
      scheduler: { now: () => crew.now, wall: () => crew.now },
      store,
      transport: {
        isConnected: (peer: MemberId) => this.connected && crew.member(peer).connected,
        send: (message: ContentsMessage) => crew.carry(message),
      },
    });
    const { identity, store: given, transport, scheduler, bounds } = options;
    assert(identity && given && transport && scheduler, 'all that is used is there');
    const onFatal = (error: unknown): void => {
      throw error;
    };
    return new ConsistencyCheck(
      { identity, store: given, transport, scheduler, bounds, onFatal },
      { list: crew.ids.map((member) => ({ id: member })) },
      () => crew.status(id),
      { endAt: undefined },
      (differences) => {
        this.differences = differences;
      },
    );
  }
}

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

class Crew {
  now = 0;
  sent = 0;
  leader = 1;
  term = 1;
  readonly ids: readonly MemberId[];
  readonly members: Trier[];
  /** Sees every message; says whether it arrives. */
  passes: (message: ContentsMessage) => boolean = () => true;

  constructor(
    size: number,
    /** Between two comparisons of the disks. */
    readonly pauseMs = Number.POSITIVE_INFINITY,
  ) {
    this.ids = Array.from({ length: size }, (_, i) => (i + 1) as MemberId);
    this.members = [];
    for (const id of this.ids) this.members.push(new Trier(this, id));
  }

  member(id: number): Trier {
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

  carry(message: ContentsMessage): void {
    this.sent++;
    const { connected, silent, contents } = this.member(message.to);
    if (connected && !silent && this.member(message.from).connected && this.passes(message))
      contents.onMessage(message);
  }

  /** Everybody applies an entry; the members that are named do it in ways of their own. */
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
      for (const { id, connected, contents } of this.members) if (connected) contents.tick(id === this.leader);
    }
  }

  /** The same, and disks are read meanwhile. */
  async runWithDisks(ms: number): Promise<void> {
    for (const end = this.now + ms; this.now < end; ) {
      this.run(tickMs);
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  get named(): string[] {
    return this.members.map(({ named }) => named);
  }
}

/** Longer than a question takes whose answers all come, and than the news of what they say. */
const soon = 3 * limits.compareMs;

describe('members that hold the same', () => {
  test('say so once, and then nothing while nothing happens', () => {
    const crew = new Crew(3);
    crew.apply();
    crew.run(soon);
    expect(crew.sent).toBe(4);
    crew.run(60_000);
    expect(crew.sent).toBe(4);
    crew.apply();
    crew.run(soon);
    expect(crew.sent).toBe(8);
    expect(crew.named).toEqual(['', '', '']);
  });

  test('raise no alarm while one is behind, started again, without its past, or away', () => {
    const crew = new Crew(3);
    for (let i = 0; i < 200; i++) {
      const third = crew.member(3);
      crew.apply();
      if (i % 10 === 0) third.connected = !third.connected;
      // What it missed comes late.
      if (third.connected && i % 10 === 5) third.chain = [...crew.member(1).chain];
      if (i % 37 === 0) third.restart();
      if (i % 41 === 0) third.chain = third.chain.map((hash, at, all) => (at === all.length - 1 ? hash : undefined));
      if (i % 50 === 0) crew.leader = 1 + ((crew.leader + 1) % 2);
      if (i % 50 === 0) crew.term++;
      if (third.connected && i % 10 < 5 && i % 10 > 0) third.chain = crew.member(1).chain.slice(0, -3);
      crew.run(700);
      expect(crew.named).toEqual(['', '', '']);
    }
  });

  test('raise none beside members that never answer', () => {
    const crew = new Crew(3);
    crew.member(2).silent = true;
    crew.member(3).silent = true;
    for (let i = 0; i < 50; i++) {
      crew.apply();
      crew.run(1_000);
    }
    expect(crew.named).toEqual(['', '', '']);
  });
});

describe('a member that applied something else', () => {
  test.each([
    [3, 3, '3:0'],
    [3, 1, '1:0'],
    [5, 4, '4:0'],
  ])('of %i, number %i, is named by all', (size, odd, named) => {
    const crew = new Crew(size);
    crew.apply();
    crew.run(soon);
    crew.apply(odd);
    crew.apply();
    crew.run(soon);
    expect(crew.named).toEqual(Array.from({ length: size }, () => named));
    expect(crew.members.map(({ contents }) => contents.differsFromMajority)).toEqual(crew.ids.map((id) => id === odd));
    expect(crew.member(2).differences).toMatchObject([{ agreedIndex: 1, index: 3 }]);
  });

  test('stays named by the next leader and while it is away, and no longer when it holds the same', () => {
    const crew = new Crew(3);
    crew.apply(3);
    crew.run(soon);
    crew.leader = 2;
    crew.term++;
    crew.member(3).connected = false;
    crew.apply();
    crew.run(60_000);
    expect(crew.named.slice(0, 2)).toEqual(['3:0', '3:0']);
    const third = crew.member(3);
    third.restart();
    third.chain = ['0'];
    third.connected = true;
    crew.run(soon);
    expect(crew.member(1).named).toBe('3:0');
    third.chain = [...crew.member(1).chain];
    crew.run(limits.compareTimeoutMs + soon);
    expect(crew.named).toEqual(['', '', '']);
  });

  test('is found though another one is down, or does not compare', () => {
    const crew = new Crew(5);
    crew.member(4).connected = false;
    crew.member(5).silent = true;
    crew.apply(2);
    crew.run(limits.compareWaitMs + limits.compareTimeoutMs + soon);
    expect(crew.member(1).named).toBe('1:1 2:2 3:1');
    crew.member(4).chain = [...crew.member(1).chain];
    crew.member(4).connected = true;
    crew.run(limits.compareTimeoutMs + soon);
    expect(crew.named).toEqual(['2:0', '2:0', '2:0', '2:0', '']);
  });

  test('is on a side where there is no majority, and all sides are named', () => {
    const crew = new Crew(3);
    crew.apply(2, 3);
    crew.run(soon);
    expect(crew.named).toEqual(Array.from({ length: 3 }, () => '1:1 2:2 3:3'));
    expect(crew.members.some(({ contents }) => contents.differsFromMajority)).toBe(false);
    const [alarm, ...others] = corruptAlarms(crew.member(1).differences, (id) => `n${id}`);
    expect(alarm?.message).toMatch(/no group has a majority: n1 versus n2 versus n3; .*transfer-leader/);
    expect(others.every(({ message }) => message === alarm?.message)).toBe(true);
  });
});

describe('what is on disk', () => {
  const pauseMs = 20_000;

  test('is compared from the first record to the last, again and again, and quiet between', async () => {
    const crew = new Crew(3, pauseMs);
    crew.apply();
    await crew.runWithDisks(pauseMs - 2 * limits.compareMs);
    const sent = crew.sent;
    await crew.runWithDisks(pauseMs / 2);
    // Three slices of two records.
    expect(crew.sent).toBe(sent + 3 * 4);
    await crew.runWithDisks(pauseMs);
    expect(crew.sent).toBe(sent + 6 * 4);
    expect(crew.named).toEqual(['', '', '']);
  });

  test.each([
    ['is changed', 3, (disk: [string, string][]) => disk.splice(3, 1, ['d', 'x'])],
    ['is missing', 2, (disk: [string, string][]) => disk.splice(3, 1)],
    ['is too many', 1, (disk: [string, string][]) => disk.splice(3, 0, ['cc', 'x'])],
    ['is missing at the end', 1, (disk: [string, string][]) => disk.splice(5, 1)],
  ])('names the member where a record %s, until it is right again', async (_what, odd, damage) => {
    const crew = new Crew(3, pauseMs);
    crew.apply();
    const { disk } = crew.member(odd);
    const right = [...disk];
    damage(disk);
    await crew.runWithDisks(2 * pauseMs);
    expect(crew.named).toEqual(Array.from({ length: 3 }, () => `${odd}:0`));
    const [alarm, ...others] = corruptAlarms(crew.member(2).differences, (id) => `n${id}`);
    expect(alarm?.message).toMatch(/has data on disk that differs from the majority/);
    expect(others).toEqual([]);
    // It stays so with the next leader, which looks at the same records.
    crew.leader = 1 + (odd % 3);
    crew.term++;
    await crew.runWithDisks(pauseMs);
    expect(crew.named).toEqual(Array.from({ length: 3 }, () => `${odd}:0`));
    crew.member(odd).disk = right;
    await crew.runWithDisks(soon);
    expect(crew.named).toEqual(['', '', '']);
  });
});

test('messages that come late, again, or from a leader of before change nothing', () => {
  const crew = new Crew(3);
  const late: ContentsMessage[] = [];
  crew.passes = (message) => late.push(message) > 0;
  crew.apply(3);
  crew.run(soon);
  expect(crew.named).toEqual(['3:0', '3:0', '3:0']);
  const third = crew.member(3);
  third.chain = [...crew.member(1).chain];
  crew.apply();
  crew.run(soon);
  expect(crew.named).toEqual(['', '', '']);
  for (const message of late.splice(0)) crew.member(message.to).contents.onMessage(message);
  crew.run(60_000);
  expect(crew.named).toEqual(['', '', '']);
});
