/** Finds the things that someone has just rolled back. Two people often answer one alert, and must not undo each other. */

import { RECENT_ROLLBACK_MS, recentRollbackText, signatureOf } from '../../base/documents/recent-rollback.js';
import { wallNow } from '../../base/wall-clock.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import type { ConfigVersion, DocumentName } from '../../core/model/config-keys.js';
import type { Access } from '../call/access.js';
import { undoneText } from '../changes/describe.js';
import { scan } from '../changes/scan.js';
import { visiblePart } from '../changes/visibility.js';
import { hasSameOwnContent, stateBefore } from './history.js';
import { nameOf, type Step } from './plan.js';
import { subjectOf } from './subjects.js';

const namedRollbacks = 5;

export function rollbackWarnings(steps: readonly Step[]): string[] {
  const all = steps.flatMap((step) => (step.recentRollback ? `${nameOf(step)}: ${step.recentRollback}` : []));
  if (all.length <= namedRollbacks + 1) return all;
  return [...all.slice(0, namedRollbacks), `${all.length - namedRollbacks} more were rolled back within the last hour`];
}

export class RecentRollbacks {
  private readonly nowMs = wallNow();
  private undoneCreations: ReadonlySet<number> | undefined;

  /** The newest recent entry of each subject. */
  private readonly newest = new Map<string, ChangeEntry>();

  private constructor(private readonly machine: StateMachine) {}

  /** @param entries those that `describeEntries` will be asked about */
  static async around({ machine, permissions }: Access, entries: readonly ChangeEntry[]): Promise<RecentRollbacks> {
    const recent = new RecentRollbacks(machine);
    // A document's own history says whether it was rolled back.
    const others = entries.filter(({ kind }) => kind !== 'document' && kind !== 'release');
    const wanted = new Set(others.map(subjectOf));
    if (wanted.size === 0) return recent;
    const scopes = others.map((each) => ('service' in each ? `${each.namespace}/${each.service}` : each.namespace));
    await scan(machine.changeLog.recent(recent.nowMs - RECENT_ROLLBACK_MS, scopes), (entry) => {
      const subject = subjectOf(entry);
      if (visiblePart(machine.changeLog, entry, permissions) && wanted.delete(subject))
        recent.newest.set(subject, entry);
      return wanted.size > 0;
    });
    return recent;
  }

  /** Returns undefined unless one of the entries, or the last change to their subject, is a recent undo. */
  describeEntries(entries: readonly ChangeEntry[]): string | undefined {
    const undo = entries
      .flatMap((each) => [each, this.newest.get(subjectOf(each)) ?? each])
      .find(({ undoes, atMs }) => undoes?.length && this.isRecent(atMs));
    if (!undo) return undefined;
    const { id, author = '', user, atMs: publishedAtMs } = undo;
    return `entry ${id} is already an undo of ${undoneText(undo)}, ${signatureOf({ author: author || (user ?? ''), user, publishedAtMs })}`;
  }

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
