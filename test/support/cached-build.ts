/**
 * Keeps builds in the user's cache directory, because `npm run verify -- all` starts from a fresh worktree. A build's
 * directory is named after a hash of its inputs, so it cannot go stale. The cache can be deleted between runs.
 */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';

export const buildCache = path.join(
  process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache'),
  'quorate-verify',
  'builds',
);

export interface Build {
  readonly project: string;
  /** The files and directories that the build reads, relative to the project. */
  readonly inputs: readonly string[];
  /** Everything else that decides the result, such as the command line. */
  readonly settings: readonly string[];
}

/** Returns the directory that holds the build's result after `buildOnce()`. */
export function directoryOf({ project, inputs, settings }: Build): string {
  const contentsOf = (name: string): unknown => {
    const file = path.join(project, name);
    if (statSync(file).isFile()) return [name, readFileSync(file, 'base64')];
    return readdirSync(file)
      .sort()
      .map((entry) => contentsOf(path.join(name, entry)));
  };
  const hash = createHash('sha256').update(JSON.stringify([settings, inputs.map(contentsOf)]));
  return path.join(buildCache, `${path.basename(project)}-${hash.digest('hex').slice(0, 16)}`);
}

/** Unless the build is cached, calls `run` with a copy of the inputs. That directory is renamed afterwards. */
export async function buildOnce(build: Build, run: (directory: string) => Promise<unknown>): Promise<void> {
  const directory = directoryOf(build);
  if (existsSync(directory)) return;
  mkdirSync(buildCache, { recursive: true });
  const partial = mkdtempSync(`${directory}-partial-`);
  try {
    for (const name of build.inputs)
      cpSync(path.join(build.project, name), path.join(partial, name), { recursive: true });
    await run(partial);
    // Another process may have finished the same build meanwhile.
    if (!existsSync(directory)) renameSync(partial, directory);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}
