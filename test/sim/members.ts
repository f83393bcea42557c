/** Simulated members: real replicas on simulated disks, network and clocks. They can crash between any two events. */
import { assert } from '../../src/base/assert.js';
import { FatalError } from '../../src/base/errors.js';
import type { ClusterId, MemberId } from '../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import type { Log } from '../../src/base/log.js';
import type { Random } from '../../src/base/random.js';
import type { Scheduler } from '../../src/replica/options.js';
import { MemberReplica } from '../../src/replica/replica.js';
import type { MemberInfo } from '../../src/replica/types.js';
import { RecordStore } from '../../src/storage/record-store.js';
import type { MemoryTransport } from '../support/memory-transport.js';
import { Clock } from './clocks.js';
import { SimDisk, StorageMedium } from './disk.js';
import type { SimNetwork } from './network.js';
import type { Swarm } from './swarm.js';
import type { Build } from './versions.js';
import { Scope, type World } from './world.js';

export const tickMs = 50;
const heartbeatTicks = 2;
export const clusterId = 77 as ClusterId;
export const wallClockBase = 1_700_000_000_000;

/** Callbacks for member lifecycle events. */
export interface MemberEvents {
  onUp(member: SimMember): void;
  onDown(member: SimMember): void;
  /** The member's host or data was lost. `told` is true if its disk will report the loss. */
  onLoss(member: SimMember, told: boolean): void;
  /** The member stopped because too many members have lost data. */
  onUnrecoverable(member: SimMember): void;
  /** A write to the member's disk has completed. */
  onWritten(member: SimMember): void;
}

/** How a member enters the cluster. */
export interface Origin {
  /** True for an initial member listed in the settings, false for one that joins later. */
  readonly bootstraps: boolean;
  /**
   * Returns the member list for a member that has none stored: from its settings, or from the cluster's join response.
   * A joining member passes the ID in its data directory, if any.
   */
  members(known: MemberId | undefined): readonly MemberInfo[] | 'nobody answers' | 'removed' | 'votes';
}

export class SimMember {
  replica: MemberReplica | undefined;
  store: RecordStore | undefined;
  clock: Clock;
  scope: Scope;
  readonly platter: StorageMedium;
  runs = 0;
  /** Whether the member has learned of its removal. */
  removed = false;
  /** The version to run at the next start. Undefined means the current version. */
  build: Build | undefined;
  /** The highest feature level that the running version supports. */
  knownLevel = KNOWN_LEVEL;
  /** Whether the member can never start again: its host is gone, or it would be a voter without its data. */
  lost = false;
  private wiped = false;
  /** Incremented after each data loss. */
  private lives = 0;
  private wallOffset = 0;
  private newestWallTime = 0;
  private wallBeforeSet = 0;
  private transport: MemoryTransport | undefined;
  private booting = false;
  private stopping: Scope | undefined;
  private readonly random: Random;
  private readonly log: Log;

  constructor(
    private readonly world: World,
    private readonly swarm: Swarm,
    private readonly network: SimNetwork,
    private readonly origin: Origin,
    readonly id: MemberId,
    readonly name: string,
    private readonly events: MemberEvents,
  ) {
    this.random = world.random(`member ${id}`);
    this.platter = new StorageMedium(world, this.name, swarm, world.random(`disk ${id}`));
    this.platter.onWritten = () => events.onWritten(this);
    this.scope = new Scope(this.name);
    this.scope.alive = false;
    this.clock = this.newClock();
    const say = (fields: Record<string, unknown>, message: string): void =>
      world.trace.note('says', id, `${message} ${JSON.stringify(fields, plain)}`);
    // An exception that an error boundary has caught is still a bug.
    const error = (fields: Record<string, unknown>, message: string): void => {
      say(fields, message);
      if ('task' in fields && this.scope.alive)
        world.violated('assertion', `member ${id}, ${fields.subject}: ${fields.err}`);
    };
    this.log = { debug: () => {}, info: say, warn: say, error };
  }

  get up(): boolean {
    return this.replica !== undefined;
  }
  get isStopping(): boolean {
    return this.stopping === this.scope;
  }
  /** The member's wall clock. `latestWallMs` is the highest value it has ever had. */
  get wallMs(): number {
    return wallClockBase + Math.floor(this.world.now + this.wallOffset);
  }
  get latestWallMs(): number {
    return Math.max(this.wallBeforeSet, this.wallMs);
  }
  /** Whether the member is stopped and can be started. */
  get isDown(): boolean {
    return !this.scope.alive && !this.lost;
  }
  /** Whether the member is running, has participated in the cluster, and is not recovering from data loss. */
  get isIntact(): boolean {
    if (!this.replica?.bootstrapped) return false;
    // Use the persisted state, because a crash would undo anything newer.
    const { term, recovering } = this.replica.components.consensus.raft.state.persistence;
    return term > 0 && !recovering;
  }
  /** Whether the member has lost data and has not finished recovering. */
  get lacksData(): boolean {
    if (this.isIntact) this.wiped = false;
    return this.wiped;
  }

