/**
 * Frees space while this member's disk is low. If the quorum needs the member, it requests a compaction, and does so
 * itself because the leader may run a version that does not know about disks. After any compaction it makes LevelDB
 * rewrite its tables, which would otherwise keep the deleted records until later writes push them out.
 */
import type { Index, Revision } from '../../base/ids.js';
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

  constructor(
    private readonly space: Pick<DiskSpace, 'own' | 'writtenBytes'>,
    private readonly cluster: Pick<MemberReports, 'needsOwnDisk'>,
    private readonly store: Pick<Store, 'chainIndex' | 'diskBytes' | 'reclaim'>,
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
    return this.rewrite(own, this.wanted, now);
  }

  private async rewrite({ freeBytes }: DiskStatus, compacted: Revision, startedAt: number): Promise<void> {
    this.nextRewrite = Number.POSITIVE_INFINITY;
    const storeBytes = await this.store.diskBytes();
    // History from before this process started may be worth compacting too.
    if (!this.isMeasured) this.writtenAtCompaction = Math.min(0, this.space.writtenBytes - storeBytes);
    this.isMeasured = true;
    const hasRoom = freeBytes >= Math.min(storeBytes, rewriteBytes);
    if (hasRoom) {
      await this.store.reclaim();
      this.rewritten = compacted;
      this.rewrittenAt = startedAt;
    }
    // Leave LevelDB as much time for its own compactions. The pause is capped, as a rewrite may wait for a backup.
    const now = this.now();
    this.nextRewrite = now + (hasRoom ? Math.min(now - startedAt, retryMs) : compactionIntervalMs);
  }
}
