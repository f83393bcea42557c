/**
 * Takes this member out of service while it lacks disk space, memory, a correct clock or a working disk and the quorum
 * can do without it, and raises the `aside` alarm for every member in that state. The serving states are:
 * - serving;
 * - leaving: clients are sent away, while leadership is transferred and requests in flight complete;
 * - paused: Raft gets no ticks or messages. To Raft this is a member that is down, so safety does not depend on any
 *   decision made here;
 * - catchingUp: Raft runs, but clients are not served yet. A member with a stalled disk waits here instead of pausing,
 *   so that it still helps the leader confirm reads if another voter fails.
 * A voter goes back to serving from any state as soon as the quorum needs it. Its limits then apply to all writes.
 */

import { ExponentialDelay } from '../../base/async/backoff.js';
import type { MemberId } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { RaftStatus } from '../../core/raft/types.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { Alarm, Alarms } from './alarms.js';
import type { DiskStall } from './disk-stall.js';
import type { DiskStatus } from './disk-thresholds.js';
import type { Quota } from './quota.js';
import type {
  DataSize,
  MemberFitness,
  ResourceShortage,
  ServingState,
  StatusReport,
  StatusReports,
} from './status-reports.js';

/** A member that cannot reach a leader still counts as active for this many election timeouts. */
const leaderlessElections = 3;
/** A full member replays the log to free space once the cluster stores this much less than it does. */
const shrink = { share: 0.1, minBytes: 2 ** 20 };
/** The share of the disk reserve that catching up may use. */
const catchUpReserveShare = 0.5;
/** The backoff after catching up ran out of space, because each attempt may cost the leader a snapshot. */
const retry = { minMs: 1_000, maxMs: 60_000 };
const unmeasured: DiskStatus = { state: 'ok', freeBytes: 0, reserveBytes: 0 };

interface Parts {
  readonly reports: StatusReports;
  readonly quota: Pick<Quota, 'isOutgrownBy'>;
  readonly stall: Pick<DiskStall, 'isStalled' | 'havePeersReported'>;
  readonly alarms: Pick<Alarms, 'list' | 'set'>;
  readonly members: { readonly list: readonly { readonly id: MemberId; readonly name: string }[] };
  disk(): DiskStatus | undefined;
  hasWrongClock(): boolean;
  isLagging(): boolean;
  /** True if this member can send to the given one, which may be itself. */
  reaches(member: MemberId): boolean;
  machine(): StateMachine;
  takesWork(): boolean;
}

export class StepAside implements MemberFitness {
  servingState: ServingState = 'serving';
  shortage: ResourceShortage;
  isActive = true;
  takesWork = false;
  isStalled = false;
  private readonly electionMs: number;
  private leaderSeenAt: number | undefined;
  private enteredAt = 0;
  private retryMs = 0;
  private readonly retryDelay = new ExponentialDelay(retry.minMs, retry.maxMs);

  constructor(
    private readonly options: Pick<ReplicaOptions, 'electionTicks' | 'tickMs' | 'maxBytes' | 'scheduler' | 'log'>,
    private readonly parts: Parts,
  ) {
    this.electionMs = electionMsOf(options);
  }

  get report(): StatusReport {
    const { servingState, shortage, isActive, takesWork, isStalled } = this;
    const disk = this.parts.disk() ?? unmeasured;
    return { servingState, shortage, isActive, takesWork, isStalled, disk, data: sizeOf(this.parts.machine()) };
  }

  /** @param isIdle true if no write of this member is waiting for its outcome */
  tick(status: RaftStatus, isIdle: boolean, now: number): void {
    const { reports, stall } = this.parts;
    const { servingState, shortage, isActive, takesWork, isStalled } = this;
    const reachesLeader = status.leader !== undefined && this.parts.reaches(status.leader);
    if (reachesLeader || this.leaderSeenAt === undefined) this.leaderSeenAt = now;
    const lacking = this.currentShortage();
    this.enter(this.nextServingState(lacking, status, isIdle, now), now);
    if (lacking || this.servingState === 'serving') this.shortage = lacking;
    const followsLeader = now - this.leaderSeenAt < leaderlessElections * this.electionMs && !this.parts.isLagging();
    this.isStalled = stall.isStalled;
    this.isActive = this.servingState === 'serving' && !status.recovering && !this.isStalled && followsLeader;
    this.takesWork = this.parts.takesWork();
    const hasChanged =
      servingState !== this.servingState ||
      shortage !== this.shortage ||
      isActive !== this.isActive ||
      takesWork !== this.takesWork ||
      isStalled !== this.isStalled;
    if (hasChanged) reports.send();
    this.updateAlarms();
  }