  /** Like `lacksData`, but false as soon as recovery has finished in memory, slightly before that is persisted. */
  get recovers(): boolean {
    return this.lacksData && !(this.replica?.bootstrapped === true && !this.replica.status().recovering);
  }

  /**
   * Whether any of `others` could tell this member, after a wipe, that the cluster already exists. Otherwise it would
   * bootstrap a new cluster.
   */
  isKnownTo(others: readonly SimMember[]): boolean {
    if (!this.origin.bootstraps) return true;
    const settings = this.origin.members(undefined);
    return others.some((other) => other !== this && !other.removed && has(settings, other.id));
  }

  /** The highest feature level that a peer has reported supporting, or 0 if the peer is not connected. */
  reportedLevel(by: MemberId): number {
    return this.transport?.statusOf(by)?.maxLevel ?? 0;
  }

  start(): void {
    assert(!this.replica && !this.booting, 'a member is started once');
    this.booting = true;
    const scope = new Scope(this.name, this.lives);
    this.scope = scope;
    this.platter.scope = scope;
    this.clock = this.newClock();
    this.runs++;
    this.world.trace.note('starts', this.id, `run ${this.runs}`);
    this.boot(scope).catch((error: unknown) => {
      if (scope.alive) this.onFatal(error, scope);
    });
  }

  private async boot(scope: Scope): Promise<void> {
    const { world, swarm, id, origin, network, clock, build } = this;
    const identity = { clusterId, memberId: id, memberName: this.name };
    this.knownLevel = build?.knownLevel ?? KNOWN_LEVEL;
    const onFatal = (error: unknown): void => {
      if (scope.alive) world.after(0, scope, () => this.onFatal(error, scope));
    };
    const store = new RecordStore(new SimDisk(this.platter), {
      onFatal,
      now: () => this.wallTime(),
      ...(build && { knownLevel: build.knownLevel }),
    });
    let known: MemberId | undefined;
    let told: ReturnType<Origin['members']> | undefined;
    const stored = await store.open(async (found) => {
      known = found?.memberId;
      if (!found) told = origin.members(undefined);
      if (told !== undefined && typeof told === 'string') throw new JoinError(told);
      return identity;
    });
    const knowsMembers = stored.machine?.membership.records !== undefined || stored.laterMemberships.length > 0;
    if (told === undefined) told = origin.bootstraps || !knowsMembers ? origin.members(known) : [];
    if (typeof told === 'string') throw new JoinError(told);
    const members = told;
    const transport = network.memory.create({
      self: id,
      peers: members.map((member) => member.id).filter((other) => other !== id),
      peerStatus: () => replica.peerStatus,
    });
    this.newestWallTime = Math.max(this.newestWallTime, stored.incarnation);
    const replica = await MemberReplica.open({
      identity,
      members,
      bootstraps: origin.bootstraps,
      incarnation: stored.incarnation,
      store,
      stored,
      transport: network.over(transport),
      tickMs,
      heartbeatTicks,
      electionTicks: swarm.electionTicks,
      retentionMs: swarm.retentionMs,
      keepLogBytes: swarm.keepLogBytes,
      disk: {},
      random: this.random,
      scheduler: this.scheduler(clock, scope),
      ...(build && { knownLevel: build.knownLevel, boundsAt: build.boundsAt }),
      bounds: build ? { ...swarm.bounds, levelWaitMs: build.levelWaitMs } : swarm.bounds,
      log: this.log,
      onFatal,
      onRemoved: () => {
        if (scope.alive) this.onRemoved();
      },
      onUnrecoverable: () => {
        if (scope.alive) world.after(0, scope, () => this.onUnrecoverable());
      },
    });
    // The workloads do not model rejected writes, so a full disk makes its member step aside but rejects nothing.
    Object.defineProperty(replica.components.monitors.diskSpace, 'headroom', { value: Number.POSITIVE_INFINITY });
    this.booting = false;
    this.transport = transport;
    this.store = store;
    this.replica = replica;
    this.events.onUp(this);
    await replica.start();
    const tick = (): void => {
      world.after(clock.worldTime(tickMs), scope, tick);
      replica.tick();
    };
    world.after(clock.worldTime(tickMs) * this.random(), scope, tick);
  }

  /** Kills the process. With `power`, unsynced writes may be lost too. */
  crash(power: boolean): void {
    if (!this.scope.alive) return;
    this.world.trace.note('crashes', this.id, power ? 'power lost' : 'process killed');
    this.end(power);
  }

