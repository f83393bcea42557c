/**
 * A cluster with real replicas and in-memory stores and transports. The test controls time, the event
 * loop, the disks and the network.
 */
import { assert, present } from '../../src/base/assert.js';
import type { ClusterId, Key, LeaseId, MemberId, Revision } from '../../src/base/ids.js';
import { KNOWN_LEVEL, MIN_LEVEL } from '../../src/base/levels.js';
import { silentLog } from '../../src/base/log.js';
import { seededRandom } from '../../src/base/random.js';
import type { Cpu } from '../../src/base/system/cpu.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import type { Outcome, PutCommand, RangeQuery } from '../../src/core/machine/types.js';
import type { KeyVersion } from '../../src/core/model/key-version.js';
import { type ReplicaBounds, replicaBounds } from '../../src/replica/bounds.js';
import type { DiskSettings } from '../../src/replica/monitor/disk-thresholds.js';
import { MemberReplica } from '../../src/replica/replica.js';
import type { MemberInfo, RequestHandle } from '../../src/replica/types.js';
import { endRecovery } from '../../src/storage/lost-data.js';
import type { Identity } from '../../src/storage/store.js';
import { MemoryDisk, MemoryStore } from '../support/memory-store.js';
import { type Delivery, MemoryNetwork, type MemoryTransport } from '../support/memory-transport.js';

export const tickMs = 50;
export const electionTicks = 10;
export const electionMs = tickMs * electionTicks;
const heartbeatTicks = 2;
const clusterId = 77 as ClusterId;
const describeMember = (n: number) => ({
  name: `n${n}`,
  clientAddress: `127.0.0.1:${7100 + n}`,
  peerAddress: `127.0.0.1:${7200 + n}`,
});

export interface Options {
  /** The number of initial voters. Default: 3. */
  readonly size?: number;
  readonly electionTicks?: number;
  /** The bytes of log to retain behind the applied index. A small value causes immediate trimming. */
  readonly keepLogBytes?: number;
  readonly retentionMs?: number;
  readonly bounds?: Partial<ReplicaBounds>;
  /** Each member's memory quota, in bytes. */
  readonly quotas?: readonly (number | undefined)[];
  /** The lowest and highest feature levels that the members initially support. */
  readonly minLevel?: number;
  readonly knownLevel?: number;
  readonly comparesClocks?: boolean;
  readonly disk?: DiskSettings;
}

/** Records the response to a request. */
export class RecordedResponse {
  calls = 0;
  reason: string | undefined;
  outcome: Outcome | undefined;
  waiting: RequestHandle | undefined;

  /** 'OK' or the error reason. Undefined while the request is pending. */
  get status(): string | undefined {
    return this.calls === 0 ? undefined : (this.reason ?? 'OK');
  }
}

export function put(key: string, value: string | Uint8Array = key): PutCommand {
  return {
    kind: 'put',
    key: key as Key,
    value: typeof value === 'string' ? Buffer.from(value) : value,
    lease: '' as LeaseId,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  };
}

export class TestMember {
  replica: MemberReplica | undefined;
  transport: MemoryTransport | undefined;
  store: MemoryStore | undefined;
  disk: MemoryDisk;
  /** The first fatal error that the member reported. */
  fatal: unknown;
  /** Set when so many members have lost data that no intact majority remains. Lists the other affected members. */
  unrecoverable: readonly string[] | undefined;
  /** The disk stalls any write for which this returns true. */
  stuckAt: (synced: boolean) => boolean = () => false;
  /** The lowest and highest supported feature levels, effective from the next start. */
  minLevel: number;
  knownLevel: number;
  /** The memory quota, effective from the next start. */
  quotaBytes: number | undefined;
  /** See ReplicaOptions.enableAuth. Effective from the next start. */
  enableAuth: (() => Command) | undefined;
  /** The error of the wall clock. */
  clockAheadMs = 0;
  /** What the operating system reports, effective from the next start. */
  cpu: Cpu | undefined;
  /** While true, the process gets no ticks, messages or disk completions. See pause(). */
  isPaused = false;
  /** The interval at which its timer fires, which is longer on a starved host. */
  timerMs = tickMs;
  readonly warnings: string[] = [];
  private queuedInPause: (() => void)[] = [];
  private held: (() => void)[] = [];
  private starts = 0;

