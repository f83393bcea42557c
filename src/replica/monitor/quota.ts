/**
 * Enforces the memory quota. All members store the same data, so the smallest quota that the quorum needs applies,
 * and members with less step aside (step-aside.ts). The member that receives a write checks it before it enters the log
 * (quota-gate.ts), because every member must apply whatever is in the log.
 * Each record is charged a flat cost, and large records also pay a surcharge (core/machine/surcharge.ts). The cluster
 * is full when the flat costs alone reach the quota. Surcharges count toward the usage too, but only block further
 * large records. So ordinary writes keep working after an upgrade from a version without surcharges, and when a client
 * floods the registry with large records.
 */

import { mebibytes } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { Growth } from '../../core/machine/growth.js';
import { largestConsumerText } from '../../core/machine/quotas/consumers.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Alarm, Alarms } from './alarms.js';
import type { DataSize, StatusReports } from './status-reports.js';

// The following constants are fractions of the quota.
/** Usage at which a warning is logged. */
const warnShare = 0.8;
/** Quota usage below which the warning resets, so that it can be logged again. */
const rearmShare = 0.75;
/** Usage below which the alarm clears. */
const alarmClearShare = 0.98;
/** Old key versions may exceed the memory quota by this fraction of it. */
const historyShare = 0.25;
/** Minimum amount of history that justifies an early compaction. */
const minCompactionShare = 0.05;
/**
 * If large records already exceeded the quota when the state was loaded, they may grow by this fraction of it, so that
 * deployments keep working after an upgrade.
 */
const graceShare = 0.25;
/** However little quota is free, a member's in-flight commands may reserve this fraction of the quota. */
const minWindowShare = 0.005;
/** A member holds this much before it steps aside, so that nearly equal quotas do not cost a full cluster a member. */
const toleranceFactor = 1.1;

/**
 * A command that adds at most this many bytes may cross the quota, which raises the alarm. A larger command must fit.
 */
const smallBytes = 8 * 1024;
/** An existing large record may grow by this much even if it does not fit, for example from health check output. */
const smallSurcharge = 16 * 1024;

/** Quota usage, as reported to operators. */
export interface MemoryQuotaUsage {
  /**
   * The estimated memory usage of the data on each member. History counts only where it exceeds a quarter of the quota.
   */
  readonly usedBytes: number;
  /** The quota that applies to the cluster, and the member that has it. Undefined if there is no limit. */
  readonly quotaBytes: number | undefined;
  readonly member: MemberId | undefined;
}

interface QuotaOptions {
  readonly log: Log;
  readonly wall: () => number;
  /** The maximum data size that this member's heap can hold. */
  readonly maxBytes?: number | undefined;
}

export class Quota {
  /** True while new records are rejected. */
  isFull = false;
  /** This member's share of the free quota. Negative if the quota is exceeded. */
  freeShare = Number.POSITIVE_INFINITY;
  private readonly quotas = new Map<MemberId, number>();
  private quota = Number.POSITIVE_INFINITY;
  private holder: MemberId | undefined;
  private memberCount = 1;
  /** The memory usage, without the surcharges for large records. */
  private used = 0;
  /** The memory usage including all old key versions, without the surcharges for large records. */
  private total = 0;
  private surcharge = 0;
  private machine: StateMachine | undefined;
  /** The usage at the time the current state machine was loaded. */
  private inherited = 0;
  private warned = false;
  private nextCompaction = 0;
  private alarmed: Alarm | undefined;

  constructor(
    private readonly self: MemberId,
    private readonly options: QuotaOptions,
    own: number | undefined,
    private readonly alarms: Pick<Alarms, 'set'>,
    private readonly nameOf: (member: MemberId) => string,
  ) {
    if (own !== undefined) this.quotas.set(self, own);
  }

  get space(): MemoryQuotaUsage {
    const { usage, holder: member } = this;
    return { usedBytes: Math.round(usage), member, quotaBytes: member === undefined ? undefined : this.quota };
  }

  /** How much memory this member's in-flight commands may reserve in total. */
  get window(): number {
    return Math.max(this.freeShare, minWindowShare * this.quota);
  }

  private get usage(): number {
    return this.used + this.surcharge;
  }

  /** This member's own quota. */
  get own(): number | undefined {
    return this.quotas.get(this.self);
  }

  /** Records a peer's quota, if it has one. */
  onConnected(member: MemberId, quota: number | undefined): void {
    if (quota === undefined) this.quotas.delete(member);
    else this.quotas.set(member, quota);
  }

  /**
   * Returns true if the data is too large for this member, while the cluster's quota allows for it.
   * @param wasOutgrown the previous result, for hysteresis
   */
  isOutgrownBy(
    { memoryBytes, historyBytes }: Pick<DataSize, 'memoryBytes' | 'historyBytes'>,
    wasOutgrown: boolean,
  ): boolean {
    const { own } = this;
    if (own === undefined || this.quota <= toleranceFactor * own) return false;
    return usageOf(memoryBytes, historyBytes, own) >= (wasOutgrown ? 1 : toleranceFactor) * own;
  }