  private nextServingState(
    shortage: ResourceShortage,
    { role, leader }: RaftStatus,
    isIdle: boolean,
    now: number,
  ): ServingState {
    const { reports } = this.parts;
    if (this.servingState === 'serving')
      return shortage && reports.canDoWithoutSelf((peer) => !peer.shortage) ? 'leaving' : 'serving';
    if (!reports.canDoWithoutSelf() && this.canHoldData) return 'serving';
    if (shortage === 'stall') return 'catchingUp';
    const elapsedMs = now - this.enteredAt;
    if (this.servingState === 'leaving')
      return (isIdle && role !== 'leader') || elapsedMs >= this.electionMs ? 'paused' : 'leaving';
    const mayReplicate = shortage === undefined || (shortage === 'disk' && this.hasRoomToCatchUp);
    if (this.servingState === 'paused')
      return mayReplicate && elapsedMs >= this.retryMs && (!shortage || this.hasClusterShrunk)
        ? 'catchingUp'
        : 'paused';
    if (!mayReplicate) return 'paused';
    const machine = this.parts.machine();
    if (leader === undefined || machine.appliedIndex < (reports.newestData?.appliedIndex ?? 0)) return 'catchingUp';
    if (!shortage) return 'serving';
    // The space comes back only after the compaction has finished (disk-cleanup.ts).
    return machine.compacting ? 'catchingUp' : 'paused';
  }

  private enter(servingState: ServingState, now: number): void {
    if (servingState === this.servingState) return;
    if (servingState === 'serving') {
      this.retryMs = 0;
      this.retryDelay.reset();
      this.leaderSeenAt = now;
      this.options.log.info({}, 'this member is back in service');
    } else if (this.servingState === 'catchingUp') this.retryMs = this.retryDelay.next();
    this.servingState = servingState;
    this.enteredAt = now;
  }

  private currentShortage(): ResourceShortage {
    if (this.parts.disk()?.state === 'full') return 'disk';
    if (this.parts.quota.isOutgrownBy(this.clusterMemory, this.shortage === 'memory')) return 'memory';
    if (this.parts.hasWrongClock()) return 'clock';
    return this.parts.stall.havePeersReported ? 'stall' : undefined;
  }

  /** The memory that this member needs once it has caught up. */
  private get clusterMemory(): Memory {
    const machine = this.parts.machine();
    const newest = this.parts.reports.newestData;
    return newest && newest.appliedIndex > machine.appliedIndex ? newest : memoryOf(machine);
  }

  /** Otherwise, catching up would only make this process run out of memory. */
  private get canHoldData(): boolean {
    return this.clusterMemory.memoryBytes <= (this.options.maxBytes ?? Number.POSITIVE_INFINITY);
  }

  private get hasRoomToCatchUp(): boolean {
    const { freeBytes, reserveBytes } = this.parts.disk() ?? unmeasured;
    return freeBytes >= (1 - catchUpReserveShare) * reserveBytes;
  }

  /** If the cluster's own data filled the disk, only applying later deletes and compactions can free it. */
  private get hasClusterShrunk(): boolean {
    const own = this.parts.machine().usage.totalBytes;
    const freed = own - (this.parts.reports.newestData?.storedBytes ?? own);
    return freed >= Math.max(shrink.minBytes, shrink.share * own);
  }

  private updateAlarms(): void {
    const { reports, members, alarms } = this.parts;
    const before = alarms.list.filter(({ kind }) => kind === 'aside');
    const raised = members.list.flatMap(({ id, name }): Alarm | [] => {
      const fitness = reports.fitnessOf(id);
      if (!fitness || fitness.servingState === 'serving') return [];
      const message = asideMessage(name, fitness.shortage);
      const since = before.find(({ member }) => member === id)?.since ?? this.options.scheduler.wall();
      return { kind: 'aside', member: id, since, message };
    });
    if (raised.length + before.length > 0) alarms.set('aside', raised);
  }
}

type Memory = Pick<DataSize, 'memoryBytes' | 'historyBytes'>;

function memoryOf({ memoryBytes, surchargeBytes, historyBytes }: StateMachine): Memory {
  return { memoryBytes: wholeBytes(memoryBytes + surchargeBytes), historyBytes: wholeBytes(historyBytes) };
}

function sizeOf(machine: StateMachine): DataSize {
  return { appliedIndex: machine.appliedIndex, ...memoryOf(machine), storedBytes: machine.usage.totalBytes };
}

/** Estimates can be fractional, and briefly negative. */
function wholeBytes(estimate: number): number {
  return Math.max(0, Math.round(estimate));
}

function asideMessage(name: string, shortage: ResourceShortage): string {
  const [cause, fix] = {
    disk: ['its disk is almost full', 'free up space or enlarge the disk'],
    memory: [
      'the data exceeds its memory quota',
      `give ${name} more memory or a higher quota, or delete unneeded data`,
    ],
    clock: ['its clock is wrong', 'synchronize the clock (timedatectl set-ntp true)'],
    stall: ['its disk is stalled', 'get the disk working again'],
  }[shortage ?? 'disk'];
  return `${name} has stepped aside because ${cause}, so it serves no clients and does not count toward the quorum: ${fix}, and it returns by itself`;
}
