/**
 * A fake member for protocol tests. It has a real state machine and watch hub, and a log that commits every command on
 * the next event loop turn. Tests can remove the quorum, advance the cluster clock and inspect the submitted commands.
 */

import { createHash } from 'node:crypto';
import { QuorateError } from '../../src/base/errors.js';
import {
  type ClusterId,
  clusterTime,
  type Index,
  index,
  MEMBER,
  type MemberId,
  type Principal,
  type Revision,
  revision,
  type Term,
  term,
} from '../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { silentLog } from '../../src/base/log.js';
import { processMemory } from '../../src/base/memory/process-memory.js';
import type { CommandRequest, CommandRun } from '../../src/core/machine/batch.js';
import type { Command } from '../../src/core/machine/commands/all.js';
import { StateMachine } from '../../src/core/machine/state-machine.js';
import type { Outcome, VersionRef, Write } from '../../src/core/machine/types.js';
import type { EraStart } from '../../src/core/model/era.js';
import type { KeyVersion } from '../../src/core/model/key-version.js';
import type { FollowerStatus } from '../../src/core/raft/types.js';
import { decodeCommand } from '../../src/replica/codec/command-codec.js';
import { Drains } from '../../src/replica/drains.js';
import { createFaults } from '../../src/replica/faults-setup.js';
import { levelRejection } from '../../src/replica/level-gate.js';
import type { Alarm, AlarmKind } from '../../src/replica/monitor/alarms.js';
import { type MemoryQuotaUsage, Quota } from '../../src/replica/monitor/quota.js';
import { WriteStages } from '../../src/replica/monitor/stages.js';
import { PeerQueries } from '../../src/replica/peer-queries.js';
import type {
  MemberChangeRequest,
  MemberInfo,
  OutcomeCallback,
  Replica,
  ReplicaLoad,
  ReplicaStatus,
  RequestHandle,
  ZnodeListener,
} from '../../src/replica/types.js';
import { StoredHistory } from '../../src/replica/watch/history.js';
import { Hub } from '../../src/replica/watch/hub.js';
import { Subscribers } from '../../src/replica/watch/subscribers.js';
import type { CommandQueue } from '../../src/replica/writes/command-queue.js';
import { QuotaGate } from '../../src/replica/writes/quota-gate.js';
import { rejectUnlessRetry } from '../../src/replica/writes/quota-rejection.js';
import type { Snapshot } from '../../src/storage/store.js';
import { FakeRecency } from './fake-recency.js';

const incarnation = 1;

/** A pending request. `act` produces its response. */
class PendingRequest implements RequestHandle {
  private timer: NodeJS.Timeout | undefined;
  private over = false;

  constructor(
    private readonly callers: Set<PendingRequest>,
    deadlineMs: number,
    private readonly refuse: (error: QuorateError) => void,
    private readonly act: () => void,
  ) {
    callers.add(this);
    const expire = (): void =>
      this.fail(new QuorateError('NO_QUORUM', 'no quorum of members confirmed the call before its deadline'));
    this.timer = setTimeout(expire, Math.max(0, deadlineMs - performance.now()));
  }

  respond(): void {
    if (this.leave()) this.act();
  }

  fail(error: QuorateError): void {
    if (this.leave()) this.refuse(error);
  }

  cancel(): void {
    this.leave();
  }

  private leave(): boolean {
    if (this.over) return false;
    this.over = true;
    clearTimeout(this.timer);
    this.callers.delete(this);
    return true;
  }
}

