/** Finds the edits, rollbacks and aborts that someone has made outside the directory, and that an apply would undo. */

import { concurrently } from '../../../base/async/concurrently.js';
import { byline } from '../../../base/documents/provenance.js';
import { reasonOf } from '../../../client/errors.js';
import type { ConfigDocument } from '../../../client/index.js';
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
  for (const [name, note] of overwritten)
    if (owned.has(name)) reportOverwrite(context, { kind: 'document', name }, note);
  const heads = await concurrently(desired.keys(), (name) => stored.head(name));
  return { overwritten, exist: overwritten.size > 0 || heads.some((head) => head && isUnsettled(context, head)) };
}

/** Stops the apply, if the manifest asks for that. A plan only warns, because it is also used to show drift. */
export function reportOverwrite(
  { directory, options, problems, warnings }: PlanContext,
  resource: ResourceRef,
  note: string,
): void {
  if (directory.manifest.onDrift !== 'stop' || options.overwrite) return;
  const message = `${idOf(resource)}: applying ${note}, but onDrift is "stop": make the same change in the directory, or use --overwrite`;
  if (options.applies) problems.add(directory.locationOf(resource), message, CommandExit.PRECONDITION);
  else warnings.push(message);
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

/** Skips the versions that only follow a layer, because the document's file does not undo those. */
async function lastOwnEdit(context: DocumentContext, newestFirst: readonly ConfigDocument[]) {
  const ownPart = async (version: ConfigDocument) => {
    const { own, merge } = await context.stored.source(version);
    return JSON.stringify([own, merge, layersOf(version)]);
  };
  for (const [at, version] of newestFirst.entries()) {
    if (!isUnsettled(context, version)) break;
    const before = newestFirst[at + 1];
    if (!version.layers || !before?.layers || (await ownPart(version)) !== (await ownPart(before))) return version;
  }
  return undefined;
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
