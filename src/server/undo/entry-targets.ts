/** Decides what the documents of timeline entries return to. */
import { signatureOf } from '../../base/documents/recent-rollback.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ChangedDocument, ChangeEntry, DocumentChange, ReleaseChange } from '../../core/model/change-entry.js';
import { fullName } from '../../core/model/config-keys.js';
import { isOpen, type Release } from '../../core/model/releases/release.js';
import { type Earlier, hasSameOwnContent, stateBefore } from './history.js';
import { type Abort, laterReleases, type Target, type Targets, targetOf } from './targets.js';

type Changed = ChangedDocument & { readonly namespace: string };

/**
 * Any entry of a release stands for the whole release: an open one is aborted, and a promoted one is rolled back.
 * @param entries oldest first. Those of other kinds are ignored.
 */
export function targetsOfEntries(machine: StateMachine, entries: readonly ChangeEntry[]): Targets {
  const changed: Changed[] = [];
  const aborts = new Map<number, Abort>();
  const warnings = new Map<number, string[]>();
  for (const entry of entries) {
    if (entry.kind === 'document') changed.push(entry);
    if (entry.kind !== 'release') continue;
    const release = machine.releases.get(entry.namespace, entry.release);
    const [first] = entry.documents;
    if (release && first && isOpen(release)) aborts.set(release.id, { release, key: first.key });
    if (release?.state !== 'FOR_ALL') continue;
    changed.push(...namedDocuments(entry, release));
    warnings.set(release.id, promotionWarnings(entry, release));
  }
  const documents = targetsBefore(machine, changed);
  const later = laterReleases(machine, documents).filter(({ release }) => !aborts.has(release.id));
  return { documents, aborts: [...aborts.values(), ...later], warnings: [...warnings.values()].flat() };
}

/** Returns true if the entry only followed a layer, or published the same content again. */
export function hasNoOwnChange(machine: StateMachine, entry: ChangeEntry & DocumentChange): boolean {
  const { namespace, key, version, previousVersion, deleted } = entry;
  if (entry.layers) return true;
  if (!previousVersion || deleted) return false;
  const [written, replaced] = [version, previousVersion].map((each) => machine.configVersion(namespace, key, each));
  return written !== undefined && replaced !== undefined && hasSameOwnContent(written, replaced);
}

function namedDocuments({ documents }: ReleaseChange, { namespace, versions }: Release): Changed[] {
  const named = documents.filter(({ key }) => !versions.some((each) => each.key === key && each.derived));
  return (named.length > 0 ? named : documents).map((each) => ({ ...each, namespace }));
}

function promotionWarnings({ action, documents }: ReleaseChange, { id, versions }: Release): string[] {
  return [
    ...(action === 'promoted' ? [] : [`release ${id} has been promoted since, so this changes it for all consumers`]),
    ...(documents.length < versions.length ? ['the release has other documents, which you may not read'] : []),
  ];
}

/** A document that was changed more than once returns to its state before the first change. */
function targetsBefore(machine: StateMachine, changed: readonly Changed[]): Target[] {
  const spans = new Map<string, { readonly first: Changed; readonly last: Changed }>();
  for (const last of changed) spans.set(fullName(last), { first: spans.get(fullName(last))?.first ?? last, last });
  return [...spans.values()].flatMap(({ first, last }) => {
    const target = targetOf(machine, first, replacedBy(machine, first));
    return target ? { ...target, changedSince: laterChange(machine, last) } : [];
  });
}

function replacedBy(machine: StateMachine, { namespace, key, version, previousVersion }: Changed): Earlier {
  if (previousVersion) return machine.configVersion(namespace, key, previousVersion) ?? 'pruned';
  const before = stateBefore(machine, { namespace, key }, version);
  return typeof before !== 'string' && before.deleted ? before : 'none';
}

/** A later version with the same content, or one that only follows a layer, is no reason to ask. */
function laterChange(machine: StateMachine, { namespace, key, version }: Changed): string | undefined {
  const stable = machine.stableConfig(namespace, key);
  if (!stable || stable.version === version) return undefined;
  const written = machine.configVersion(namespace, key, version);
  if (written && written.deleted === stable.deleted && hasSameOwnContent(stable, written)) return undefined;
  return `${stable.deleted ? 'it was deleted' : `version ${stable.version} was published`} ${signatureOf(stable)}`;
}
