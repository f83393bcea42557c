/** Finds the documents that someone has just rolled back, by restoring, deleting or aborting a release. */

import { RECENT_ROLLBACK_MS, recentRollbackText, signatureOf } from '../../base/documents/recent-rollback.js';
import { wallNow } from '../../base/wall-clock.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ConfigVersion, DocumentName } from '../../core/model/config-keys.js';
import { hasSameOwnContent, stateBefore } from './history.js';

export class RecentRollbacks {
  private readonly nowMs = wallNow();
  private undoneCreations: ReadonlySet<number> | undefined;

  constructor(private readonly machine: StateMachine) {}

  /** Returns undefined unless the document's last change is a recent rollback. */
  describe({ namespace, key }: DocumentName): string | undefined {
    const { releases, documents } = this.machine;
    const release = releases.ofVersion(namespace, key, documents.lastVersion(namespace, key));
    if (release?.state === 'TAKEN_BACK' && this.isRecent(release.movedAtMs)) {
      const { id, byGuard, movedBy, movedByUser: user, movedAtMs: publishedAtMs } = release;
      const author = byGuard ? 'canary analysis' : movedBy;
      return `release ${id} was already rolled back, ${signatureOf({ author, user, publishedAtMs })}`;
    }
    const stable = this.machine.stableConfig(namespace, key);
    if (!stable?.deleted || stable.rollbackTo) return stable && recentRollbackText(this.originOf(stable), this.nowMs);
    this.undoneCreations ??= new Set(this.revisionsThatUndidCreations());
    return this.undoneCreations.has(stable.revision)
      ? `its creation was already undone, ${signatureOf(stable)}`
      : undefined;
  }

  /** Skips the recent versions that only repeat the content, as a sync job may. */
  private originOf(version: ConfigVersion): ConfigVersion {
    if (version.rollbackTo || !this.isRecent(version.publishedAtMs)) return version;
    const before = stateBefore(this.machine, version, version.version);
    return typeof before !== 'string' && hasSameOwnContent(version, before) ? this.originOf(before) : version;
  }

  /** In a document's history, these look like any other deletion. */
  private *revisionsThatUndidCreations(): Generator<number> {
    for (const entry of this.machine.changeLog.before()) {
      if (!this.isRecent(entry.atMs)) return;
      if (entry.kind === 'document' && entry.undoesCreation) yield entry.revision;
    }
  }

  private isRecent(atMs: number): boolean {
    return this.nowMs - atMs <= RECENT_ROLLBACK_MS;
  }
}
