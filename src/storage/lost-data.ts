/** Handles a member that has lost data, including the case where no majority has intact data to restore it from. */

import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { ExitCode, FatalError } from '../base/errors.js';
import { AUDIT_DIRECTORY } from '../base/settings/audit-directory.js';
import { volumeProblemOf } from '../base/system/file-errors.js';
import { renamePath } from '../base/system/platform.js';
import { syncDirectory } from '../base/system/sync-directory.js';
import { saveFirstHint } from '../base/text/rebuild-hint.js';
import { shellWord } from '../base/text/shell-word.js';
import { termAfterLoss } from '../core/raft/accepted-loss.js';
import type { CorruptDirectory, MemberDirectory } from './corruption.js';
import { foreignDirectoryError } from './corruption.js';
import { LevelStore } from './leveldb.js';
import type { DataLoss, Store, StoredState } from './store.js';

/** Returns the sibling path to which a corrupt data directory is moved. */
function quarantinePathOf(directory: string): string {
  return `${path.resolve(directory)}.damaged`;
}

/**
 * The error for when no majority has intact data.
 * @param others the other members that have also lost data
 * @param holders the members that are known to have any data left
 */
export function unrecoverable(
  { name, dataDirectory: directory }: MemberDirectory,
  loss: DataLoss | undefined,
  others: readonly string[],
  holders: readonly string[],
): FatalError {
  const what = loss?.what ?? 'it was empty, but the cluster is not new';
  const whom =
    others.length === 0
      ? 'no other known member has the missing data'
      : `${others.join(' and ')} also lost data, so no majority has a complete copy`;
  // A directory that was moved aside as corrupt makes its member recover, which keeps its peers from bootstrapping.
  const leftovers = [name, ...others].sort().map((each) => `${each}.damaged`);
  const startOver =
    holders.length === 0 && others.length > 0
      ? ` To start a new, empty cluster, move away every member's data directory, and any ${leftovers.join(' or ')} beside them.`
      : '';
  return new FatalError(
    `data directory ${directory}: ${what}; ${whom}.${startOver} Restore the missing files if you have a copy, or continue with the remaining data by running this for ${name}${others.length === 0 ? '' : ' and likewise for every other member that fails to start'}, and starting ${others.length === 0 ? 'it' : 'them'} again: quorate data accept-loss ${shellWord(directory)}`,
    ExitCode.DATA,
  );
}

/** The error for a member whose applied changes the cluster has discarded, through accepted data loss or a rollback. */
export function divergedError({ name, dataDirectory }: MemberDirectory, reason: string): FatalError {
  return foreignDirectoryError(
    dataDirectory,
    `contains changes that the cluster discarded (${reason}), because data loss was accepted or a member lost writes unnoticed. ${saveFirstHint}. Then move it aside and restart ${name}, which will then catch up from the others`,
  );
}

/**
 * Moves a corrupt data directory aside so that the member can start empty. Never overwrites one that was moved earlier.
 * @returns the directory's new path
 * @throws CorruptDirectory if an earlier one is still there, or if the directory cannot be renamed
 */
export async function quarantine(damaged: CorruptDirectory, name: string): Promise<string> {
  const aside = quarantinePathOf(damaged.directory);
  if (await holdsFiles(aside))
    throw damaged.withAdvice(
      `${aside} was already moved aside because it was corrupt, and repeated corruption suggests a failing disk: check or replace the disk, then, if a majority of the members is healthy without ${name}, remove ${aside} and restart ${name}`,
    );
  await renamePath(damaged.directory, aside).catch((error: NodeJS.ErrnoException) => {
    const volume = volumeProblemOf(error);
    if (volume)
      throw damaged.withAdvice(
        `the directory could not be moved aside (${volume.cause}): ${volume.remedy} and restart this member`,
      );
    throw damaged.withAdvice(
      `the directory could not be moved aside (${error.code}), for example because it is a mount point: if a majority of the members is healthy, move its contents elsewhere and restart ${name}, which will then catch up from the others`,
    );
  });
  await syncDirectory(path.dirname(aside));
  return aside;
}

/** Moves the audit log back from a corrupt directory, because the other members have no copy of it. Best effort. */
export async function restoreAuditLog(directory: string): Promise<void> {
  await renamePath(
    path.join(quarantinePathOf(directory), AUDIT_DIRECTORY),
    path.join(directory, AUDIT_DIRECTORY),
  ).catch(() => {});
}

/**
 * Returns the data loss to record in a new directory if a corrupt one was moved aside. It checks the disk, because the
 * member may have crashed between moving the old directory and creating the new one.
 */
export async function lossOf(directory: string): Promise<DataLoss | undefined> {
  const aside = quarantinePathOf(directory);
  if (!(await holdsFiles(aside))) return undefined;
  return { what: `it was recreated because the previous data was corrupt and was moved to ${aside}` };
}

/**
 * Lets a member that has lost data vote again with its remaining data.
 * @returns the loss, or undefined if there was none and nothing was changed
 * @throws FatalError if the directory has no usable data
 */
export async function acceptLoss(directory: string): Promise<DataLoss | undefined> {
  if (!(await holdsFiles(directory)))
    throw foreignDirectoryError(
      directory,
      'is empty or does not exist: specify the data directory of the member that fails to start',
    );
  let onFatal: (error: FatalError) => void = () => {};
  const failure = new Promise<never>((_resolve, reject) => {
    onFatal = reject;
  });
  failure.catch(() => undefined);
  const store = new LevelStore(directory, { onFatal });
  const stored = await store.open(async (found) => {
    if (!found) throw foreignDirectoryError(directory, 'contains no member data');
    return found;
  });
  try {
    if (!stored.hardState.recovering) return undefined;
    await Promise.race([endRecovery(store, stored), failure]);
    return stored.loss ?? { what: 'it was empty' };
  } finally {
    await store.close();
  }
}

/** Clears the store's recovering flag and moves it to a term in which the member cannot have voted. */
export function endRecovery(store: Store, { hardState }: StoredState): Promise<void> {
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
