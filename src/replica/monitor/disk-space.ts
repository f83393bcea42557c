/**
 * Watches the free disk space of all members, and raises the `disk` and `diskfull` alarms.
 *
 * Each member sends its measurements to the others (status-reports.ts), and the member that receives a write checks it
 * against the fullest disk that the quorum needs (writes/disk-gate.ts).
 */
import { mebibytes } from '../../base/bytes.js';
import type { MemberId } from '../../base/ids.js';
import type { DiskUsage } from '../../storage/disk.js';
import type { Alarm, Alarms } from './alarms.js';
import { type DiskSettings, type DiskStatus, stateOf, thresholdsOf } from './disk-thresholds.js';
import { diskUseText } from './disk-use.js';
import type { StatusReports } from './status-reports.js';

/**
 * The disk space that one byte of a command can take for a while: in the Raft log and in the state, each first in the
 * write-ahead log and then in a table.
 */
export const writeAmplification = 4;
/** The interval between measurements. They are more frequent if space is low, or if much has been written. */
const measureMs = { ok: 1_000, low: 250, full: 250 };
/** Measure again once writes may have used this fraction of the space above the reserve. */
const remeasureShare = 1 / 16;
/** An older report no longer limits writes: a member that is down or paused must not stop the cluster. */
const reportTtlMs = 3_000;
/** An alarm outlasts its cause by this long, so that it does not flap while compactions keep freeing space. */
const alarmHoldMs = 10_000;

interface Report extends DiskStatus {
  readonly at: number;
  /** The value of `writtenBytes` when the report arrived. */
  readonly writtenBytes: number;
}

interface DiskSpaceOptions {
  readonly onFatal: (error: unknown) => void;
  readonly store: { usage(): Promise<DiskUsage | undefined> };
  readonly scheduler: { now(): number; wall(): number };
  readonly disk?: DiskSettings | undefined;
}