  constructor(
    private readonly cluster: MemoryCluster,
    readonly id: MemberId,
    /** The members that it is told of when it starts. */
    private readonly infos: readonly MemberInfo[],
    private readonly bootstraps = true,
  ) {
    this.disk = this.emptyDisk();
    this.minLevel = cluster.options.minLevel ?? MIN_LEVEL;
    this.knownLevel = cluster.options.knownLevel ?? KNOWN_LEVEL;
    this.quotaBytes = cluster.options.quotas?.[id - 1];
  }

  get name(): string {
    return present(
      this.infos.find(({ id }) => id === this.id),
      'the member is known',
    ).name;
  }

  get running(): MemberReplica {
    return present(this.replica, `member ${this.id} is running`);
  }

  async start(): Promise<void> {
    assert(!this.replica, 'the member is not already running');
    const { cluster, id, infos, bootstraps } = this;
    const identity: Identity = { clusterId, memberId: id, memberName: this.name };
    const onFatal = (error: unknown): void => {
      this.fatal ??= error;
    };
    const run = ++this.starts;
    const { minLevel, knownLevel } = this;
    const store = new MemoryStore(this.disk, { onFatal, now: () => 1_000_000 * run, knownLevel });
    this.unrecoverable = undefined;
    const stored = await cluster.during(store.open(identity));
    const peers = infos.map((other) => other.id).filter((other) => other !== id);
    const transport = cluster.network.create({ self: id, peers, peerStatus: () => replica.peerStatus });
    const alive = (): boolean => this.starts === run && this.replica === replica;
    const replica = await cluster.during(
      MemberReplica.open({
        identity,
        members: infos,
        ...(!bootstraps && { bootstraps }),
        enableAuth: this.enableAuth,
        incarnation: stored.incarnation,
        store,
        stored,
        transport,
        tickMs,
        heartbeatTicks,
        electionTicks: cluster.options.electionTicks ?? electionTicks,
        retentionMs: cluster.options.retentionMs,
        quotaBytes: this.quotaBytes,
        disk: cluster.options.disk ?? {},
        comparesClocks: cluster.options.comparesClocks ?? false,
        keepLogBytes: cluster.options.keepLogBytes ?? 64 * 1024 * 1024,
        random: seededRandom(id * 100 + run),
        bounds: { ...replicaBounds, ...cluster.options.bounds },
        scheduler: {
          now: () => cluster.now,
          wall: () => 1_700_000_000_000 + cluster.now + this.clockAheadMs,
          defer: (callback) => cluster.later(() => this.whenAwake(() => alive() && callback())),
          afterResponses: (callback) => callback(),
        },
        minLevel,
        knownLevel,
        ...(this.cpu && { cpu: this.cpu }),
        log: { ...silentLog, warn: (_, message) => void this.warnings.push(message) },
        onFatal,
        onUnrecoverable: (others) => {
          this.unrecoverable = others;
        },
      }),
    );
    this.replica = replica;
    this.transport = transport;
    this.store = store;
    await replica.start();
    await cluster.settle();
  }

  /** Simulates a power loss. Unsynced writes are lost, except for the first `kept` batches. */
  async crash(kept = 0): Promise<void> {
    const { transport } = this;
    this.replica = undefined;
    this.held = [];
    this.stuckAt = () => false;
    this.disk = this.disk.crash(kept);
    await transport?.stop();
    await this.cluster.settle();
  }

  /** Shuts down the replica, transport and store gracefully. */
  async stop(): Promise<void> {
    const { replica, transport, store } = this;
    if (!replica || !transport || !store) return;
    await this.cluster.during(replica.stop());
    this.replica = undefined;
    await transport.stop();
    await this.cluster.during(store.close());
    await this.cluster.settle();
  }

  /** Suspends the process for a number of the cluster's ticks. Its timer is the first to run afterward. */
  async pause(ticks: number, onTick = () => {}): Promise<void> {
    this.isPaused = true;
    for (let tick = 0; tick < ticks; tick++) {
      onTick();
      await this.cluster.tick();
    }
    this.resume();
    await this.cluster.settle();
  }

  resume(): void {
    this.isPaused = false;
    this.running.tick();
    for (const callback of this.queuedInPause.splice(0)) this.cluster.later(callback);
  }

  whenAwake(callback: () => void): void {
    if (this.isPaused) this.queuedInPause.push(callback);
    else callback();
  }

  /** Simulates losing the data directory. */
  loseData(): void {
    assert(!this.replica, 'the member is stopped');
    this.disk = this.emptyDisk();
  }

