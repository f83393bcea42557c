/**
 * Reconstructs changes from the key versions on disk, for watchers that need revisions that are no longer in memory.
 */
import { QuorateError } from '../../base/errors.js';
import type { Key, Revision } from '../../base/ids.js';
import type { KeyChange, RevisionChanges, VersionRef } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { HistoryReader } from './types.js';

export interface HistorySource {
  /** Returns the key versions with after < revision ≤ upTo, in order. Stops at a revision boundary after maxBytes. */
  scan(after: Revision, upTo: Revision, maxBytes: number): Promise<readonly KeyVersion[]>;
  /** Returns the key's live version just before the revision, unless it has been compacted. */
  previous(key: Key, revision: Revision): VersionRef | undefined;
  compacted(): Revision;
}

/**
 * Whether any change after this revision has been compacted. A compaction at C removes what came before C but keeps the
 * changes of C itself, including deletions, so a watch may start at C (as in etcd).
 */
export function isCompacted(after: Revision, compactedRevision: Revision): boolean {
  return after + 1 < compactedRevision;
}

export class StoredHistory implements HistoryReader {
  constructor(private readonly source: HistorySource) {}

  async read(after: Revision, upTo: Revision, maxBytes: number): Promise<readonly RevisionChanges[]> {
    this.check(after);
    const versions = await this.source.scan(after, upTo, maxBytes);
    // Check again, because a compaction during the scan may have removed versions from it.
    this.check(after);
    const revisions: RevisionChanges[] = [];
    let changes: KeyChange[] = [];
    let last: Revision | undefined;
    for (const current of versions) {
      if (current.modRevision !== last) {
        last = current.modRevision;
        changes = [];
        revisions.push({ revision: last, changes });
      }
      changes.push({ current, previous: this.source.previous(current.key, current.modRevision) });
    }
    return revisions;
  }

  private check(after: Revision): void {
    const compacted = this.source.compacted();
    if (!isCompacted(after, compacted)) return;
    throw new QuorateError(
      'REVISION_COMPACTED',
      `the changes after revision ${after} have been compacted (up to ${compacted})`,
      {
        compacted_revision: String(compacted),
      },
    );
  }
}
