/**
 * Trims the Raft log. It keeps the entries that the state machine has not synced, those that the receiver of a
 * snapshot needs, and enough for members that are briefly offline. The log must start at a known (index, term), so trim points are
 * recorded along the way.
 *
 * Entries that all members have are trimmed early, so LevelDB drops them in its first compaction instead of copying
 * them from level to level. A small log that still has its first entry is kept in full, because `quorate data rescue`
 * can rebuild the entire state from it.
 */
import type { Index, Term } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Raft } from '../../core/raft/raft.js';
import type { Entry, Membership, SnapshotMeta } from '../../core/raft/types.js';
import type { Store } from '../../storage/store.js';
import type { ReplicaBounds } from '../bounds.js';
import type { DiskState } from '../monitor/disk-thresholds.js';
import type { SnapshotSender } from './snapshots.js';

interface Point {
  readonly index: Index;
  readonly term: Term;
  readonly membership: Membership;
  /** Total size of the entries that this process has applied up to this point. */
  readonly bytes: number;
}

/** The most log that is kept for lagging members while the disk is low on space. */
const lowDiskKeepBytes = 8 * 2 ** 20;

export class LogTrimmer {
  private points: Point[] = [];
  private bytes = 0;
  /** The total size of the applied entries at the point where the log was last trimmed. */
  private trimmedBytes = 0;
  private trimming = false;

  /** @param keepBytes how much applied log to retain for lagging members */
  constructor(
    private readonly store: Store,
    private readonly sender: SnapshotSender,
    private readonly keepBytes: number,
    private readonly bounds: ReplicaBounds,
  ) {}

  /** @param membership the membership after the entry */
  onApplied(entry: Entry, membership: Membership): void {
    this.bytes += entry.data.length + 32;
    const last = this.points.at(-1);
    const { trimEntries, trimBytes } = this.bounds;
    if (last && entry.index - last.index < trimEntries && this.bytes - last.bytes < trimBytes) return;
    this.points.push({ index: entry.index, term: entry.term, membership, bytes: this.bytes });
  }

  /** Discards the recorded positions for trimming the log, after a Raft snapshot has replaced it. */
  reset(): void {
    this.points = [];
  }

  /** Trims the log if enough can be removed and no trim is in progress. */
  run(raft: Raft, applied: Index, disk: DiskState): Promise<void> | undefined {
    this.sender.limitLog({
      bytesAfter: (index) => this.bytesAfter(index),
      maxBytes: (sentBytes) => this.maxPinnedBytes(disk, sentBytes),
      matchOf: (member) => raft.matchOf(member),
      applied,
    });
    if (this.trimming) return undefined;
    const { syncedApplied } = this.store;
    const sending = this.sender.oldestIndex ?? syncedApplied;
    const unneeded = raft.firstIndex === 1 && this.bytes < this.bounds.untruncatedLogBytes ? 0 : raft.replicated;
    const keepBytes = disk !== 'ok' ? Math.min(this.keepBytes, lowDiskKeepBytes) : this.keepBytes;
    const start = this.next(applied, sending < syncedApplied ? sending : syncedApplied, unneeded, keepBytes);
    if (!start) return undefined;
    this.trimming = true;
    // Notify Raft first, so that it does not request an entry that is being deleted.
    raft.trimmed(start);
    return this.store.trimLog(start).then(() => {
      this.trimming = false;
    });
  }

  /**
   * The most log that a Raft snapshot transfer may pin. The allowance grows with the bytes sent, so a transfer that
   * outpaces the writes always finishes, and one that does not could never catch up.
   */
  private maxPinnedBytes(disk: DiskState, sentBytes: number): number {
    if (disk === 'full') return lowDiskKeepBytes;
    return sentBytes + (disk === 'low' ? lowDiskKeepBytes : Math.max(this.keepBytes, this.bounds.snapshotLogBytes));
  }

  /** The size of the applied log after an index, to the nearest trim point. */
  private bytesAfter(index: Index): number {
    return this.bytes - (this.points.find((point) => point.index >= index)?.bytes ?? this.bytes);
  }

  /** Picks the new start of the log. Entries after `upTo` must be kept, and no member needs those up to `unneeded`. */
  private next(applied: Index, upTo: Index, unneeded: number, keepBytes: number): SnapshotMeta | undefined {
    let passed = 0;
    for (const { index, bytes } of this.points) {
      const isKept = index > unneeded && applied - index < limits.logKeepEntries && this.bytes - bytes < keepBytes;
      if (index > upTo || isKept) break;
      passed++;
    }
    const point = this.points[passed - 1];
    if (!point) return undefined;
    // Trimming the log costs disk writes, so wait until several trim points can be dropped at once, unless a trim would
    // already free enough bytes.
    const isWorthIt = point.index <= unneeded && point.bytes - this.trimmedBytes >= this.bounds.trimBytes;
    if (passed <= this.bounds.trimPoints && !isWorthIt) return undefined;
    this.points.splice(0, passed);
    this.trimmedBytes = point.bytes;
    return { index: point.index, term: point.term, membership: point.membership };
  }
}