  /** Discards the latest synced writes. The next start detects the loss. */
  loseLastWrites(writes: number): void {
    assert(!this.replica, 'the member is stopped');
    this.disk = this.disk.lose(writes);
  }

  /** Accepts the data loss as an operator would, so that the member continues with its remaining data. */
  async acceptLoss(): Promise<void> {
    const { cluster } = this;
    const store = new MemoryStore(this.disk, { onFatal: () => {} });
    const stored = await cluster.during(store.open(async (found) => present(found, 'the member has data')));
    await cluster.during(endRecovery(store, stored));
    await cluster.during(store.close());
  }

  /** True while a disk write is stalled. */
  get isStuck(): boolean {
    return this.held.length > 0;
  }

  /** Completes the stalled write. */
  async finishWrite(): Promise<void> {
    for (const ends of this.held.splice(0)) this.cluster.later(ends);
    await this.cluster.settle();
  }

  /** Completes the stalled write and stops stalling. */
  async unstick(): Promise<void> {
    this.stuckAt = () => false;
    await this.finishWrite();
  }

  submit(command: Command, deadlineMs = 60_000, requestId = ''): RecordedResponse {
    const response = new RecordedResponse();
    response.waiting = this.running.submit(command, requestId, this.cluster.now + deadlineMs, (error, outcome) => {
      response.calls++;
      response.reason = error?.reason;
      response.outcome = outcome;
    });
    return response;
  }

  put(key: string, value?: string | Uint8Array): RecordedResponse {
    return this.submit(put(key, value));
  }

  /** Starts a linearizable read. `seen` is the key's version when the read barrier completes. */
  read(key: string, deadlineMs = 60_000): RecordedResponse & { seen: number | undefined } {
    const response: RecordedResponse & { seen: number | undefined } = Object.assign(new RecordedResponse(), {
      seen: undefined,
    });
    response.waiting = this.running.readBarrier(this.cluster.now + deadlineMs, (error) => {
      response.calls++;
      response.reason = error?.reason;
      if (!error) response.seen = this.versionOf(key);
    });
    return response;
  }

  /** Returns the key's version, or 0 if the key does not exist. */
  versionOf(key: string): number {
    return this.get(key)?.version ?? 0;
  }

  get(key: string): KeyVersion | undefined {
    return this.running.machine.range({ ...wholeRange, key: key as Key, end: undefined }).items[0];
  }

  private emptyDisk(): MemoryDisk {
    const delay = (ends: () => void, synced: boolean): void => {
      if (this.stuckAt(synced)) this.held.push(ends);
      else this.cluster.later(() => this.whenAwake(ends));
    };
    return new MemoryDisk({ directory: `n${this.id}`, delay, remembers: 100 });
  }
}

export const wholeRange: RangeQuery = {
  kind: 'range',
  key: '' as Key,
  end: undefined,
  limit: 0,
  revision: 0 as Revision,
  sortOrder: 'none',
  sortTarget: 'key',
  keysOnly: false,
  countOnly: false,
  minModRevision: 0 as Revision,
  maxModRevision: 0 as Revision,
  minCreateRevision: 0 as Revision,
  maxCreateRevision: 0 as Revision,
};

export class MemoryCluster {
  now = 0;
  readonly network: MemoryNetwork;
  readonly members: TestMember[];
  /**
   * The network filter. Rejected messages are dropped; rejected snapshots, snapshot replies and connections wait for
   * heal().
   */
  passes: (delivery: Delivery) => boolean = () => true;
  private queue: (() => void)[] = [];
  private late: Delivery[] = [];

  constructor(readonly options: Options = {}) {
    this.network = new MemoryNetwork((delivery) => {
      this.later(() => {
        if (delivery.what === 'disconnected' || this.passes(delivery))
          this.members.find(({ id }) => id === delivery.to)?.whenAwake(() => delivery.run());
        else if (delivery.what !== 'message') this.late.push(delivery);
      });
    });
    const infos = Array.from({ length: options.size ?? 3 }, (_, at) => ({
      id: (at + 1) as MemberId,
      ...describeMember(at + 1),
    }));
    this.members = infos.map(({ id }) => new TestMember(this, id, infos));
  }

  /** Starts all members and waits until a leader has applied an entry in its term. */
  static async start(options?: Options): Promise<MemoryCluster> {
    const cluster = new MemoryCluster(options);
    for (const member of cluster.members) await member.start();
    await cluster.elected();
    return cluster;
  }

  member(id: MemberId | number): TestMember {
    return present(
      this.members.find((member) => member.id === id),
      'the member is known',
    );
  }

