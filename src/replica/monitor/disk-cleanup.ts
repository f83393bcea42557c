/**
 * Frees space while this member's disk is low. If the quorum needs the member, it requests a compaction, and does so
 * itself because the leader may run a version that does not know about disks. After records have been deleted it makes
 * LevelDB rewrite its tables, which would otherwise keep them until later writes push them out.
 *
 * An open snapshot, such as a backup's, pins the tables that a rewrite replaces. Rewrites make way for it until writes
 * would be rejected, and then it is canceled.
 */
import { mebibytes } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import type { Index, Revision } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Store } from '../../storage/store.js';
import type { DiskSpace } from './disk-space.js';
import { type DiskStatus, hysteresis } from './disk-thresholds.js';
import type { StatusReports } from './status-reports.js';

/** Until the disk is full, history is given up only if that may free this much. */
const worthwhileBytes = 16 * 2 ** 20;
const compactionIntervalMs = 1_000;
/** A rewrite makes LevelDB's manifest grow, so fewer deleted bytes than this are not worth one. */
const minGainBytes = 2 ** 20;
/** A disk that stays low gets another rewrite after this long, if log entries were trimmed meanwhile. */
const retryMs = 30_000;
/** The free space that a rewrite usually needs. Running out of space during one would stop the member. */
const rewriteBytes = 32 * 2 ** 20;

/** Counters of what has been deleted since startup. */
interface Deleted {
  readonly dataBytes: number;
  /** The value of Store.bulkDeletions. */
  readonly bulk: number;
}

export class DiskCleanup {
  private nextCompaction = 0;
  /** The value of DiskSpace.writtenBytes at the last compaction. */
  private writtenAtCompaction = 0;
  private isMeasured = false;
  /** The compacted revision when the disk was last low. A rewrite that was already running covers only part of it. */
  private wanted: Revision | undefined;
  /** The compacted revision that the last rewrite covered. */
  private rewritten: Revision | undefined;
  /** The applied index by which the latest compaction had finished, and what had been deleted by then. */
  private scrubbed: { readonly at: Index; readonly deleted: Deleted } | undefined;
  /** The size of the state machine's data at the last tick, and the sum of its decreases. */
  private storedBytes = 0;
  private droppedBytes = 0;
  /** The deletions that the last rewrite covered. Undefined before the first, as those of earlier runs are unknown. */
  private reclaimed: Deleted | undefined;
  private rewrittenAt = Number.NEGATIVE_INFINITY;
  /** Infinite during a rewrite. */
  private nextRewrite = 0;
  /** The last measurement for which open snapshots were considered. */
  private considered: DiskStatus | undefined;
  private isCanceling = false;

  constructor(
    private readonly space: Pick<DiskSpace, 'own' | 'writtenBytes'>,
    private readonly cluster: Pick<StatusReports, 'needsOwnDisk'>,
    private readonly store: Pick<
      Store,
      | 'chainIndex'
      | 'diskBytes'
      | 'usage'
      | 'reclaim'
      | 'bulkDeletions'
      | 'pinnedBytes'
      | 'cancelLargestSnapshot'
      | 'freed'
    >,
    private readonly log: Log,
    private readonly now: () => number,
  ) {}

  /** Returns true if the history should be compacted now. True results are rate-limited. */
  needsCompaction(machine: StateMachine, now: number): boolean {
    const { own, writtenBytes } = this.space;
    if (!own || own.state === 'ok' || now < this.nextCompaction || machine.compacting) return false;
    if (machine.revision <= machine.compactedRevision || machine.historyBytes <= 0) return false;
    if (own.state === 'low' && writtenBytes - this.writtenAtCompaction < worthwhileBytes) return false;
    if (!this.cluster.needsOwnDisk) return false;
    this.nextCompaction = now + compactionIntervalMs;
    this.writtenAtCompaction = writtenBytes;
    return true;
  }

  /** Cancels an open snapshot if snapshots hold space that writes need. Later calls cancel more, if that is too little. */
  releaseSnapshot(): Promise<void> | undefined {
    const { own } = this.space;
    if (!own || own === this.considered || this.isCanceling) return undefined;
    this.considered = own;
    return this.bytesInTheWay(own) === undefined ? undefined : this.cancelSnapshot(own);
  }

