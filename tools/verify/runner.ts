/** Runs tasks one at a time on one commit, in a worktree of their own, after installing their prerequisites. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Command } from '../tasks.mjs';
import { execute } from './execute.js';
import type { Repository } from './repository.js';
import type { Outcome, Results } from './results.js';
import { findSkip } from './skips.js';

export interface Prerequisite {
  readonly name: string;
  /** Succeeds if the prerequisite is met. Without a check, the installation always runs and must be incremental. */
  readonly check?: Command;
  readonly install?: readonly Command[];
}

export interface Job {
  readonly name: string;
  readonly command: Command;
  readonly needs: readonly Prerequisite[];
}

export interface RunnerOptions {
  readonly repository: Repository;
  readonly commit: string;
  readonly results: Results;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
  /** Applies to each command, and only catches hangs. */
  readonly timeoutMs: number;
}

export async function runJobs(jobs: readonly Job[], options: RunnerOptions): Promise<void> {
  if (jobs.length === 0) return;
  const { repository, commit, results, signal, report } = options;
  const worktree = repository.addWorktree(commit);
  const runner = new Runner(worktree, options);
  for (const job of jobs) await runner.run(job);
  // Some tasks leave their programs' logs beside the tests.
  if (!signal.aborted && jobs.some(({ name }) => results.get(name)?.status === 'failed'))
    report(`kept the worktree of the failed tasks; remove it with: git worktree remove --force ${worktree.directory}`);
  else repository.removeWorktree(worktree);
}

class Runner {
  /** The reason why a prerequisite is missing, or undefined if it is met. */
  private readonly missing = new Map<Prerequisite, string | undefined>();

  constructor(
    private readonly worktree: Repository,
    private readonly options: RunnerOptions,
  ) {}

  async run(job: Job): Promise<void> {
    const { commit, results, signal, report } = this.options;
    const missing = await this.firstMissing(job.needs);
    if (signal.aborted) return;
    const started = performance.now();
    // Replace an earlier pass now, in case this process is killed.
    results.set(job.name, { status: 'failed', note: 'has not finished', seconds: 0, commit });
    const outcome: Outcome = missing ? { status: 'skipped', note: missing } : await this.outcomeOf(job);
    const seconds = Math.round((performance.now() - started) / 1000);
    results.set(job.name, { ...outcome, seconds, commit });
    report(`${job.name}: ${outcome.status} after ${seconds} s${outcome.note && ` (${outcome.note})`}`);
  }

  private async firstMissing(needs: readonly Prerequisite[]): Promise<string | undefined> {
    for (const need of needs) {
      if (!this.missing.has(need)) this.missing.set(need, await this.install(need));
      const reason = this.missing.get(need);
      if (reason !== undefined) return reason;
    }
    return undefined;
  }

  private async install({ name, check, install }: Prerequisite): Promise<string | undefined> {
    const { results, signal, report } = this.options;
    if (signal.aborted) return 'interrupted';
    const log = results.newLog(`needs-${name}`);
    if (check && (await this.execute(check, log)) === undefined) return undefined;
    if (install === undefined) return `needs ${name}`;
    report(`installing ${name}`);
    for (const command of check ? [...install, check] : install) {
      const failure = await this.execute(command, log);
      if (failure !== undefined) return `could not install ${name}: ${failure}; see ${path.basename(log)}`;
    }
    return undefined;
  }

  private async outcomeOf({ name, command }: Job): Promise<Outcome> {
    const { results, report } = this.options;
    report(`${name}: started`);
    const log = results.newLog(name);
    const failure = await this.execute(command, log);
    const hasChanged = this.worktree.hasUncommittedChanges;
    if (hasChanged) {
      // The next task must see the commit as it is.
      this.worktree.git('reset', '--hard');
      this.worktree.git('clean', '--force', '-d');
    }
    if (failure !== undefined) return { status: 'failed', note: failure };
    if (hasChanged) return { status: 'failed', note: 'the task changed its worktree' };
    const skip = findSkip(readFileSync(log, 'utf8'));
    return skip === undefined ? { status: 'passed', note: '' } : { status: 'skipped', note: skip };
  }

  private execute(command: Command, log: string): Promise<string | undefined> {
    const { signal, timeoutMs } = this.options;
    return execute(command, { cwd: this.worktree.directory, log, signal, timeoutMs });
  }
}
