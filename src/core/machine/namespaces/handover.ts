/**
 * Keeps a removed namespace's old revisions from the next owner of its name, by compacting them.
 *
 * A compaction at the removal would also fail every export and watch that spans the namespace. It therefore waits until
 * there can be a next owner: someone may have gained access, or something is written under the name.
 */
import { RESERVED_ROOT } from '../../../base/ranges.js';
import type { Parts } from '../parts.js';
import type { NamespaceRemoval } from '../quotas/history-floors.js';
import { historyParts, locationOf } from '../quotas/key-location.js';
import type { RevisionChanges } from '../types.js';

/** Call this after the namespace's last record is deleted. */
export function markRemoved({ keys, removedVersions }: Parts, namespace: string): void {
  // A compaction keeps the changes of its own revision, so the deletions, which have names, need an earlier one.
  keys.commit();
  removedVersions.raise({ document: 0, settings: 0 });
  keys.commit();
  keys.floors.removals.set(namespace, { namespace, revision: keys.revision });
}

/** Returns true if the namespace's removal was completed in the current revision. */
export function wasJustRemoved({ keys }: Parts, namespace: string): boolean {
  return keys.floors.removals.get(namespace)?.revision === keys.revision;
}

/** Call this when someone may have gained access. */
export function compactRemoved(parts: Parts): void {
  for (const removal of parts.keys.floors.removals.all()) compact(parts, removal);
}

/** Compacts the removed namespaces whose names an entry's changes use again. */
export function compactReused(parts: Parts, revisions: readonly RevisionChanges[]): void {
  const { removals } = parts.keys.floors;
  if (removals.size === 0) return;
  for (const { revision, changes } of revisions)
    for (const { current } of changes) {
      const removal = current.key.startsWith(RESERVED_ROOT) && removals.get(locationOf(current.key).namespace);
      if (removal && revision > removal.revision && !current.deleted) compact(parts, removal);
    }
}

function compact({ keys, compaction }: Parts, { namespace, revision }: NamespaceRemoval): void {
  for (const part of historyParts) compaction.beginFor({ scope: 'namespace', name: namespace, part }, revision, true);
  keys.floors.removals.delete(namespace);
}