export class DiskSpace {
  /** The total size of the log entries applied since startup. */
  writtenBytes = 0;
  /** The member whose disk limits writes. Undefined if that member has not reported. */
  private tightest: { readonly name: string; readonly report: Report } | undefined;
  private readonly reports = new Map<MemberId, Report>();
  /** When each member's disk was last reported as low or full, and as full. */
  private readonly lowAt = new Map<MemberId, number>();
  private readonly fullAt = new Map<MemberId, number>();
  private isMeasuring = false;
  private measuredAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly self: MemberId,
    private readonly options: DiskSpaceOptions,
    private readonly members: { readonly list: readonly { readonly id: MemberId; readonly name: string }[] },
    private readonly cluster: Pick<StatusReports, 'bottleneck' | 'send'>,
    private readonly alarms: Pick<Alarms, 'list' | 'set'>,
    /** Returns the sentence that ends an alarm's message if the database takes the most space. */
    private readonly consumerText: () => string = () => '',
  ) {}

  /** Undefined until the first measurement, and if the file system does not report its size. */
  get own(): DiskStatus | undefined {
    return this.reports.get(this.self);
  }

  /** The estimated space above the reserve on the disk that limits writes, counting the writes since it was measured. */
  get headroom(): number {
    return this.tightest ? this.headroomOf(this.tightest.report) : Number.POSITIVE_INFINITY;
  }

  get memberCount(): number {
    return Math.max(1, this.members.list.length);
  }

  /** Explains why writes are rejected. */
  get fullMessage(): string {
    const { tightest } = this;
    return tightest ? fullMessage(tightest.name, tightest.report) + diskUseText(tightest.report.use) : '';
  }

  tick(now: number): void {
    const { disk } = this.options;
    if (!disk) return;
    const own = this.reports.get(this.self);
    const mayBeUsed = own ? writeAmplification * (this.writtenBytes - own.writtenBytes) : 0;
    const hasWrittenMuch = own !== undefined && mayBeUsed > remeasureShare * Math.abs(own.freeBytes - own.reserveBytes);
    if (!hasWrittenMuch && now - this.measuredAt < measureMs[own?.state ?? 'ok']) return;
    this.evaluate(now);
    if (this.isMeasuring) return;
    this.measuredAt = now;
    this.measure(disk).catch(this.options.onFatal);
  }

  private async measure(settings: DiskSettings): Promise<void> {
    const { store } = this.options;
    this.isMeasuring = true;
    const usage = await store.usage();
    if (usage) {
      const { freeBytes } = usage;
      const thresholds = thresholdsOf(settings, usage.totalBytes);
      const state = stateOf(freeBytes, thresholds, this.own?.state ?? 'ok');
      const { writtenBytes } = this;
      const use = state !== 'ok' && settings.largestUse ? await settings.largestUse() : undefined;
      this.record(this.self, { state, freeBytes, reserveBytes: thresholds.reserveBytes, use }, writtenBytes);
      this.cluster.send();
    }
    this.isMeasuring = false;
  }

  record(member: MemberId, status: DiskStatus, writtenBytes = this.writtenBytes): void {
    const at = this.options.scheduler.now();
    this.reports.set(member, { ...status, at, writtenBytes });
    if (status.state !== 'ok') this.lowAt.set(member, at);
    if (status.state === 'full') this.fullAt.set(member, at);
    this.evaluate(at);
  }

  private headroomOf({ state, freeBytes, reserveBytes, writtenBytes }: Report): number {
    if (reserveBytes === 0) return Number.POSITIVE_INFINITY;
    return state === 'full' ? 0 : freeBytes - reserveBytes - writeAmplification * (this.writtenBytes - writtenBytes);
  }

  private evaluate(now: number): void {
    const current = (id: MemberId): Report | undefined => {
      const report = this.reports.get(id);
      return report && now - report.at <= reportTtlMs ? report : undefined;
    };
    const headroomOf = (id: MemberId): number => {
      const report = current(id);
      return report ? this.headroomOf(report) : Number.POSITIVE_INFINITY;
    };
    const bottleneck = this.cluster.bottleneck(headroomOf);
    const raised: Record<'disk' | 'diskfull', Alarm[]> = { disk: [], diskfull: [] };
    const isRecent = (at = Number.NEGATIVE_INFINITY): boolean => now - at <= alarmHoldMs;
    const isLimiting = bottleneck !== undefined && current(bottleneck)?.state === 'full';
    this.tightest = undefined;
    for (const { id, name } of this.members.list) {
      const report = current(id);
      if (!report) continue;
      if (id === bottleneck) this.tightest = { name, report };
      if (!isRecent(this.lowAt.get(id))) continue;
      const kind = isRecent(this.fullAt.get(id)) ? 'diskfull' : 'disk';
      const known = this.alarms.list.find((alarm) => alarm.kind === kind && alarm.member === id);
      const isContained = report.state === 'full' ? !isLimiting : (known?.isContained ?? false);
      const useText = diskUseText(report.use);
      if (known?.isContained === isContained && known.message.includes(useText)) raised[kind].push(known);
      else {
        const describe = kind === 'disk' ? lowMessage : isContained ? containedMessage : fullMessage;
        const message = describe(name, report) + useText + (report.use === 'database' ? this.consumerText() : '');
        const since = known?.since ?? this.options.scheduler.wall();
        raised[kind].push({ kind, member: id, since, message, isContained });
      }
    }
    this.alarms.set('diskfull', raised.diskfull);
    this.alarms.set('disk', raised.disk);
  }
}

function lowMessage(name: string, { reserveBytes }: DiskStatus): string {
  const limit = `Below ${mebibytes(reserveBytes)}, the member steps aside or, if the cluster needs it, writes that add data are rejected`;
  return `the disk of ${name} is low on space: free up space or enlarge the disk. ${reserveBytes > 0 ? limit : 'The member stops when it is full'}`;
}

function containedMessage(name: string, { reserveBytes }: DiskStatus): string {
  return `the disk of ${name} is almost full (disk.reserve keeps ${mebibytes(reserveBytes)} free), and the other members continue without it: free up space or enlarge the disk`;
}

function fullMessage(name: string, { reserveBytes }: DiskStatus): string {
  return `the disk of ${name} is almost full (disk.reserve keeps ${mebibytes(reserveBytes)} free), so writes that add data are rejected: delete unneeded data, free up space or enlarge the disk`;
}
