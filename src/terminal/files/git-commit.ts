/** Finds the Git commit that a file or directory comes from, for the history of the documents published from it. */

import { existsSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { DIRTY_SUFFIX, isCommit } from '../../base/documents/provenance.js';
import { isIgnoredFile } from '../folder/file-names.js';
import type { Terminal } from '../terminal.js';

const gitTimeoutMs = 10_000;
/** Git sets these for its hooks. They would point at the hook's repository instead of the file's. */
const repositoryVariables = /^GIT_(?:DIR|WORK_TREE|INDEX_FILE|PREFIX|COMMON_DIR)$/;

/**
 * Returns the hash of HEAD, followed by `-dirty` if `target` differs from that commit. A directory also differs if it
 * has untracked or ignored files, except for hidden and backup files. Changes elsewhere in the repository do not count.
 * Returns undefined if Git does not track `target`, is not installed, or fails.
 */
export async function gitCommitOf(target: string, { environment }: Terminal): Promise<string | undefined> {
  try {
    // The content of a symbolic link comes from the file that it points to.
    const real = realpathSync(target);
    const [directory, pathspec] = statSync(real).isDirectory()
      ? [real, '.']
      : [path.dirname(real), path.basename(real)];
    if (!isInRepository(directory)) return undefined;
    const git = (...words: string[]) => runGit(directory, environment, [...words, '--', pathspec]);
    const [[head = ''], files, changed] = await Promise.all([
      runGit(directory, environment, ['rev-parse', '--verify', 'HEAD']),
      git('ls-files', '-z', '-v', '--cached', '--others'),
      git('diff', '-z', '--name-only', '--no-ext-diff', '--no-renames', 'HEAD'),
    ]);
    const commit = head.trim();
    const isUntracked = (line: string) => line.startsWith('? ');
    if (!isCommit(commit) || files.every(isUntracked)) return undefined;
    // Only H is a file that Git compares. It does not look at one that is marked assume-unchanged or skip-worktree.
    const isUnverified = (line: string) =>
      isUntracked(line) ? !line.slice(2).split('/').some(isIgnoredFile) : !line.startsWith('H ');
    return changed.length > 0 || files.some(isUnverified) ? commit + DIRTY_SUFFIX : commit;
  } catch {
    return undefined;
  }
}

/** Returns undefined if the repository of `target` does not have the commit, or if Git fails. */
export async function describeCommit(target: string, commit: string, { environment }: Terminal) {
  try {
    const real = realpathSync(target);
    const directory = statSync(real).isDirectory() ? real : path.dirname(real);
    if (!isCommit(commit) || !isInRepository(directory)) return undefined;
    const format = ['-z', '--no-show-signature', '--encoding=UTF-8', '--format=%an%n%s'];
    const [text = ''] = await runGit(directory, environment, [
      'log',
      '-1',
      ...format,
      commit.replace(DIRTY_SUFFIX, ''),
      '--',
    ]);
    const [commitAuthor, subject] = text.split('\n');
    return { commitAuthor, subject };
  } catch {
    return undefined;
  }
}

/** Avoids starting Git in vain. On a Mac without it, that opens an installation dialog. */
export function isInRepository(directory: string): boolean {
  const parent = path.dirname(directory);
  return existsSync(path.join(directory, '.git')) || (parent !== directory && isInRepository(parent));
}

/** Returns the NUL-separated entries of the output. */
export async function runGit(
  cwd: string,
  environment: Terminal['environment'],
  words: readonly string[],
): Promise<string[]> {
  const { execFile } = await import('node:child_process');
  const env = Object.fromEntries(Object.entries(environment).filter(([name]) => !repositoryVariables.test(name)));
  const args = ['--no-optional-locks', '--literal-pathspecs', '-c', 'core.fsmonitor=false', ...words];
  return new Promise((resolve, reject) => {
    execFile('git', args, { cwd, env, timeout: gitTimeoutMs, maxBuffer: 64 << 20 }, (error, output) =>
      error ? reject(error) : resolve(output.split('\0').filter(Boolean)),
    );
  });
}
