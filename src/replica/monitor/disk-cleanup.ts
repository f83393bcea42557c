/**
 * Frees space while this member's disk is low. If the quorum needs the member, it requests a compaction, and does so
 * itself because the leader may run a version that does not know about disks. After any compaction it makes LevelDB
 * rewrite its tables, which would otherwise keep the deleted records until later writes push them out.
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
import type { DiskStatus } from './disk-thresholds.js';
import type { MemberReports } from './member-reports.js';

/** Until the disk is full, history is given up only if that may free this much. */
const worthwhileBytes = 16 * 2 ** 20;
const compactionIntervalMs = 1_000;
/** A disk that stays low gets another rewrite after this long, for the log entries that were trimmed meanwhile. */
const retryMs = 30_000;
/** The free space that a rewrite usually needs. Running out of space during one would stop the member. */
const rewriteBytes = 32 * 2 ** 20;

export class DiskCleanup {
  private nextCompaction = 0;
  /** The value of DiskSpace.writtenBytes at the last compaction. */
  private writtenAtCompaction = 0;
  private isMeasured = false;
  /** The compacted revision when the disk was last low. A rewrite that was already running covers only part of it. */
  private wanted: Revision | undefined;
  /** The compacted revision that the last rewrite covered. */
  private rewritten: Revision | undefined;
  /** The applied index by which the latest compaction had finished. */
  private scrubbedAt: Index | undefined;
  private rewrittenAt = Number.NEGATIVE_INFINITY;
  /** Infinite during a rewrite. */
  private nextRewrite = 0;
  /** The last measurement for which open snapshots were considered. */
  private considered: DiskStatus | undefined;

  constructor(
    private readonly space: Pick<DiskSpace, 'own' | 'writtenBytes'>,
    private readonly cluster: Pick<MemberReports, 'needsOwnDisk'>,
    private readonly store: Pick<
      Store,
      'chainIndex' | 'diskBytes' | 'usage' | 'reclaim' | 'pinnedBytes' | 'cancelOldestSnapshot'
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

  /** Cancels the oldest open snapshot if it holds space that writes need. */
  releaseSnapshot(): Promise<void> | undefined {
    const { own } = this.space;
    if (!own || own === this.considered) return undefined;
    this.considered = own;
    const headroom = own.freeBytes - own.reserveBytes;
    const isInDanger = own.freeBytes < 2 * rewriteBytes;
    if (headroom >= rewriteBytes && !isInDanger) return undefined;
    // A disk that would be just as full without the snapshot is no reason to go without a backup.
    const pinnedBytes = this.store.pinnedBytes() ?? 0;
    if (pinnedBytes <= (isInDanger ? 0 : Math.abs(headroom))) return undefined;
    this.log.warn({ pinnedBytes }, 'the disk is almost full; canceling the oldest running backup or Raft snapshot');
    const message = `the backup was canceled because it was holding ${mebibytes(pinnedBytes)} of a disk that is almost full; free up space and start it again, or take it from another member`;
    return this.store.cancelOldestSnapshot(new QuorateError('BACKUP_CANCELED', message));
  }

  /** Starts a rewrite if one is due. */
  run(machine: StateMachine, now: number): Promise<void> | undefined {
    const { own } = this.space;
    if (!own) return undefined;
    if (own.state !== 'ok') this.wanted = machine.compactedRevision;
    if (this.wanted === undefined || now < this.nextRewrite) return undefined;
    const isRetry = own.state !== 'ok' && now - this.rewrittenAt >= retryMs;
    if (machine.compacting || (this.wanted === this.rewritten && !isRetry)) {
      this.scrubbedAt = undefined;
      return undefined;
    }
    this.scrubbedAt ??= machine.appliedIndex;
    if (this.store.chainIndex < this.scrubbedAt) return undefined;
    this.scrubbedAt = undefined;
    return this.rewrite(this.wanted, now);
  }

  private async rewrite(compacted: Revision, startedAt: number): Promise<void> {
    this.nextRewrite = Number.POSITIVE_INFINITY;
    const storeBytes = await this.store.diskBytes();
    // History from before this process started may be worth compacting too.
    if (!this.isMeasured) this.writtenAtCompaction = Math.min(0, this.space.writtenBytes - storeBytes);
    this.isMeasured = true;
    const isDone = await this.store.reclaim(() => this.hasRoom(Math.min(storeBytes, rewriteBytes)));
    if (isDone) {
      this.rewritten = compacted;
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
