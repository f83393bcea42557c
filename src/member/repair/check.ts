/** Looks whether a data directory is whole. Only reads. */
import { examine } from '../../storage/leveldb-files/mend.js';
import { UnreadableFile } from '../../storage/leveldb-files/unreadable.js';
import type { Contents } from './contents.js';
import { readUnused } from './in-use.js';
import { losses } from './losses.js';
import { readDirectory } from './read-directory.js';
import type { FileState } from './readable-files.js';

export interface Checked {
  readonly files: readonly FileState[];
  readonly contents: Contents;
  /** What is wrong, as sentences; none: a member can start with it. */
  readonly problems: readonly string[];
  /** The other members that it knows of. */
  readonly others: readonly string[];
}

/** @throws FatalError when it cannot be read, is no data directory, or a member runs there */
export function checkDirectory(directory: string): Promise<Checked> {
  return readUnused(directory, async () => {
    const {
      files: { files },
      contents,
    } = await readDirectory(directory);
    const problems = losses(files, contents);
    const refusal = await refusalOf(directory);
    if (problems.length === 0 && refusal !== undefined) problems.push(refusal);
    const records = (contents.machine.state ?? contents.start)?.membership.records ?? [];
    const others = records.filter(({ id }) => id !== contents.identity?.memberId).map(({ name }) => name);
    return { files, contents, problems, others: others.sort() };
  });
}

/** What a member that is started there would find wrong with the files. */
async function refusalOf(directory: string): Promise<string | undefined> {
  try {
    await examine(directory);
    return undefined;
  } catch (error) {
    if (error instanceof UnreadableFile) return error.message;
    throw error;
  }
}