export class FakeReplica implements Replica {
  readonly clusterId = 77 as ClusterId;
  readonly memberId = 1 as MemberId;
  readonly term: Term = term(3);
  readonly memberName = 'n1';
  readonly members: readonly MemberInfo[] = [1, 2, 3].map((id) => ({
    id: id as MemberId,
    name: `n${id}`,
    clientAddress: `127.0.0.1:710${id}`,
    peerAddress: `127.0.0.1:720${id}`,
  }));
  readonly membership = { voters: this.members.map(({ id }) => id), outgoing: [], learners: [] };
  /** Zero, so that clients keep the endpoints they were given. */
  readonly membersHash: number = 0;
  readonly eraId: number = 0;
  isBehind = false;
  isBelowMinLevel = false;
  isCurrent = true;
  readonly recency = new FakeRecency(this, () => this.hasQuorum);
  /** All requested membership changes. `onChange` decides their outcome. */
  readonly changes: MemberChangeRequest[] = [];
  onChange: () => Promise<void> = () => Promise.resolve();
  readonly machine: StateMachine;
  readonly hub: Hub;
  readonly permissionListeners = new Set<() => void>();
  readonly znodeListeners = new Set<ZnodeListener>();
  readonly subscribers = new Subscribers(() => performance.now());
  /** Peer queries get no response from other members. */
  readonly peerQueries = new PeerQueries({
    memberId: this.memberId,
    incarnation,
    transport: { isConnected: () => false, send: () => {} },
    clock: { now: () => performance.now(), wall: Date.now },
  });
  /** Every command that a protocol submitted, in order. */
  readonly submitted: Command[] = [];
  /** The queue that each submitted command used. */
  readonly queues: (CommandQueue | undefined)[] = [];
  readonly stages = new WriteStages(() => performance.now());
  leader: MemberId | undefined = this.memberId;
  recovering = false;
  alarms: readonly Alarm[] = [];
  differsFromMajority = false;
  readonly stepAsideListeners = new Set<() => void>();
  hasStalledDisk = (_member?: MemberId): boolean => false;
  hasSteppedAside = (_member?: MemberId): boolean => false;
  hearsFrom = (member: MemberId): boolean => member === this.memberId;
  entriesBehind = (_peer: MemberId): number => 0;
  leaderContactAgeMs = 0;
  /** The chunks of this member's Raft snapshot. */
  snapshotChunks: readonly Uint8Array[] = [Buffer.from('first '), Buffer.from('second')];
  openSnapshots = 0;
  /** The cluster's feature level, effective from the next log entry. */
  level: number | undefined;
  /** The error with which an attempt to raise the feature level fails. */
  levelError: QuorateError | undefined;
  /** Handles `transferLeadership`. */
  onTransfer: (to: MemberId | undefined) => Promise<MemberId> = (to) => Promise.resolve(to ?? (2 as MemberId));
  /** The number of key versions that the state machine has read from storage. */
  reads = 0;
  private readonly quota = new Quota(
    this.memberId,
    { log: silentLog, wall: Date.now },
    undefined,
    { set: (kind, alarms) => this.raise(kind, alarms) },
    (member) => `n${member}`,
  );
  /** Exceptions that error boundaries have caught and logged. */
  readonly caught: Record<string, unknown>[] = [];
  readonly faults = createFaults(
    {
      identity: this,
      log: { ...silentLog, error: (fields) => void this.caught.push(fields) },
      scheduler: { now: () => performance.now(), wall: Date.now },
      onFatal: (error) => {
        throw error;
      },
    },
    { set: (kind, alarms) => this.raise(kind, alarms) },
  );
  private hasQuorum = true;
  private scheduled = false;
  private sequence = 0;
  private clock = clusterTime(1_000);
  private readonly callers = new Set<PendingRequest>();
  private readonly forRevision = new Map<PendingRequest, Revision>();
  private readonly versions = new Map<string, KeyVersion>();

  /**
   * @param recentBytes size of the watch hub's buffer of recent changes; a small value forces watchers to read history
   * @param level the initial feature level. A lower one is for planting old records with `apply`, before a raise.
   */
  constructor({ recentBytes = 1 << 20, level = KNOWN_LEVEL } = {}) {
    this.machine = new StateMachine({
      reader: { read: (ref) => this.version(ref) },
      cacheBytes: 1 << 20,
      maxResultBytes: processMemory.budget('etcdResponseBytes'),
    });
    const { appliedIndex, revision, compactedRevision, clock } = this.machine;
    const empty = {
      appliedIndex,
      appliedTerm: term(0),
      revision,
      compactedRevision,
      compactionCursor: undefined,
      clock,
    };
    this.machine.finishLoad({ ...empty, level });
    const watches = this.faults.boundary('watches');
    this.hub = new Hub({
      history: new StoredHistory({
        scan: (after, upTo, maxBytes) => Promise.resolve(this.scan(after, upTo, maxBytes)),
        previous: (key, before) => this.machine.versionBefore(key, before),
        compacted: () => this.machine.compactedRevision,
      }),
      revision: this.machine.revision,
      compactedRevision: this.machine.compactedRevision,
      compactedIn: ({ key, end }) => this.machine.compactedIn(key, end),
      recentBytes,
      persistedRevision: () => this.machine.revision,
      log: silentLog,
      // With a real clock, a busy host would use up the time slice, and tests would see changes a turn late.
      now: () => 0,
      onSinkError: (error) => watches.report('a watch', error),
    });
  }

  /** Simulates a cluster that has had no leader for a long time. */
  loseLeader(): void {
    this.leader = undefined;
    this.leaderContactAgeMs = 60_000;
  }

  /** The number of pending requests. */
  get waiting(): number {
    return this.callers.size;
  }

  /** Without a quorum, writes and linearizable reads block until their deadline or until the quorum returns. */
  set quorum(quorum: boolean) {
    this.hasQuorum = quorum;
    this.schedule();
  }

  raise(kind: AlarmKind, alarms: readonly Alarm[]): void {
    this.alarms = [...this.alarms.filter((alarm) => alarm.kind !== kind), ...alarms];
  }

