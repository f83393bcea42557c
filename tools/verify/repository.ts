/** Reads commits, and checks one out beside the developer's working tree. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

export interface Range {
  readonly from: string;
  readonly to: string;
}

export class Repository {
  constructor(readonly directory: string) {}

  git(...args: string[]): string {
    return execFileSync('git', args, { cwd: this.directory, encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 28 });
  }

  /** Returns a commit's full hash. */
  resolve(revision: string): string {
    try {
      return this.git('rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`).trim();
    } catch {
      throw new Error(`${JSON.stringify(revision)} is not a commit in ${this.directory}`);
    }
  }

  /** Resolves `A..B` or `A...B` to the commits that are in B but not in A. B defaults to HEAD, also after a lone A. */
  resolveRange(text: string): Range {
    const [first, second, ...rest] = text.split(/\.{2,3}/);
    if (!first || rest.length > 0) throw new Error(`${JSON.stringify(text)} is not a range, such as main..HEAD`);
    const to = this.resolve(second || 'HEAD');
    return { from: this.git('merge-base', this.resolve(first), to).trim(), to };
  }

  /** Returns every match of an extended regular expression in these files of a commit. */
  grep(pattern: string, commit: string, files: readonly string[]): { file: string; match: string }[] {
    // Git would search all files.
    if (files.length === 0) return [];
    const options = ['--only-matching', '--null', '--no-line-number', '--no-column', '--no-color', '--extended-regexp'];
    try {
      const lines = this.git('grep', ...options, pattern, commit, '--', ...files).matchAll(/^\w+:(.+)\0(.+)$/gm);
      return [...lines].map(([, file = '', match = '']) => ({ file, match }));
    } catch (error) {
      // Exit code 1 means that nothing matched.
      if ((error as { status?: number }).status === 1) return [];
      throw error;
    }
  }

  get hasUncommittedChanges(): boolean {
    return this.git('status', '--porcelain') !== '';
  }

  /** Checks out a commit in a new temporary directory. */
  addWorktree(commit: string): Repository {
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-verify-'));
    // Some tasks run programs as another user.
    chmodSync(directory, 0o755);
    this.git('worktree', 'add', '--detach', directory, commit);
    return new Repository(directory);
  }

  removeWorktree({ directory }: Repository): void {
    rmSync(directory, { recursive: true, force: true });
    this.git('worktree', 'prune');
  }
}
