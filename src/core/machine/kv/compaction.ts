/**
 * MVCC compaction. Old revisions become unreadable immediately, and are then removed from disk and memory
 * incrementally, a few keys per log entry. A compaction covers the whole cluster, or one tenant (quotas/history-floors.ts).
 */
import { type Key, type Revision, revision as revisionOf } from '../../../base/ids.js';
import { ABOVE_ALL_KEYS } from '../../../base/ranges.js';
import { message } from '../../model/messages/message.js';
import type { Bounds } from '../bounds.js';
import { failure } from '../failure.js';
import type { HistoryFloor, TenantHistory } from '../quotas/history-floors.js';
import { historyRangesOf, locationOf, locationOfTarget } from '../quotas/key-location.js';
import { replaySince } from '../replay-levels.js';
import type { Result } from '../types.js';
import { Graveyard } from './graveyard.js';
import type { Journal } from './journal.js';
import type { KeySpace } from './key-space.js';

const FIRST_KEY = '' as Key;

/** The keys that an entry's scrub has visited, and the versions that it has dropped. */
interface Work {
  visited: number;
  dropped: number;
}

export class Compaction {
  readonly graveyard: Graveyard;
  /** The next key whose old versions are to be removed, or undefined if no compaction is in progress. */
  cursor: Key | undefined;

  constructor(
    private readonly keys: KeySpace,
    private readonly journal: Journal,
    private readonly bounds: Bounds,
    private readonly level: () => number,
  ) {
    this.graveyard = new Graveyard(keys, journal);
  }

  /**
   * Compacts to a revision (0 for the current one). As in etcd, a future or already compacted revision is an error. A
   * scrub that is in progress restarts, because the keys it has already visited now have more versions to drop.
   */
  begin(revision: Revision): Result {
    const { keys } = this;
    const wanted = revision === 0 ? keys.revision : revision;
    if (wanted > keys.revision) {
      return failure('REVISION_IN_FUTURE', message('futureRevision', wanted, keys.revision), {
        revision: String(wanted),
        current: String(keys.revision),
      });
    }
    if (wanted <= keys.compactedRevision) {
      return failure('REVISION_COMPACTED', message('alreadyCompacted', wanted), {
        revision: String(wanted),
        compacted: String(keys.compactedRevision),
      });
    }
    if (this.level() >= replaySince.graveyard) this.graveyard.beforeCompaction(revisionOf(wanted));
    keys.compactedRevision = revisionOf(wanted);
    keys.floors.removeUpTo(keys.compactedRevision);
    this.cursor = FIRST_KEY;
    return { kind: 'compact', compactedRevision: keys.compactedRevision };
  }

  /** Compacts one tenant to a revision, as far as that exists and is not compacted already. */
  beginFor(tenant: TenantHistory, revision: Revision, isRemoval?: true): Result {
    const { keys } = this;
    const known = Math.max(keys.compactedRevision, keys.floors.get(tenant)?.revision ?? 0);
    const wanted = revisionOf(Math.max(known, Math.min(revision, keys.revision)));
    if (wanted > known) keys.floors.set({ ...tenant, revision: wanted, cursor: FIRST_KEY, isRemoval });
    return { kind: 'compact', compactedRevision: wanted };
  }

  /**
   * Removes compacted versions from a bounded number of keys. Runs once per log entry.
   * @param turn the entry's index. Tenants take turns at going first, so that a large one cannot hold up the others.
   * @param nextFloor returns a higher revision if a tenant that is done must be compacted further
   */
  scrub(turn: number, nextFloor: (tenant: TenantHistory) => Revision | undefined): void {
    const { floors, compactedRevision } = this.keys;
    if (this.cursor !== undefined)
      this.cursor = this.scrubRange(this.cursor, ABOVE_ALL_KEYS, compactedRevision, { visited: 0, dropped: 0 });
    if (!floors.isScrubbing) return;
    const waiting = floors.all(({ cursor }) => cursor !== undefined);
    const first = turn % waiting.length;
    const work = { visited: 0, dropped: 0 };
    const queue = [...waiting.slice(first), ...waiting.slice(0, first)];
    for (const floor of queue) {
      const cursor = this.scrubTenant(floor, work);
      floors.set({ ...floor, cursor });
      if (cursor !== undefined) return;
      const revision = nextFloor(floor);
      if (revision === undefined) continue;
      this.beginFor(floor, revision);
      queue.push({ ...floor, revision, cursor: FIRST_KEY });
    }
  }

  private scrubTenant(floor: HistoryFloor, work: Work): Key | undefined {
    const { cursor = FIRST_KEY, part, revision } = floor;
    const { prefix } = locationOfTarget(floor);
    const isOwn = (key: Key): boolean => locationOf(key).name.startsWith(prefix);
    for (const [from, bound] of historyRangesOf(floor, part).intervals) {
      const stoppedAt = this.scrubRange(from > cursor ? (from as Key) : cursor, bound as Key, revision, work, isOwn);
      if (stoppedAt !== undefined) return stoppedAt;
    }
    return undefined;
  }

  /**
   * Keeps all versions at or above the compacted revision, and the newest older version of each key that was live at
   * that revision.
   * @returns the key to continue at, or undefined if the range is done
   */
  private scrubRange(
    from: Key,
    bound: Key,
    compacted: Revision,
    work: Work,
    includes?: (key: Key) => boolean,
  ): Key | undefined {
    const { index, usage } = this.keys;
    // This maximum applies both to the keys visited and to the versions dropped per log entry.
    const max = this.bounds.scrubsPerEntry;
    let stoppedAt: Key | undefined;
    const deadKeys = new Map<Key, Revision>();
    index.scan(from, bound, (key, entry) => {
      if (work.visited >= max || work.dropped >= max) {
        stoppedAt = key;
        return false;
      }
      work.visited++;
      if (includes && !includes(key)) return true;
      const done = entry.compact(compacted, max - work.dropped, (revision, sub, valueBytes) => {
        work.dropped++;
        index.older--;
        usage.dropped(key, valueBytes);
        this.journal.write({ kind: 'dropVersion', ref: { revision, sub } });
      });
      if (!done) {
        stoppedAt = key;
        return false;
      }
      if (entry.isDead(compacted)) {
        work.dropped++;
        this.journal.write({ kind: 'dropVersion', ref: { revision: entry.modRevision, sub: entry.sub } });
        usage.dropped(key, entry.valueBytes);
        deadKeys.set(key, entry.modRevision);
      }
      return true;
    });
    for (const [key, deletedAt] of deadKeys) {
      index.remove(key);
      if (this.level() >= replaySince.graveyard) this.graveyard.bury(key, deletedAt);
    }
    return stoppedAt;
  }
}
