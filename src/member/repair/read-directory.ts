import { ExitCode, FatalError } from '../../base/errors.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import { foreignDirectoryError } from '../../storage/corruption.js';
import { type Contents, readContents } from './contents.js';
import { ReadableFiles } from './readable-files.js';

/** @throws FatalError if the directory has no data or was written by a newer version */
export async function readDirectory(
  directory: string,
): Promise<{ readonly files: ReadableFiles; readonly contents: Contents }> {
  const files = await ReadableFiles.read(directory);
  if (!files.isDatabase)
    throw new FatalError(
      `${directory} is not a data directory: specify a member's directory, such as data/n1`,
      ExitCode.DATA,
    );
  const contents = await readContents(files);
  const format = contents.identity?.format ?? 0;
  if (format > KNOWN_LEVEL)
    throw foreignDirectoryError(
      directory,
      `was written by a newer version of Quorate (format ${format}; this version supports up to ${KNOWN_LEVEL}): use that version or a later one`,
    );
  return { files, contents };
}
