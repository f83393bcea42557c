/**
 * Trims the log: behind what the machine has synced, behind images under way, and leaving enough for members that
 * are away for a short while. Remembers the term at some indexes, for the log must begin at a known (index, term).
 *
 * What all members have goes soon: LevelDB then drops an entry at its first merge of tables, instead of copying it from level to level. Only a small log that
 * still has its first entry stays whole, since `quorate data rescue` can make the whole state again from it.
 */
import type { Index, Term } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Raft } from '../../core/raft/raft.js';
import type { Entry, Membership, SnapshotMeta } from '../../core/raft/types.js';
import type { Store } from '../../storage/store.js';
import type { ReplicaBounds } from '../bounds.js';
import type { SnapshotSender } from './snapshots.js';

interface Point {
  readonly index: Index;
  readonly term: Term;
  readonly membership: Membership;
  /** Bytes of all entries applied up to here, since the process began. */
  readonly bytes: number;
}

export class Trimmer {
  private points: Point[] = [];
  private bytes = 0;
  /** The bytes at the last trim. */
  private trimmedBytes = 0;
  private trimming = false;

  /** @param keepBytes log kept behind the applied index for members that lack it */
  constructor(
    private readonly store: Store,
    private readonly sender: SnapshotSender,
    private readonly keepBytes: number,
    private readonly bounds: ReplicaBounds,
  ) {}

  /** @param membership after the entry */
  onApplied(entry: Entry, membership: Membership): void {
    this.bytes += entry.data.length + 32;
    const last = this.points.at(-1);
    const { trimEntries, trimBytes } = this.bounds;
    if (last && entry.index - last.index < trimEntries && this.bytes - last.bytes < trimBytes) return;
    this.points.push({ index: entry.index, term: entry.term, membership, bytes: this.bytes });
  }

  /** The machine was replaced: what was remembered lies before the log. */
  reset(): void {
    this.points = [];
  }

  /** Trims if there is something worth it and no trim is under way. */
  run(raft: Raft, applied: Index): Promise<void> | undefined {
    if (this.trimming) return undefined;
    const { syncedApplied } = this.store;
    const sending = this.sender.oldestIndex ?? syncedApplied;
    const unneeded = raft.firstIndex === 1 && this.bytes < this.bounds.wholeLogBytes ? 0 : raft.replicated;
    const start = this.next(applied, sending < syncedApplied ? sending : syncedApplied, unneeded);
    if (!start) return undefined;
    this.trimming = true;
    // First of all Raft: it must not ask for an entry that is being taken away.
    raft.trimmed(start);
    return this.store.trimLog(start).then(() => {
      this.trimming = false;
    });
  }

  /** Where the log should begin; nothing after `upTo` may go, and nobody needs what is up to `unneeded`. */
  private next(applied: Index, upTo: Index, unneeded: number): SnapshotMeta | undefined {
    let passed = 0;
    for (const { index, bytes } of this.points) {
      const isKept = index > unneeded && applied - index < limits.logKeepEntries && this.bytes - bytes < this.keepBytes;
      if (index > upTo || isKept) break;
      passed++;
    }
    const point = this.points[passed - 1];
    if (!point) return undefined;
    // Each trim costs writes of its own, so it waits for a few points, unless their bytes are worth it.
    const isWorthIt = point.index <= unneeded && point.bytes - this.trimmedBytes >= this.bounds.trimBytes;
    if (passed <= this.bounds.trimPoints && !isWorthIt) return undefined;
    this.points.splice(0, passed);
    this.trimmedBytes = point.bytes;
    return { index: point.index, term: point.term, membership: point.membership };
  }
}
