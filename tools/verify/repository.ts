/** Reads commits, and checks one out beside the developer's working tree. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

export class Repository {
  constructor(readonly directory: string) {}

  git(...args: string[]): string {
    return execFileSync('git', args, { cwd: this.directory, encoding: 'utf8', stdio: 'pipe' });
  }

  /** The full hash of the commit that is checked out. */
  get head(): string {
    return this.git('rev-parse', 'HEAD').trim();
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
