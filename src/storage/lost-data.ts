/** What becomes of a member whose data directory lacks something, and whom no majority of others can help. */
import { readdir, rename } from 'node:fs/promises';
import path from 'node:path';
import { AUDIT_FOLDER } from '../base/audit-folder.js';
import { ExitCode, FatalError } from '../base/errors.js';
import { syncDirectory } from '../base/sync-directory.js';
import { termAfterLoss } from '../core/raft/accepted-loss.js';
import type { DamagedDirectory } from './damage.js';
import { foreign } from './damage.js';
import { LevelStore } from './leveldb.js';
import type { Loss, Store, StoredState } from './store.js';

/** Where a directory that cannot be used is kept, beside the one that takes its place. */
function asideOf(directory: string): string {
  return `${path.resolve(directory)}.damaged`;
}

/** No majority is left that has everything. `others` have lost data, too. */
export function unrecoverable(directory: string, loss: Loss | undefined, others: readonly string[]): FatalError {
  const what = loss?.what ?? 'it was empty, and the cluster is not new';
  const whom =
    others.length === 0
      ? 'no other member is known that has what is missing'
      : `${others.join(' and ')} lost data, too, so no majority has everything`;
  return new FatalError(
    `data directory ${directory}: ${what}; ${whom}. Put back what is missing if there is a copy, or go on with what is left${others.length === 0 ? '' : ', on every member that refuses'}: quorate data accept-loss ${directory}`,
    ExitCode.DATA,
  );
}

/** The cluster went on without changes that are only here. */
export function leftBehind(directory: string, why: string): FatalError {
  return foreign(
    directory,
    `holds changes that the cluster has gone on without, since a loss of data was accepted (${why}): move it away and start this member again, and it catches up from the others`,
  );
}

/**
 * Puts a directory that cannot be used aside, whole, so that the member can begin anew. One that is there from an earlier time stays as it is.
 * @returns where it is now
 * @throws DamagedDirectory when there is one already
 */
export async function setAside(damaged: DamagedDirectory): Promise<string> {
  const aside = asideOf(damaged.directory);
  if (await holdsFiles(aside))
    throw damaged.advise(
      `${aside} was put aside for damage before, and twice means that the disk is ill: check it or take another one, then remove ${aside} and start this member again`,
    );
  await rename(damaged.directory, aside);
  await syncDirectory(path.dirname(aside));
  return aside;
}

/** The other members have the data of a directory that was put aside, but not its audit. Where there is none, or it cannot be moved, the member starts without. */
export async function takeAuditBack(directory: string): Promise<void> {
  await rename(path.join(asideOf(directory), AUDIT_FOLDER), path.join(directory, AUDIT_FOLDER)).catch(() => {});
}

/** What a new directory lacks, if one was put aside: a start that did that may have ended before the new one was made. */
export async function lossOf(directory: string): Promise<Loss | undefined> {
  const aside = asideOf(directory);
  if (!(await holdsFiles(aside))) return undefined;
  return { what: `it begins anew, and what it had is damaged and in ${aside}` };
}

/**
 * Makes a member that has lost data take part again with what is left.
 * @returns what was missing; undefined when nothing is, and nothing was changed
 * @throws FatalError when there is nothing to go on with
 */
export async function acceptLoss(directory: string): Promise<Loss | undefined> {
  if (!(await holdsFiles(directory)))
    throw foreign(directory, 'is empty or not there: name the one that the member refuses');
  let onFatal: (error: FatalError) => void = () => {};
  const failure = new Promise<never>((_resolve, reject) => {
    onFatal = reject;
  });
  failure.catch(() => undefined);
  const store = new LevelStore(directory, { onFatal });
  const stored = await store.open(async (found) => {
    if (!found) throw foreign(directory, 'holds no data of a member');
    return found;
  });
  try {
    if (!stored.hardState.recovering) return undefined;
    await Promise.race([goOn(store, stored), failure]);
    return stored.loss ?? { what: 'it was empty' };
  } finally {
    await store.close();
  }
}

/** Writes that the member of an open store does not recover, in a term in which it cannot have voted. */
export function goOn(store: Store, { hardState }: StoredState): Promise<void> {
  const term = termAfterLoss(hardState.term);
  const after = { ...hardState, term, votedFor: undefined, recovering: false };
  return new Promise((resolve) => {
    store.write({ entries: [], hardState: after, syncHardState: true, applied: [] }, resolve);
  });
}

async function holdsFiles(directory: string): Promise<boolean> {
  const names = await readdir(directory).catch(() => []);
  return names.length > 0;
}