  /** Sets this member's memory quota. */
  set quotaBytes(bytes: number) {
    this.quota.onConnected(this.memberId, bytes);
    this.quota.update(this.members, { bottleneck: () => this.memberId }, this.machine);
  }

  get space(): MemoryQuotaUsage {
    return this.quota.space;
  }

  get isFull(): boolean {
    return this.quota.isFull;
  }

  submit(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue?: CommandQueue,
    principal?: Principal,
    fingerprint = 0,
  ): RequestHandle {
    const tooNew = levelRejection(command, this.level ?? this.machine.level);
    if (tooNew) {
      done(tooNew, undefined);
      return { cancel() {} };
    }
    this.queues.push(queue);
    const take = (): RequestHandle =>
      this.take({ command, requestId, principal, fingerprint: fingerprint || undefined }, deadlineMs, done);
    const rejection =
      command.kind === 'bulk'
        ? undefined
        : this.quota.rejectionOf(this.machine.growthOf(command), 0, principal === MEMBER);
    return rejection ? rejectUnlessRetry(this, rejection, requestId, deadlineMs, done, take, principal) : take();
  }

  private take(request: CommandRequest, deadlineMs: number, done: OutcomeCallback): RequestHandle {
    this.submitted.push(request.command);
    const caller = new PendingRequest(
      this.callers,
      deadlineMs,
      (error) => done(error, undefined),
      () => done(undefined, this.run(request)),
    );
    this.schedule();
    return caller;
  }

  /** There are no other members to notify. */
  announceCommit(): void {}

  submitPacked(command: Uint8Array, deadlineMs: number, done: OutcomeCallback): RequestHandle {
    const verdict = new QuotaGate(this.quota, () => this.machine).check(command, 0);
    return this.take(decodeCommand(verdict.kind === 'admit' ? verdict.bytes : command), deadlineMs, done);
  }

  readBarrier(deadlineMs: number, done: (error: QuorateError | undefined) => void): RequestHandle {
    const caller = new PendingRequest(this.callers, deadlineMs, done, () => done(undefined));
    this.schedule();
    return caller;
  }

  readBarrierAtAnyLevel(deadlineMs: number, done: (error: QuorateError | undefined) => void): RequestHandle {
    return this.readBarrier(deadlineMs, done);
  }

  get lacksData(): boolean {
    return this.isBehind && !this.isBelowMinLevel;
  }

  waitForRevision(
    wanted: Revision,
    deadlineMs: number,
    done: (error: QuorateError | undefined) => void,
  ): RequestHandle {
    const caller = new PendingRequest(this.callers, deadlineMs, done, () => done(undefined));
    this.forRevision.set(caller, wanted);
    this.schedule();
    return caller;
  }

  /** Applies a command synchronously. */
  apply(command: Command): Outcome {
    return this.run({ command, requestId: '', principal: MEMBER });
  }

  /** Raises the cluster's feature level at once. */
  upgrade(): void {
    this.level = KNOWN_LEVEL;
    this.applyRuns([]);
  }

  /** Starts a new era, as the first leader does after a restore or accepted data loss. */
  fork(): void {
    this.applyRuns([], { id: this.machine.appliedIndex + 1, atMs: Date.now(), followsLoss: true });
  }

  /** Advances the cluster clock, which can expire leases. */
  advance(ms: number): void {
    this.clock = clusterTime(this.clock + ms);
    this.applyRuns([]);
  }

  /** Waits for local subscribers only, since there are no other members. */
  awaitSubscribers(...[query, deadlineMs, done]: Parameters<Replica['awaitSubscribers']>): RequestHandle {
    const { memberId, subscribers } = this;
    const alone = { memberId, members: [{ id: memberId }], subscribers };
    const transport = { isConnected: () => false, send: () => {} };
    const drains = new Drains(alone, transport, () => performance.now(), false);
    const poll = setInterval(() => drains.tick(), 5);
    const waiting = drains.add(query, deadlineMs, (error, known) => {
      clearInterval(poll);
      done(error, known);
    });
    return {
      cancel: () => {
        clearInterval(poll);
        waiting.cancel();
      },
    };
  }

  load(): ReplicaLoad {
    const shedCalls = { wait: 0, connection: 0, member: 0, displaced: 0, reads: 0 };
    const writes = { writesWaiting: 0, writesWaitingBytes: 0, writesInFlight: 0, writesApplied: this.submitted.length };
    return {
      ...writes,
      writesExpired: 0,
      leadersSeen: 1,
      readsWaiting: 0,
      shedCalls,
      stages: this.stages,
      cpuWaitedMs: 0,
    };
  }

