/** Finds the edits, rollbacks and aborts that someone has made outside the directory, and that an apply would undo. */

import { concurrently } from '../../../base/async/concurrently.js';
import { byline } from '../../../base/documents/provenance.js';
import { endsTemporaryChange, temporaryDocuments } from '../../../base/documents/temporary-change.js';
import { reasonOf } from '../../../client/errors.js';
import type { ConfigDocument, Proposal } from '../../../client/index.js';
import type { ResourceRef } from '../../../core/model/ownership.js';
import { CommandExit } from '../../../terminal/exit-codes.js';
import { time } from '../../../terminal/output/table.js';
import { idOf, type Pending } from '../change.js';
import { namespaceOf } from '../kinds/names.js';
import { type DocumentChange, differencesOf } from './compare.js';
import type { DocumentContext, PlanContext } from './context.js';
import { isFrom, isSuperseded } from './in-progress.js';
import { layersOf } from './stored.js';

export interface OutsideEdits {
  /** A note for each document whose edit the plan would undo. */
  readonly overwritten: ReadonlyMap<string, string>;
  /** True if there is any new edit, including one that the directory now matches. */
  readonly exist: boolean;
}

export async function findOutsideEdits(
  context: DocumentContext,
  pending: ReadonlyMap<string, Pending>,
  proposals: readonly Proposal[],
): Promise<OutsideEdits> {
  const { directory, stored, graph, desired, state } = context;
  const owned = new Set(
    state.resources.flatMap(({ kind, name, directory: owner }) =>
      kind === 'document' && owner === directory.name ? name : [],
    ),
  );
  const changes = [...graph.changes.values()].filter(({ name }) => !pending.has(name));
  const notes = await concurrently(changes, async (change) => {
    const isNew = !change.current && !owned.has(change.name);
    const note = isNew ? undefined : await noteOf(context, change);
    return note ? [[change.name, note] as const] : [];
  });
  const overwritten = new Map(notes.flat());
  for (const [name, note] of overwritten) {
    const temporary = proposals.find((each) => temporaryDocuments(each).includes(name));
    if (owned.has(name)) reportOverwrite(context, { kind: 'document', name }, note, temporary && toEnd(temporary));
  }
  for (const proposal of proposals) reportKeptTemporary(context, proposal);
  const heads = await concurrently(desired.keys(), (name) => stored.head(name));
  return { overwritten, exist: overwritten.size > 0 || heads.some((head) => head && isUnsettled(context, head)) };
}

/** Stops the apply, unless it may overwrite. */
export function reportOverwrite(
  context: PlanContext,
  resource: ResourceRef,
  note: string,
  toKeep = 'to keep that change, make it in the directory too',
): void {
  if (context.directory.manifest.onDrift === 'overwrite' || context.options.overwrite) return;
  stop(context, resource, `applying ${note}; ${toKeep}; to discard it, ${use('--overwrite', context)}`);
}

/** A plan only warns, because it is also used to show drift. */
function stop({ directory, options, problems, warnings }: PlanContext, resource: ResourceRef, why: string): void {
  const message = `${idOf(resource)}: ${why}`;
  if (options.applies) problems.add(directory.locationOf(resource), message, CommandExit.PRECONDITION);
  else warnings.push(message);
}

/** Overwriting one document of a temporary change cancels the revert of those that the directory does not declare. */
function reportKeptTemporary(context: DocumentContext, proposal: Proposal): void {
  const { graph, desired, options } = context;
  const names = temporaryDocuments(proposal);
  const name = names.find((each) => graph.changes.has(each));
  const kept = names.find((each) => !graph.changes.has(each) && !desired.has(each));
  if (!name || !kept || options.keepTemporary) return;
  const why = `applying makes the temporary value of ${kept} permanent; ${toEnd(proposal)}, or ${use('--keep-temporary', context)}`;
  stop(context, { kind: 'document', name }, why);
}