  private async cancelSnapshot(status: DiskStatus): Promise<void> {
    this.isCanceling = true;
    // A snapshot that has just ended may be giving back enough, so measure again afterward.
    await this.store.freed();
    const usage = await this.store.usage();
    const pinnedBytes = usage && this.bytesInTheWay({ ...status, freeBytes: usage.freeBytes });
    if (pinnedBytes !== undefined) {
      this.log.warn(
        { pinnedBytes },
        'the disk is almost full; canceling the backup or Raft snapshot that holds the most space',
      );
      const message = `the backup was canceled because running backups and Raft snapshots were holding ${mebibytes(pinnedBytes)} of a disk that is almost full; free up space and start it again, or take it from another member`;
      await this.store.cancelLargestSnapshot(new QuorateError('BACKUP_CANCELED', message));
    }
    this.isCanceling = false;
  }

  /** Returns the space that the open snapshots hold, or undefined if they may keep it. */
  private bytesInTheWay(status: DiskStatus): number | undefined {
    const allowed = allowedPinnedBytes(status);
    if (allowed === Number.POSITIVE_INFINITY) return undefined;
    const pinnedBytes = this.store.pinnedBytes() ?? 0;
    return pinnedBytes > allowed ? pinnedBytes : undefined;
  }

  /** Starts a rewrite if one is due. */
  run(machine: StateMachine, now: number): Promise<void> | undefined {
    const { own } = this.space;
    if (!own) return undefined;
    const { totalBytes } = machine.usage;
    this.droppedBytes += Math.max(0, this.storedBytes - totalBytes);
    this.storedBytes = totalBytes;
    if (own.state !== 'ok') this.wanted = machine.compactedRevision;
    if (this.wanted === undefined || now < this.nextRewrite) return undefined;
    const { hasGain } = this;
    if (!hasGain && !machine.compacting) this.rewritten = this.wanted;
    const isRetry = hasGain && own.state !== 'ok' && now - this.rewrittenAt >= retryMs;
    if (machine.compacting || (this.wanted === this.rewritten && !isRetry)) {
      this.scrubbed = undefined;
      return undefined;
    }
    this.scrubbed ??= {
      at: machine.appliedIndex,
      deleted: { dataBytes: this.droppedBytes, bulk: this.store.bulkDeletions },
    };
    const { at, deleted } = this.scrubbed;
    if (this.store.chainIndex < at) return undefined;
    this.scrubbed = undefined;
    return this.rewrite(this.wanted, deleted, now);
  }

  /**
   * True if a rewrite would free enough. Overwritten records, and deletions that writes have offset within a tick, need
   * no count of their own: each comes with log entries, which are trimmed about once per MiB.
   */
  private get hasGain(): boolean {
    const { reclaimed } = this;
    if (!reclaimed) return true;
    return this.store.bulkDeletions > reclaimed.bulk || this.droppedBytes - reclaimed.dataBytes >= minGainBytes;
  }

  private async rewrite(compacted: Revision, deleted: Deleted, startedAt: number): Promise<void> {
    this.nextRewrite = Number.POSITIVE_INFINITY;
    const storeBytes = await this.store.diskBytes();
    // History from before this process started may be worth compacting too.
    if (!this.isMeasured) this.writtenAtCompaction = Math.min(0, this.space.writtenBytes - storeBytes);
    this.isMeasured = true;
    const isDone = await this.store.reclaim(() => this.hasRoom(Math.min(storeBytes, rewriteBytes)));
    if (isDone) {
      this.rewritten = compacted;
      this.reclaimed = deleted;
      this.rewrittenAt = startedAt;
    }
    // Leave LevelDB as much time for its own compactions.
    const now = this.now();
    this.nextRewrite = now + Math.max(Math.min(now - startedAt, retryMs), isDone ? 0 : compactionIntervalMs);
  }

  /** Returns true if the next slice of a rewrite may run. */
  private async hasRoom(neededBytes: number): Promise<boolean> {
    const usage = await this.store.usage();
    const { own } = this.space;
    if (!usage || !own) return false;
    // While writes are accepted, a rewrite must not be what gets a snapshot canceled.
    const spareSnapshot = own.state !== 'full' && this.store.pinnedBytes() !== undefined;
    return usage.freeBytes >= neededBytes + (spareSnapshot ? own.reserveBytes + rewriteBytes : 0);
  }
}

/** The most space that snapshots may hold. A disk that would be just as full without them is no reason to lose a backup. */
function allowedPinnedBytes({ state, freeBytes, reserveBytes }: DiskStatus): number {
  if (freeBytes < 2 * rewriteBytes) return 0;
  const headroom = freeBytes - reserveBytes;
  const nearReserve = headroom < rewriteBytes ? Math.abs(headroom) : Number.POSITIVE_INFINITY;
  // Once writes are rejected, they resume only well above the reserve.
  const untilResumed = reserveBytes * hysteresis - freeBytes;
  return state === 'full' && untilResumed > 0 ? Math.min(nearReserve, untilResumed) : nearReserve;
}