  status(): ReplicaStatus {
    const applied = this.machine.appliedIndex;
    return {
      role: this.leader === this.memberId ? 'leader' : 'follower',
      term: term(3),
      leader: this.leader,
      lastIndex: applied,
      commitIndex: applied,
      appliedIndex: applied,
      firstIndex: index(1),
      leaderContactAgeMs: this.leaderContactAgeMs,
      clusterClock: this.machine.clock,
      recovering: this.recovering,
      level: this.machine.level,
    };
  }

  followers(): readonly FollowerStatus[] {
    const others = this.leader === this.memberId ? this.members.filter(({ id }) => id !== this.memberId) : [];
    return others.map(({ id }) => ({ id, isSynced: true, pendingReads: 0 }));
  }

  transferLeadership(to: MemberId | undefined): Promise<MemberId> {
    return this.onTransfer(to);
  }

  async changeMembership(change: MemberChangeRequest): Promise<MemberId> {
    this.changes.push(change);
    await this.onChange();
    if (change.kind !== 'add') return change.id;
    const { name, peerAddress } = change;
    const same = (member: MemberInfo) => (name === '' ? member.peerAddress === peerAddress : member.name === name);
    return this.members.find(same)?.id ?? (99 as MemberId);
  }

  raiseLevel(): Promise<number> {
    const { levelError, machine } = this;
    return levelError ? Promise.reject(levelError) : Promise.resolve(machine.level);
  }

  openSnapshot(): Promise<Snapshot> {
    this.openSnapshots++;
    const chunks = this.snapshotChunks;
    const appliedIndex: Index = this.machine.appliedIndex;
    const hash = createHash('sha256');
    for (const chunk of chunks) hash.update(chunk);
    return Promise.resolve({
      start: { index: appliedIndex, term: term(3), membership: { voters: [], outgoing: [], learners: [] } },
      async *chunks() {
        yield* chunks;
      },
      hash: (following = new Uint8Array(0)) => Promise.resolve(hash.copy().update(following).digest('hex')),
      close: () => {
        this.openSnapshots--;
        return Promise.resolve();
      },
    });
  }

  diskBytes(): Promise<number> {
    return Promise.resolve(4_096);
  }

  private schedule(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    setImmediate(() => {
      this.scheduled = false;
      this.settle();
    });
  }

  private settle(): void {
    for (const caller of [...this.callers]) {
      const wanted = this.forRevision.get(caller);
      if (wanted === undefined ? !this.hasQuorum : wanted > this.machine.revision) continue;
      this.forRevision.delete(caller);
      caller.respond();
    }
  }

  private run(request: CommandRequest): Outcome {
    const run = { member: this.memberId, incarnation, firstSequence: ++this.sequence, requests: [request] };
    const outcome = this.applyRuns([run])[0]?.outcome;
    if (!outcome) throw new Error('the state machine returned no outcome for a local command');
    return outcome;
  }

  private applyRuns(
    runs: readonly CommandRun[],
    era?: EraStart,
  ): readonly { readonly sequence: number; readonly outcome: Outcome }[] {
    const at = index(this.machine.appliedIndex + 1);
    const authRevision = this.machine.auth.revision;
    const applied = this.machine.apply(
      {
        index: at,
        term: term(3),
        clock: this.clock,
        wallMs: 1_700_000_000_000 + this.clock,
        runs,
        level: this.level,
        ...(era && { era }),
      },
      () => true,
    );
    for (const write of applied.writes) this.write(write);
    this.quota.onApplied(this.machine);
    this.machine.persisted(at);
    if (this.machine.auth.revision !== authRevision) for (const listener of this.permissionListeners) listener();
    this.hub.publish(applied.changes, this.machine.revision);
    for (const listener of this.znodeListeners) listener.onEvents(applied.znodeEvents);
    this.hub.compacted(this.machine.compactedRevision);
    this.schedule();
    return applied.outcomes;
  }

  private write(write: Write): void {
    if (write.kind === 'version')
      this.versions.set(nameOf({ revision: write.version.modRevision, sub: write.version.sub }), write.version);
    else if (write.kind === 'dropVersion') this.versions.delete(nameOf(write.ref));
  }

  private version(ref: VersionRef): KeyVersion {
    this.reads++;
    const found = this.versions.get(nameOf(ref));
    if (!found) throw new Error(`there is no version ${nameOf(ref)}`);
    return found;
  }

  private scan(after: Revision, upTo: Revision, maxBytes: number): KeyVersion[] {
    const found: KeyVersion[] = [];
    let bytes = 0;
    let last = revision(0);
    for (const version of this.versions.values()) {
      if (version.modRevision <= after || version.modRevision > upTo) continue;
      if (bytes > maxBytes && version.modRevision !== last) break;
      bytes += version.key.length + version.value.length;
      last = version.modRevision;
      found.push(version);
    }
    return found;
  }
}

function nameOf({ revision: at, sub }: VersionRef): string {
  return `${at}/${sub}`;
}
