/**
 * Finds the other entries of a change, and the entry that has undone one. Nothing is stored for this in the earlier entry,
 * so it also works for those from before feature level `fullTimeline`.
 */
import type { ChangeEntry, DocumentChange, ReleaseChange } from '../../model/change-entry.js';
import { type DocumentName, fullName } from '../../model/config-keys.js';
import type { FairLog } from './fair-log.js';

type Entries = Pick<FairLog<ChangeEntry>, 'tagged' | 'sameRevision'>;
type DocumentEntry = ChangeEntry & DocumentChange;

export function tagsOf(entry: ChangeEntry): string[] {
  const tags = entry.undoes?.map((id) => `undoes ${id}`) ?? [];
  if (entry.group) tags.push(`group ${entry.group}`);
  if (entry.kind === 'release') tags.push(`release ${entry.release}`);
  if (entry.kind === 'document' && (entry.rollbackTo || entry.undoesCreation)) tags.push(`rollback ${fullName(entry)}`);
  return tags;
}

/** Without a stored group, a change is what one revision did on purpose. */
export function groupIdOf(entry: ChangeEntry): string {
  return entry.group ?? (standsAlone(entry) ? `entry-${entry.id}` : `revision-${entry.revision}`);
}

/** An outage is the effect of a change, not a part of it. A change of users or members has no revision of its own. */
function standsAlone(entry: ChangeEntry): boolean {
  return 'service' in entry ? entry.automatic === true : entry.kind === 'quota' || entry.namespace === '';
}

export function entriesOfGroup(entries: Entries, entry: ChangeEntry): ChangeEntry[] {
  if (entry.group) return entries.tagged(`group ${entry.group}`);
  return standsAlone(entry) ? [entry] : entries.sameRevision(entry).filter((each) => !standsAlone(each));
}

export function entriesOfRelease(entries: Entries, id: number): ChangeEntry[] {
  return entries.tagged(`release ${id}`);
}

/** Returns true if the entry returns its subject to an earlier state, by an undo, a rollback or an abort. */
export function isDirectUndo(entry: ChangeEntry): boolean {
  if (entry.kind === 'document') return Boolean(entry.rollbackTo || entry.undoesCreation);
  if (entry.kind === 'release') return entry.action === 'aborted' || entry.action === 'rolled_back';
  return Boolean(entry.undoes?.length);
}

/** Also true for a document that has followed the rollback of a layer. */
export function isUndo(entries: Entries, entry: ChangeEntry): boolean {
  if (isDirectUndo(entry) || entry.kind !== 'document' || !entry.layers) return isDirectUndo(entry);
  return documentsBeside(entries, entry, entry.layers).some((layer) => isUndo(entries, layer));
}

/** An undo that has been undone itself does not count. */
export function undoOf(entries: Entries, entry: ChangeEntry): ChangeEntry | undefined {
  if (entry.kind === 'document') return entry.layers ? undoOfDependent(entries, entry) : rollbackPast(entries, entry);
  if (entry.kind === 'release') return undoOfRelease(entries, entry);
  const lastUndoOf = ({ id }: ChangeEntry) => entries.tagged(`undoes ${id}`).at(-1);
  let isUndone = false;
  for (let undo = lastUndoOf(entry); undo; undo = lastUndoOf(undo)) isUndone = !isUndone;
  return isUndone ? lastUndoOf(entry) : undefined;
}

/** Follows the current version's ancestry backward. Each rollback in it skips the versions after its target. */
function rollbackPast(entries: Entries, entry: DocumentEntry): ChangeEntry | undefined {
  let ancestor = Number.POSITIVE_INFINITY;
  for (const rollback of entries.tagged(`rollback ${fullName(entry)}`).reverse()) {
    if (rollback.id <= entry.id) break;
    if (rollback.kind !== 'document' || rollback.version > ancestor) continue;
    ancestor = rollback.rollbackTo ?? 0;
    if (ancestor < entry.version) return rollback;
  }
  return undefined;
}

/** A dependent's own rollback is merged with the current layers, so only a rollback of those undoes their change. */
function undoOfDependent(entries: Entries, entry: DocumentEntry): ChangeEntry | undefined {
  const undo = undoOfAll(entries, entry, entry.layers ?? []);
  return undo && documentsBeside(entries, undo, [entry])[0];
}

function undoOfRelease(entries: Entries, entry: ChangeEntry & ReleaseChange): ChangeEntry | undefined {
  const { id, namespace, release, documents } = entry;
  const last = entriesOfRelease(entries, release).at(-1);
  if (last?.action === 'aborted' || last?.action === 'rolled_back') return last.id > id ? last : undefined;
  const names = documents.map(({ key }) => ({ namespace, key }));
  return last?.action === 'promoted' ? undoOfAll(entries, last, names) : undefined;
}

/** Returns the last undo, if all the versions that these documents got in the entry's revision are undone. */
function undoOfAll(entries: Entries, entry: ChangeEntry, names: readonly DocumentName[]): ChangeEntry | undefined {
  let last: ChangeEntry | undefined;
  for (const document of documentsBeside(entries, entry, names)) {
    const undo = undoOf(entries, document);
    if (!undo) return undefined;
    if (!last || undo.id > last.id) last = undo;
  }
  return last;
}

function documentsBeside(entries: Entries, entry: ChangeEntry, names: readonly DocumentName[]): ChangeEntry[] {
  const wanted = new Set(names.map(fullName));
  return entries.sameRevision(entry).filter((each) => each.kind === 'document' && wanted.has(fullName(each)));
}
