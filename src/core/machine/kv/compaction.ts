/**
 * MVCC compaction. Old revisions become unreadable immediately, and are then removed from disk and memory
 * incrementally, a few keys per log entry.
 */
import { type Key, type Revision, revision as revisionOf } from '../../../base/ids.js';
import { ABOVE_ALL_KEYS } from '../../../base/ranges.js';
import { message } from '../../model/messages/message.js';
import type { Bounds } from '../bounds.js';
import { failure } from '../failure.js';
import type { Result } from '../types.js';
import type { Journal } from './journal.js';
import type { KeySpace } from './key-space.js';

const FIRST_KEY = '' as Key;

export class Compaction {
  /** The next key whose old versions are to be removed, or undefined if no compaction is in progress. */
  cursor: Key | undefined;

  constructor(
    private readonly keys: KeySpace,
    private readonly journal: Journal,
    private readonly bounds: Bounds,
  ) {}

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
    keys.compactedRevision = revisionOf(wanted);
    this.cursor = FIRST_KEY;
    return { kind: 'compact', compactedRevision: keys.compactedRevision };
  }

  /**
   * Removes compacted versions from a bounded number of keys, starting at the cursor. Runs once per log entry. Keeps
   * all versions at or above the compacted revision, and the newest older version of each key that was live at that
   * revision.
   */
  scrub(): void {
    if (this.cursor === undefined) return;
    const { compactedRevision, index, usage } = this.keys;
    // This maximum applies both to the keys visited and to the versions dropped per log entry.
    const max = this.bounds.scrubsPerEntry;
    let visited = 0;
    let dropped = 0;
    let stoppedAt: Key | undefined;
    const deadKeys: Key[] = [];
    index.scan(this.cursor, ABOVE_ALL_KEYS, (key, entry) => {
      if (visited >= max || dropped >= max) {
        stoppedAt = key;
        return false;
      }
      visited++;
      const done = entry.compact(compactedRevision, max - dropped, (revision, sub, valueBytes) => {
        dropped++;
        index.older--;
        usage.dropped(key, valueBytes);
        this.journal.write({ kind: 'dropVersion', ref: { revision, sub } });
      });
      if (!done) {
        stoppedAt = key;
        return false;
      }
      if (entry.isDead(compactedRevision)) {
        dropped++;
        this.journal.write({ kind: 'dropVersion', ref: { revision: entry.modRevision, sub: entry.sub } });
        usage.dropped(key, entry.valueBytes);
        deadKeys.push(key);
      }
      return true;
    });
    for (const key of deadKeys) index.remove(key);
    this.cursor = stoppedAt;
  }
}