  /** Shuts down gracefully, as on SIGTERM. */
  async stop(): Promise<void> {
    const { replica, store, transport, scope } = this;
    if (!replica || !store || !transport || this.isStopping) return;
    this.stopping = scope;
    this.world.trace.note('stops', this.id);
    await replica.stop();
    await transport.stop();
    await store.close();
    if (scope.alive && this.scope === scope) this.end(false);
  }

  /** Stops the member, as in production when it learns of its removal. */
  private onRemoved(): void {
    if (!this.removed) this.world.trace.note('was removed', this.id);
    this.removed = true;
    void this.stop();
  }

  /** The member has lost data and found no intact majority. */
  private onUnrecoverable(): void {
    this.world.trace.note('stops as unrecoverable', this.id);
    this.events.onUnrecoverable(this);
    this.end(false);
  }

  /** Permanently destroys the member's host. */
  destroy(): void {
    this.world.trace.note('is lost', this.id);
    this.events.onLoss(this, false);
    this.lost = true;
    this.crash(true);
  }

  wipe(): void {
    this.world.trace.note('loses its data', this.id);
    this.events.onLoss(this, false);
    this.crash(true);
    this.platter.wipe();
    this.lives++;
    this.wiped = true;
  }

  /** Simulates lost data files by discarding the newest writes. */
  loseNewestWrites(writes: number): void {
    this.world.trace.note('loses its newest writes', this.id, writes);
    this.events.onLoss(this, true);
    this.crash(true);
    this.platter.lose(writes);
    this.lives++;
    this.wiped = true;
  }

  /** Reports a fatal error that was detected outside the replica's loop. */
  fail(error: unknown): void {
    this.onFatal(error, this.scope);
  }

  private end(power: boolean): void {
    this.scope.alive = false;
    this.booting = false;
    this.platter.crash(power);
    if (this.replica) this.events.onDown(this);
    this.replica = undefined;
    this.store = undefined;
    void this.transport?.stop();
    this.transport = undefined;
  }

  /** Handles a fatal error, which is a violation unless an injected fault explains it. */
  private onFatal(error: unknown, scope: Scope): void {
    if (!scope.alive) return;
    this.world.trace.note('has a fatal error', this.id, String(error));
    if (error instanceof JoinError) {
      // A "removed" response is not final, because the responding peer may be out of date.
      this.lost ||= error.answer === 'votes';
      this.end(false);
      return;
    }
    if (this.build && error instanceof FatalError && /written by a newer version/.test(error.message)) {
      // Upgrade the member, as the error message tells the operator to.
      this.build = this.build.later();
      this.end(false);
      return;
    }
    if (!(error instanceof FatalError)) {
      const stack = error instanceof Error ? (error.stack ?? '') : '';
      this.world.trace.note('stack', this.id, stack);
      this.world.violated('assertion', `member ${this.id}: ${String(error)}`);
      return;
    }
    if (!this.platter.faulted)
      this.world.violated('disk', `member ${this.id} reported a failure of a healthy disk: ${error.message}`);
    this.end(false);
  }

  /** Steps the wall clock forward or backward. */
  setWallClock(milliseconds: number): void {
    this.world.trace.note('wall clock is set', this.id, Math.round(milliseconds));
    this.wallBeforeSet = this.latestWallMs;
    this.wallOffset += milliseconds;
  }

  private wallTime(): number {
    const time = this.wallMs;
    // Incarnations do not cover losing the data while the clock also goes back, so keep time increasing after a wipe.
    this.newestWallTime = this.wiped ? Math.max(time, this.newestWallTime + 1) : Math.max(time, this.newestWallTime);
    return this.wiped ? this.newestWallTime : time;
  }

  private scheduler(clock: Clock, scope: Scope): Scheduler {
    const { world } = this;
    return {
      now: () => clock.now(),
      wall: () => this.wallTime(),
      defer: (callback) => world.after(0, scope, callback),
      afterResponses: (callback) => callback(),
      after: (milliseconds, callback) => {
        let wanted = true;
        world.after(clock.worldTime(milliseconds), scope, () => {
          if (wanted) callback();
        });
        return () => {
          wanted = false;
        };
      },
    };
  }

  private newClock(): Clock {
    const { clockSpread, cpuCostMs } = this.swarm;
    const rate = 1 + (this.random() * 2 - 1) * clockSpread;
    return new Clock(this.world, rate, cpuCostMs, this.random() * 1e6);
  }
}

/** The member cannot join the cluster right now. */
class JoinError extends Error {
  override readonly name = 'NoPlace';

  constructor(readonly answer: 'nobody answers' | 'removed' | 'votes') {
    super(answer);
  }
}

function has(members: ReturnType<Origin['members']>, id: MemberId): boolean {
  return typeof members !== 'string' && members.some((member) => member.id === id);
}

function plain(_key: string, value: unknown): unknown {
  return value instanceof Error ? value.message : value;
}
