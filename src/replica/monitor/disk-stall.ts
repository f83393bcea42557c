/**
 * Detects that this member's disk has stopped completing writes, and raises the `diskstall` alarm for every member that
 * reports this. Nothing else shows it: such a member answers heartbeats and applies the entries that the others commit.
 */
import type { MemberId } from '../../base/ids.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { Persister } from '../persister.js';
import type { Alarm, Alarms } from './alarms.js';
import type { StatusReports } from './status-reports.js';
import type { SyncTime } from './sync-time.js';

/** A disk is stalled after twice the longest sync that elections tolerate (core/raft/disk-latency.ts). */
const limit = { elections: 10, minMs: 10_000 };
/** An idle member syncs this often, so that a stall is known before a write needs the disk. */
const probeMs = { healthy: 5_000, stalled: 1_000 };
/** The time for a peer's report to arrive. */
const reportMs = 2_000;
/** The time until the peers know of a stall that began together with one that is known already. */
export const stallSpreadMs = probeMs.healthy + reportMs;

interface Parts {
  readonly persister: Pick<Persister, 'busy'>;
  readonly syncTime: Pick<SyncTime, 'watch'>;
  readonly reports: Pick<StatusReports, 'fitnessOf'>;
  readonly alarms: Pick<Alarms, 'list' | 'set'>;
  readonly members: { readonly list: readonly { readonly id: MemberId; readonly name: string }[] };
}

export class DiskStall {
  /** How long the write in flight has taken, without the time in which this process was paused or had no CPU. */
  writingMs = 0;
  private readonly limitMs: number;
  /** Advances with ticks. */
  private clock = 0;
  private syncedAt = 0;
  private stalledAt: number | undefined;
  private isProbing = false;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'store' | 'scheduler' | 'onFatal' | 'electionTicks' | 'tickMs'>,
    private readonly parts: Parts,
  ) {
    this.limitMs = Math.max(limit.minMs, limit.elections * electionMsOf(options));
  }

  get isStalled(): boolean {
    return this.stalledAt !== undefined;
  }

  /**
   * True once any peer whose disk stalled at the same time would have reported it. Until then, the peers may only seem
   * able to do without this member.
   */
  get havePeersReported(): boolean {
    return this.stalledAt !== undefined && this.clock - this.stalledAt >= stallSpreadMs;
  }

  /**
   * @param isCurrent false if this member may be out of date, since the last write dates its state after a restart
   * @param runMs how much of this tick the process was able to run
   */
  tick(isCurrent: boolean, runMs: number): void {
    this.clock += this.options.tickMs;
    if (this.isProbing || this.parts.persister.busy) {
      this.writingMs += runMs;
      if (this.writingMs > this.limitMs) this.stalledAt ??= this.clock;
    } else {
      const idleMs = this.clock - this.syncedAt;
      if (this.isStalled ? idleMs >= probeMs.stalled : isCurrent && idleMs >= probeMs.healthy) this.probe();
    }
    this.updateAlarms();
  }

  /** Only a sync well within the limit ends a stall, so that the alarm of a very slow disk does not flap. */
  onWritten(isSynced: boolean): void {
    if (isSynced) {
      if (this.writingMs <= this.limitMs / 2) this.stalledAt = undefined;
      this.syncedAt = this.clock;
    }
    this.writingMs = 0;
  }

  /** The store writes in order, so this also waits for a write that bypasses the persister, such as a snapshot's. */
  private probe(): void {
    this.isProbing = true;
    const synced = this.options.store.sync();
    const endWatch = this.parts.syncTime.watch(0);
    synced.then(() => {
      endWatch();
      this.isProbing = false;
      this.onWritten(true);
    }, this.options.onFatal);
  }

  private updateAlarms(): void {
    const { reports, members, alarms } = this.parts;
    const before = alarms.list.filter(({ kind }) => kind === 'diskstall');
    const raised = members.list.flatMap(({ id, name }): Alarm | [] => {
      if (!reports.fitnessOf(id)?.isStalled) return [];
      const message = `the disk of ${name} is not completing writes, so ${name} does not count toward the quorum: check the disk, or replace the member`;
      const since = before.find(({ member }) => member === id)?.since ?? this.options.scheduler.wall();
      return { kind: 'diskstall', member: id, since, message };
    });
    if (raised.length + before.length > 0) alarms.set('diskstall', raised);
  }
}
