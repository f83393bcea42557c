/** Lists the entries that an undo leaves in effect, so that "nothing to undo" never hides the change at fault. */
import { whyNotUndoable } from '../../core/machine/changes/declarations.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import { namespaceKey } from '../../core/model/namespace-settings.js';
import { settingsKey } from '../../core/model/registry-keys.js';
import { isOpen } from '../../core/model/releases/release.js';
import type { LeftEntry } from '../../wire/proto/plain-undo.js';
import type { Access } from '../call/access.js';
import { describeEntry } from '../changes/describe.js';
import { scan } from '../changes/scan.js';
import { visiblePart } from '../changes/visibility.js';
import { covers, type Selection, selects } from './targets.js';

export interface Left {
  readonly left: LeftEntry[];
  readonly moreLeft: number;
}

const maxListed = 100;

/** Returns the reason why nobody can undo the entry, with what to do instead. */
export function obstacleTo(machine: StateMachine, entry: ChangeEntry): string | undefined {
  if (isOfRemovedNamespace(machine, entry)) return `the namespace ${entry.namespace} has been removed`;
  const { releases } = machine;
  const isGone = entry.kind === 'release' && !releases.get(entry.namespace, entry.release);
  return whyNotUndoable(entry) ?? (isGone ? 'the release is no longer retained' : undefined);
}

/** The removal may have been interrupted, or its entry evicted. Nothing else deletes settings. */
function isOfRemovedNamespace(machine: StateMachine, entry: ChangeEntry): boolean {
  const { namespace } = entry;
  if (entry.kind === 'namespace') return false;
  if (machine.changeLog.wasRemovedAfter(entry)) return true;
  if (entry.kind === 'settings') return !currentVersion(machine, settingsKey(namespace, entry.service));
  return entry.kind === 'policy' && entry.action === 'changed' && !currentVersion(machine, namespaceKey(namespace));
}

/** Returns true if the entry records a consequence, not something that anybody changed. */
export function isEffect(entry: ChangeEntry): boolean {
  return entry.kind === 'outage' || entry.kind === 'failover' || entry.action === 'self_drained';
}

/**
 * If there are too many, documents and the entries that cannot be undone give way, because they come in thousands.
 * @param obstacles why this caller cannot undo an entry that others can, by its ID
 */
export function leftOf(call: Access, entries: readonly ChangeEntry[], obstacles?: ReadonlyMap<number, string>): Left {
  const isMinor = (entry: ChangeEntry) => entry.kind === 'document' || whyNotUndoable(entry) !== undefined;
  const listed = [...entries.filter((each) => !isMinor(each)), ...entries.filter(isMinor)].slice(0, maxListed);
  const left = listed
    .sort((a, b) => b.id - a.id)
    .map((entry) => {
      const obstacle = obstacleTo(call.machine, entry) ?? obstacles?.get(entry.id);
      const { id, summary } = describeEntry(entry, call.permissions);
      return { id, summary, undoable: !obstacle, remedy: obstacle ?? `quorate undo ${id}` };
    });
  return { left, moreLeft: entries.length - left.length };
}

/**
 * Lists what a rollback to a time leaves of the later entries of its namespace, and of those of the whole cluster.
 * @param undone the entries that it undoes besides those of the selection
 */
export async function leftSince(
  call: Access,
  selection: Selection,
  atMs: number,
  undone: readonly ChangeEntry[],
): Promise<Left> {
  const { changeLog, releases } = call.machine;
  const found = new Map<number, ChangeEntry>();
  const seenReleases = new Set<number>();
  await scan(changeLog.before(), (stored) => {
    const { namespace } = stored;
    if (stored.atMs <= atMs || (namespace !== '' && namespace !== selection.namespace) || isEffect(stored)) return;
    const entry = visiblePart(changeLog, stored, call.permissions);
    if (!entry || covers(selection, entry)) return;
    if (entry.kind === 'release') {
      // A promoted release has an entry for each document, and an aborted one has left nothing.
      const release = !seenReleases.has(entry.release) && releases.get(namespace, entry.release);
      seenReleases.add(entry.release);
      if (!release || !isOpen(release)) return;
    }
    if (entry.kind === 'document' && entry.layers?.every((layer) => selects(selection, layer))) return;
    const undo = changeLog.undoneBy(stored);
    // An entry and its undo cancel out. Advice to undo the undo would bring the change back.
    if (!undo) found.set(entry.id, entry);
    else if (!goesFurtherBack(undo, entry)) found.delete(undo.id);
  });
  for (const { id } of undone) found.delete(id);
  return leftOf(call, [...found.values()]);
}

function goesFurtherBack(undo: ChangeEntry, entry: ChangeEntry): boolean {
  if (undo.kind !== 'document' || entry.kind !== 'document' || undo.layers) return false;
  return (undo.rollbackTo ?? 0) < (entry.previousVersion ?? 0);
}
