/** Identifies the source code that a result belongs to. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

export interface Source {
  /** The abbreviated commit, followed by `+` if there are uncommitted changes. */
  readonly commit: string;
  /** Git's hash of all files that are not ignored, whether they are committed or not. */
  readonly tree: string;
}

export function sourceOf(checkout: string): Source {
  const git = (args: string[], env = process.env) =>
    execFileSync('git', args, { cwd: checkout, env, encoding: 'utf8' }).trim();
  const [index = '', committed, commit = ''] = git(['rev-parse', '--git-path', 'index', 'HEAD^{tree}', 'HEAD']).split(
    '\n',
  );
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-index-'));
  try {
    // Use a copy of the index, to leave the user's staged changes alone.
    const env = { ...process.env, GIT_INDEX_FILE: path.join(directory, 'index') };
    cpSync(path.resolve(checkout, index), env.GIT_INDEX_FILE, { preserveTimestamps: true });
    git(['add', '--all'], env);
    const tree = git(['write-tree'], env);
    return { commit: commit.slice(0, 8) + (tree === committed ? '' : '+'), tree };
  } finally {
    rmSync(directory, { recursive: true });
  }
}