  /** Adds a learner and starts it. */
  async addLearner(): Promise<TestMember> {
    const leader = present(this.leader, 'there is a leader').running;
    const change = {
      kind: 'add',
      ...describeMember(this.members.length + 1),
      promote: false,
      replaces: undefined,
    } as const;
    const id = await this.during(leader.changeMembership(change, this.now + 60_000));
    const learner = new TestMember(this, id, leader.members, false);
    this.members.push(learner);
    await learner.start();
    await this.converged();
    return learner;
  }

  get running(): readonly TestMember[] {
    return this.members.filter(({ replica }) => replica);
  }

  get leader(): TestMember | undefined {
    const leaders = this.running.filter(({ replica }) => replica?.status().role === 'leader');
    return leaders.sort((a, b) => b.running.status().term - a.running.status().term)[0];
  }

  /** The running members other than the leader, ordered by ID. */
  get followers(): readonly TestMember[] {
    return this.running.filter((member) => member !== this.leader);
  }

  /** Partitions these members from the others in both directions. */
  isolate(...away: TestMember[]): void {
    const ids = new Set(away.map(({ id }) => id));
    this.passes = ({ from, to }) => ids.has(from) === ids.has(to);
  }

  /**
   * Drops what the first member of each pair sends on its connections to the second, and its attempts to open new ones.
   * @returns a function that ends those connections, as their keepalive does some seconds later
   */
  cut(directions: readonly (readonly [TestMember, TestMember])[]): () => void {
    const isCut = (from: MemberId, to: MemberId) => directions.some(([a, b]) => a.id === from && b.id === to);
    // These two travel back on the connection of the member that receives them.
    this.passes = ({ from, to, what }) =>
      !(what === 'connected' || what === 'snapshotAnswer' ? isCut(to, from) : isCut(from, to));
    return () => {
      for (const [from, to] of directions) if (from.replica && to.transport) from.transport?.lose(to.transport, false);
    };
  }

  heal(): void {
    this.passes = () => true;
    for (const delivery of this.late.splice(0)) this.later(() => delivery.run());
  }

  /** Queues a callback after all currently queued ones. */
  later(callback: () => void): void {
    this.queue.push(callback);
  }

  /** Runs queued callbacks until idle, without advancing time. */
  async settle(): Promise<void> {
    for (let idle = 0; idle < 2; idle++) {
      if (this.queue.length > 0) idle = 0;
      for (let next = this.queue.shift(); next; next = this.queue.shift()) next();
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Runs queued callbacks until the promise settles. */
  async during<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const ends = (): void => {
      settled = true;
    };
    promise.then(ends, ends);
    for (let rounds = 0; !settled; rounds++) {
      assert(rounds < 1_000, 'the awaited promise settles');
      await this.settle();
    }
    return promise;
  }

  async tick(ticks = 1): Promise<void> {
    for (let i = 0; i < ticks; i++) {
      this.now += tickMs;
      for (const { replica, isPaused, timerMs } of this.running)
        if (!isPaused && (timerMs === tickMs || this.now % timerMs === 0)) replica?.tick();
      await this.settle();
    }
  }

  /** Ticks until the condition holds. */
  async until(what: string, condition: () => boolean, ticks = 400): Promise<void> {
    for (let i = 0; !condition(); i++) {
      if (i >= ticks) throw new Error(`timed out after ${ticks} ticks waiting until ${what}`);
      await this.tick();
    }
  }

  /** Waits until all running members follow a leader that can commit, and returns that leader. */
  async elected(): Promise<TestMember> {
    await this.until('a leader is elected', () => {
      const id = this.leader?.id;
      return this.running.every(({ running }) => id !== undefined && running.status().leader === id);
    });
    const leader = present(this.leader, 'there is a leader');
    await this.until(
      'the leader has committed an entry',
      () => leader.running.status().appliedIndex === leader.running.status().lastIndex,
    );
    return leader;
  }

  /** Waits until every running member has applied and persisted the leader's entire log. */
  async converged(): Promise<void> {
    await this.settle();
    await this.until('all members have applied the same entries', () => {
      const last = this.leader?.running.status().lastIndex;
      return this.running.every(
        ({ running, store }) => running.status().appliedIndex === last && store?.chainIndex === last,
      );
    });
  }

  async stop(): Promise<void> {
    for (const member of this.members) {
      await member.unstick();
      await member.stop();
    }
  }
}
