/**
 * Watches the free disk space of all members, and raises the `disk` and `diskfull` alarms.
 *
 * Every write ends up on every disk, so each member sends its measurements to the others, and the member that receives
 * a write checks it against the fullest disk (writes/disk-gate.ts). Older versions skip these messages, so they need no
 * feature level.
 */
import { mebibytes } from '../../base/bytes.js';
import type { MemberId } from '../../base/ids.js';
import type { DiskUsage } from '../../storage/disk.js';
import { DiskReport } from '../../wire/proto/gen/internal.js';
import type { DiskMessage, Transport } from '../transport/transport.js';
import type { Alarm, Alarms } from './alarms.js';
import { type DiskSettings, type DiskStatus, diskStates, stateOf, thresholdsOf } from './disk-thresholds.js';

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
  readonly transport: Pick<Transport, 'send'>;
  readonly scheduler: { now(): number; wall(): number };
  readonly disk?: DiskSettings | undefined;
}

export class DiskSpace {
  /** The total size of the log entries applied since startup. */
  writtenBytes = 0;
  /** The member with the least space above its reserve. Undefined if no member has reported. */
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
    private readonly alarms: Pick<Alarms, 'list' | 'set'>,
    /** Returns the sentence that ends an alarm's message. */
    private readonly consumerText: () => string = () => '',
  ) {}

  /** Undefined until the first measurement, and if the file system does not report its size. */
  get own(): DiskStatus | undefined {
    return this.reports.get(this.self);
  }

  /** The estimated space above the reserve on the fullest disk, counting the writes since it was measured. */
  get headroom(): number {
    return this.tightest ? this.headroomOf(this.tightest.report) : Number.POSITIVE_INFINITY;
  }

  get memberCount(): number {
    return Math.max(1, this.members.list.length);
  }

  /** Explains why writes are rejected. */
  get fullMessage(): string {
    return this.tightest ? fullMessage(this.tightest.name, this.tightest.report) : '';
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

  onMessage({ from, data }: DiskMessage): void {
    const { state, freeBytes, reserveBytes } = DiskReport.decode(data);
    this.record(from, { state: diskStates[state] ?? 'ok', freeBytes, reserveBytes });
  }

  private async measure(settings: DiskSettings): Promise<void> {
    const { store, transport } = this.options;
    this.isMeasuring = true;
    const usage = await store.usage();
    this.isMeasuring = false;
    if (!usage) return;
    const { freeBytes } = usage;
    const thresholds = thresholdsOf(settings, usage.totalBytes);
    const state = stateOf(freeBytes, thresholds, this.own?.state ?? 'ok');
    const status = { state, freeBytes, reserveBytes: thresholds.reserveBytes };
    this.record(this.self, status);
    const data = DiskReport.encode({ ...status, state: diskStates.indexOf(state) });
    for (const { id } of this.members.list)
      if (id !== this.self) transport.send({ kind: 'disk', from: this.self, to: id, token: 0, answer: false, data });
  }

  private record(member: MemberId, status: DiskStatus): void {
    const at = this.options.scheduler.now();
    this.reports.set(member, { ...status, at, writtenBytes: this.writtenBytes });
    if (status.state !== 'ok') this.lowAt.set(member, at);
    if (status.state === 'full') this.fullAt.set(member, at);
    this.evaluate(at);
  }

  private headroomOf({ state, freeBytes, reserveBytes, writtenBytes }: Report): number {
    if (reserveBytes === 0) return Number.POSITIVE_INFINITY;
    return state === 'full' ? 0 : freeBytes - reserveBytes - writeAmplification * (this.writtenBytes - writtenBytes);
  }

  private evaluate(now: number): void {
    const raised: Record<'disk' | 'diskfull', Alarm[]> = { disk: [], diskfull: [] };
    this.tightest = undefined;
    for (const { id, name } of this.members.list) {
      const report = this.reports.get(id);
      if (!report || now - report.at > reportTtlMs) continue;
      if (this.headroomOf(report) < this.headroom) this.tightest = { name, report };
      const isRecent = (at = Number.NEGATIVE_INFINITY): boolean => now - at <= alarmHoldMs;
      if (!isRecent(this.lowAt.get(id))) continue;
      const kind = isRecent(this.fullAt.get(id)) ? 'diskfull' : 'disk';
      const known = this.alarms.list.find((alarm) => alarm.kind === kind && alarm.member === id);
      const message =
        known?.message ?? (kind === 'disk' ? lowMessage : fullMessage)(name, report) + this.consumerText();
      raised[kind].push(known ?? { kind, member: id, since: this.options.scheduler.wall(), message });
    }
    this.alarms.set('diskfull', raised.diskfull);
    this.alarms.set('disk', raised.disk);
  }
}

function lowMessage(name: string, { reserveBytes }: DiskStatus): string {
  const limit = reserveBytes > 0 ? `Below ${mebibytes(reserveBytes)}, writes that add data are rejected` : '';
  return `the disk of ${name} is low on space: free up space or enlarge the disk. ${limit || 'The member stops when it is full'}`;
}

function fullMessage(name: string, { reserveBytes }: DiskStatus): string {
  return `the disk of ${name} is almost full (disk.reserve keeps ${mebibytes(reserveBytes)} free), so writes that add data are rejected: delete unneeded data, free up space or enlarge the disk`;
}
