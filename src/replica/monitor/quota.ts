/**
 * Whether the data may grow. Each member can hold so much (its quota), and all hold the same, so the smallest quota counts, that of learners too. Growth is
 * refused by the member that is asked, before it enters the log (quota-gate.ts): what is in the log is applied by all.
 *
 * The cluster is full when the flat charges alone reach the quota. Surcharges count toward the usage too, but only keep out more large records. So neither an
 * upgrade from a version without surcharges nor a client that floods the registry with large records stops ordinary writes.
 */
import { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { Growth } from '../../core/machine/growth.js';
import type { Machine } from '../../core/machine/machine.js';
import type { Alarm, Alarms } from './alarms.js';

// Shares of the quota.
/** From here on there is a warning, */
const warnShare = 0.8;
/** which may come again once there was less than this. */
const calmShare = 0.75;
/** The alarm ends below this. */
const alarmOverShare = 0.98;
/** History may take so much more than the quota. */
const historyShare = 0.25;
/** Less history than this is not worth an early compaction. */
const worthShare = 0.05;
/** Large records that were over the quota when the state was loaded may grow by this much, so that deployments keep working after an upgrade. */
const graceShare = 0.25;
/** A member may always have this much in flight. */
const minWindowShare = 0.005;

/** A command up to this size may cross the quota, which raises the alarm. A larger one must fit. */
const smallBytes = 8 * 1024;
/** An existing large record may grow by this much without fitting, for example by the output of a health check. */
const smallSurcharge = 16 * 1024;

/** How full it is: for operators. */
export interface Space {
  /** What the data take of the memory of each member, as the machine reckons it; their history only as far as it takes more than a quarter of the quota. */
  readonly usedBytes: number;
  /** The smallest quota of all members, as far as this one has heard, and whose it is. Undefined: nobody has one. */
  readonly quotaBytes: number | undefined;
  readonly member: MemberId | undefined;
}

interface QuotaOptions {
  readonly log: Log;
  readonly wall: () => number;
  /** The data that this member's heap can hold at most. */
  readonly maxBytes?: number | undefined;
}

export class Quota {
  /** New records are rejected. */
  isFull = false;
  /** This member's part of the free memory; negative if there is none. */
  freeShare = Number.POSITIVE_INFINITY;
  private readonly quotas = new Map<MemberId, number>();
  private quota = Number.POSITIVE_INFINITY;
  private holder: MemberId | undefined;
  private memberCount = 1;
  /** Flat charges. */
  private used = 0;
  /** The same with all history. */
  private total = 0;
  private surcharge = 0;
  private machine: Machine | undefined;
  /** The usage when that machine was loaded. */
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

  get space(): Space {
    const { usage, holder: member } = this;
    return { usedBytes: Math.round(usage), member, quotaBytes: member === undefined ? undefined : this.quota };
  }

  /** The growth that this member may have in flight. */
  get window(): number {
    return Math.max(this.freeShare, minWindowShare * this.quota);
  }

  private get usage(): number {
    return this.used + this.surcharge;
  }

  /** Of this member. */
  get own(): number | undefined {
    return this.quotas.get(this.self);
  }

  /** Version 0.1.0 tells none. What a member has told counts while it is away, too: it will come back. */
  onConnected(member: MemberId, quota: number | undefined): void {
    if (quota === undefined) this.quotas.delete(member);
    else this.quotas.set(member, quota);
  }

  /** To be called now and then, and when something was applied. */
  update(members: readonly { readonly id: MemberId }[], machine: Machine): void {
    let quota = Number.POSITIVE_INFINITY;
    let holder: MemberId | undefined;
    for (const { id } of members) {
      const told = this.quotas.get(id);
      if (told === undefined || told >= quota) continue;
      quota = told;
      holder = id;
    }
    this.quota = quota;
    this.holder = holder;
    this.memberCount = Math.max(1, members.length);
    this.onApplied(machine);
  }

  onApplied(machine: Machine): void {
    const total = machine.memoryBytes;
    // The estimate can be negative just after nearly everything was deleted and compacted.
    const used = Math.max(0, total - machine.historyBytes, total - historyShare * this.quota);
    this.total = total;
    this.used = used;
    this.surcharge = machine.surchargeBytes;
    this.isFull = used >= this.quota;
    const { usage, quota } = this;
    // Halved, because the other members' view of the usage lags.
    this.freeShare = (quota - usage) / (2 * this.memberCount);
    if (machine !== this.machine) this.inherited = usage;
    else if (this.inherited > quota && usage < calmShare * quota) this.inherited = 0;
    this.machine = machine;
    if (this.alarmed || this.warned || usage >= warnShare * quota) this.tell();
  }

  /**
   * Returns undefined if there is room for the growth.
   * @param before what earlier operations of the same command add
   * @param isOwn the member itself writes, for example the result of a health check
   */
  rejectionOf(growth: Growth, before = 0, isOwn = false): QuorateError | undefined {
    const { kind, bytes, surcharge } = growth;
    const { quota } = this;
    const used = this.used + before;
    const hasRoomForVersions = this.total + before < (1 + historyShare) * quota;
    if (used >= quota && (kind === 'new' || (kind === 'change' && !hasRoomForVersions)))
      return this.noSpace(this.sentence);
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
      `${needed}, but only ${left}: delete what is not needed, or give ${name} more memory or a higher quota`,
    );
  }

  private noSpace(message: string): QuorateError {
    return new QuorateError('NO_SPACE', message, { quotaBytes: String(this.quota) });
  }

  /** Old revisions are to be compacted early, because the data need their room. Answers true now and then, not all the time. */
  needsCompaction(machine: Machine, now: number): boolean {
    const { total, quota } = this;
    if (total < quota || now < this.nextCompaction || machine.compacting) return false;
    if (machine.revision <= machine.compactedRevision || machine.historyBytes < worthShare * quota) return false;
    this.nextCompaction = now + limits.pressedCompactionMs;
    return true;
  }

  private tell(): void {
    const { used, usage, quota, holder } = this;
    if (!this.warned && usage >= warnShare * quota) {
      this.warned = true;
      const facts = { smallest: this.name, usedBytes: Math.round(usage), quotaBytes: quota };
      if (!this.isFull) this.options.log.warn(facts, 'the data take 80 % of the memory that there is for them');
    } else if (usage < calmShare * quota) this.warned = false;
    if (this.isFull && this.alarmed?.member !== holder && holder !== undefined) {
      this.alarmed = { kind: 'nospace', member: holder, since: this.options.wall(), message: this.sentence };
      this.alarms.set('nospace', [this.alarmed]);
    } else if (this.alarmed && used < alarmOverShare * quota) {
      this.alarmed = undefined;
      this.alarms.set('nospace', []);
    }
  }

  private get name(): string {
    return this.holder === undefined ? '' : this.nameOf(this.holder);
  }

  private get size(): string {
    return `${Math.round(this.quota / 2 ** 20)} MiB`;
  }

  private get sentence(): string {
    return `the memory quota of ${this.name} (${this.size}) is full, so new data is rejected: delete what is not needed, run "quorate config purge" for deleted documents, or give ${this.name} more memory or a higher quota`;
  }
}
