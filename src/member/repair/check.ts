/** Checks a data directory for corruption without modifying it. */
import { describeSurplus } from '../../storage/corruption.js';
import { planRepair } from '../../storage/leveldb-files/repair.js';
import { UnreadableFile } from '../../storage/leveldb-files/unreadable.js';
import type { Contents } from './contents.js';
import { readUnused } from './in-use.js';
import { losses } from './losses.js';
import { readDirectory } from './read-directory.js';
import type { FileState } from './readable-files.js';

export interface CheckResult {
  readonly files: readonly FileState[];
  readonly contents: Contents;
  /** One message per problem. Empty if a member can start from the directory. */
  readonly problems: readonly string[];
  /** Names of the other members in the stored membership. */
  readonly others: readonly string[];
}

/** @throws FatalError if the directory is unreadable, is not a data directory, or is in use */
export function checkDirectory(directory: string): Promise<CheckResult> {
  return readUnused(directory, async () => {
    const {
      files: { files },
      contents,
    } = await readDirectory(directory);
    const problems = losses(files, contents);
    if (contents.machine.surplus > 0) problems.push(describeSurplus(contents.machine.surplus));
    const startupError = await startupErrorOf(directory);
    if (problems.length === 0 && startupError !== undefined) problems.push(startupError);
    const records = (contents.machine.state ?? contents.start)?.membership.records ?? [];
    const others = records.filter(({ id }) => id !== contents.identity?.memberId).map(({ name }) => name);
    return { files, contents, problems, others: others.sort() };
  });
}

/** Returns the error that a member would report about the files at startup, if any. */
async function startupErrorOf(directory: string): Promise<string | undefined> {
  try {
    await planRepair(directory);
    return undefined;
  } catch (error) {
    if (error instanceof UnreadableFile) return error.message;
    throw error;
  }
}