/** A saved plan fixes the options. */
function use(flag: string, { options }: PlanContext): string {
  return `${options.plan === undefined ? 'use' : 'plan again with'} ${flag}`;
}

function toEnd({ id, untilMs = 0 }: Proposal): string {
  return `wait until the temporary change ends at ${time(untilMs)}, or end it with "quorate config withdraw ${id}"`;
}

function isUnsettled({ directory, state }: DocumentContext, version: ConfigDocument): boolean {
  return version.revision > state.settledRevision && !isFrom(directory.name, version);
}

async function noteOf(context: DocumentContext, change: DocumentChange): Promise<string | undefined> {
  const history = await context.cluster.client.config
    .history(change.name, { withoutValues: true })
    .catch(ignoreMissing);
  const stable = history.filter(({ release }) => release === 0);
  const edit = await lastOwnEdit(context, stable);
  if (!edit) return abortNote(context, change, history);
  const kind = edit.deleted ? 'deletion' : edit.rollbackTo ? 'rollback' : 'edit';
  return `overwrites the ${kind} ${signature(byline(edit), edit.publishedAtMs, edit.comment)}`;
}

/** Skips the versions that only follow a layer, because the document's file does not undo those, and edits that are gone. */
async function lastOwnEdit(context: DocumentContext, newestFirst: readonly ConfigDocument[]) {
  const settled = newestFirst.find((version) => !isUnsettled(context, version));
  let [version] = newestFirst;
  while (version && isUnsettled(context, version)) {
    const current = version;
    const earlier = newestFirst.slice(newestFirst.indexOf(current) + 1);
    const restored = earlier.find((each) => each.version === current.rollbackTo);
    if (endsTemporaryChange(current)) version = current.deleted ? earlier.find(({ deleted }) => deleted) : restored;
    else if (settled && (restored === settled || (await hasSameOwnPart(context, current, settled)))) return undefined;
    else if (current.layers && earlier[0] && (await hasSameOwnPart(context, current, earlier[0]))) [version] = earlier;
    else return current;
  }
  return undefined;
}

async function hasSameOwnPart({ stored }: DocumentContext, a: ConfigDocument, b: ConfigDocument): Promise<boolean> {
  if (a.deleted || b.deleted) return a.deleted === b.deleted;
  if (a.forgotten || b.forgotten || a.contentType !== b.contentType) return false;
  if (!a.layers || !b.layers) return !a.layers && !b.layers && a.sha256 !== '' && a.sha256 === b.sha256;
  const ownPart = async (version: ConfigDocument) => {
    const { own, merge } = await stored.source(version);
    return JSON.stringify([own, merge, layersOf(version)]);
  };
  return (await ownPart(a)) === (await ownPart(b));
}

/** The cluster itself rejects content that canary analysis has rolled back, but not content that a person has. */
async function abortNote(
  { cluster, stored }: DocumentContext,
  { name, desired }: DocumentChange,
  [newest]: readonly ConfigDocument[],
): Promise<string | undefined> {
  if (!newest?.release) return undefined;
  const release = await cluster.client.config.releases.get({ namespace: namespaceOf(name), id: newest.release });
  if (release.state !== 'TAKEN_BACK' || release.byGuard || isSuperseded(release)) return undefined;
  const isSame =
    desired && !newest.deleted
      ? (await differencesOf(stored, newest, desired)).length === 0
      : !desired && newest.deleted;
  if (!isSame) return undefined;
  const who = byline({ author: release.movedBy, user: release.movedByUser });
  return `repeats release ${release.id}, which was aborted ${signature(who, release.movedAtMs, release.why)}`;
}

function signature(who: string, atMs: number, comment: string): string {
  return `by ${who || 'an anonymous user'} at ${time(atMs)}${comment && ` (${JSON.stringify(comment.slice(0, 100))})`}`;
}

function ignoreMissing(error: unknown): readonly ConfigDocument[] {
  if (reasonOf(error) !== 'CONFIG_NOT_FOUND') throw error;
  return [];
}