  /** Call periodically, and when a peer connects. */
  update(members: readonly unknown[], cluster: Pick<StatusReports, 'bottleneck'>, machine: StateMachine): void {
    const quotaOf = (id: MemberId): number => this.quotas.get(id) ?? Number.POSITIVE_INFINITY;
    const bottleneck = cluster.bottleneck(quotaOf);
    this.holder = bottleneck !== undefined && this.quotas.has(bottleneck) ? bottleneck : undefined;
    this.quota = this.holder === undefined ? Number.POSITIVE_INFINITY : quotaOf(this.holder);
    this.memberCount = Math.max(1, members.length);
    this.onApplied(machine);
  }

  onApplied(machine: StateMachine): void {
    const total = machine.memoryBytes;
    const used = usageOf(total, machine.historyBytes, this.quota);
    this.total = total;
    this.used = used;
    this.surcharge = machine.surchargeBytes;
    this.isFull = used >= this.quota;
    const { usage, quota } = this;
    // Split the free quota among the members, and halve it, because each member's view of the usage lags.
    this.freeShare = (quota - usage) / (2 * this.memberCount);
    if (machine !== this.machine) this.inherited = usage;
    else if (this.inherited > quota && usage < rearmShare * quota) this.inherited = 0;
    this.machine = machine;
    if (this.alarmed || this.warned || usage >= warnShare * quota) this.report();
  }

  /**
   * Returns the error to reject a write with, or undefined if the memory that it adds fits the quota.
   * @param before bytes that earlier operations of the same command add
   * @param isOwn true for writes that the member generates itself, such as health check results
   */
  rejectionOf(growth: Growth, before = 0, isOwn = false): QuorateError | undefined {
    const { kind, bytes, surcharge } = growth;
    const { quota } = this;
    const used = this.used + before;
    const hasRoomForVersions = this.total + before < (1 + historyShare) * quota;
    if (used >= quota && (kind === 'new' || (kind === 'change' && !hasRoomForVersions)))
      return this.noSpace(this.fullMessage);
    if (bytes > smallBytes && !growth.isVersions && used + bytes >= quota) return this.tooLarge(bytes, quota - used);
    if (surcharge <= 0) return undefined;
    const free = this.limitForLargeRecords - this.usage - before;
    if (bytes + surcharge <= free) return undefined;
    const isSmallChange = kind === 'change' && surcharge <= smallSurcharge;
    if (isSmallChange && (isOwn || surcharge <= free + historyShare * quota)) return undefined;
    return this.tooLarge(bytes + surcharge, free);
  }

  private get limitForLargeRecords(): number {
    const { quota, inherited } = this;
    if (inherited <= quota) return quota;
    const { maxBytes = Number.POSITIVE_INFINITY } = this.options;
    return Math.max(quota, Math.min(inherited + graceShare * quota, maxBytes));
  }

  private tooLarge(bytes: number, free: number): QuorateError {
    const { name } = this;
    const needed = `this request needs ${Math.ceil(bytes / 1024)} KiB of memory`;
    const left = `${Math.floor(Math.max(0, free) / 1024)} KiB of the quota of ${name} (${this.size}) is free`;
    return this.noSpace(
      `${needed}, but only ${left}: delete unneeded data, or give ${name} more memory or a higher quota`,
    );
  }

  private noSpace(message: string): QuorateError {
    return new QuorateError('NO_SPACE', message, { quotaBytes: String(this.quota) });
  }

  /** Returns true if old revisions should be compacted early to free memory. True results are rate-limited. */
  needsCompaction(machine: StateMachine, now: number): boolean {
    const { total, quota } = this;
    if (total < quota || now < this.nextCompaction || machine.compacting) return false;
    if (machine.revision <= machine.compactedRevision || machine.historyBytes < minCompactionShare * quota)
      return false;
    this.nextCompaction = now + limits.quotaCompactionMs;
    return true;
  }

  private report(): void {
    const { used, usage, quota, holder } = this;
    if (!this.warned && usage >= warnShare * quota) {
      this.warned = true;
      const fields = { smallest: this.name, usedBytes: Math.round(usage), quotaBytes: quota };
      if (!this.isFull)
        this.options.log.warn(fields, `data size has reached 80% of the memory quota${this.consumerText}`);
    } else if (usage < rearmShare * quota) this.warned = false;
    if (this.isFull && this.alarmed?.member !== holder && holder !== undefined) {
      const message = this.fullMessage + this.consumerText;
      this.alarmed = { kind: 'nospace', member: holder, since: this.options.wall(), message };
      this.alarms.set('nospace', [this.alarmed]);
    } else if (this.alarmed && used < alarmClearShare * quota) {
      this.alarmed = undefined;
      this.alarms.set('nospace', []);
    }
  }

  private get consumerText(): string {
    return this.machine ? largestConsumerText(this.machine, 'memory') : '';
  }

  private get name(): string {
    return this.holder === undefined ? '' : this.nameOf(this.holder);
  }

  private get size(): string {
    return mebibytes(this.quota);
  }

  private get fullMessage(): string {
    return `the memory quota of ${this.name} (${this.size}) is full, so new data is rejected: delete unneeded data, run "quorate config purge" for deleted documents, or give ${this.name} more memory or a higher quota`;
  }
}

/** Returns the part of the memory that counts toward a quota. */
function usageOf(totalBytes: number, historyBytes: number, quota: number): number {
  // The estimate can be negative just after nearly everything was deleted and compacted.
  return Math.max(0, totalBytes - historyBytes, totalBytes - historyShare * quota);
}
