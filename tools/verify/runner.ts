/**
 * Installs prerequisites and runs tasks in two lanes. Tasks with real processes have deadlines, so they run one at a
 * time. Builds and simulations use the CPU time that those leave idle.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Command } from '../tasks.mjs';
import { execute } from './execute.js';
import type { Outcome, Results } from './results.js';
import { findSkip } from './skips.js';
import { sourceOf } from './source.js';
import { statusOf } from './table.js';

export interface Prerequisite {
  readonly name: string;
  /** Succeeds if the prerequisite is met. Without a check, the installation always runs and must be incremental. */
  readonly check?: Command;
  readonly install?: readonly Command[];
  /** The installation is a long build. It starts after all other installations. */
  readonly background?: boolean;
}

export interface Job {
  readonly name: string;
  readonly command: Command;
  readonly needs: readonly Prerequisite[];
  readonly background?: boolean;
}

export interface RunnerOptions {
  readonly checkout: string;
  readonly results: Results;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

/** The timeouts only catch hangs. */
const timeoutMs = { foreground: 3_600_000, background: 4 * 3_600_000 };

export class Runner {
  /** The reason why a prerequisite is missing, or undefined if it is met. */
  private readonly missing = new Map<Prerequisite, Promise<string | undefined>>();
  private installations: Promise<unknown> = Promise.resolve();

  constructor(private readonly options: RunnerOptions) {}

  /** Runs the jobs that have not passed on the current source code. */
  resume(jobs: readonly Job[]): Promise<void> {
    const source = sourceOf(this.options.checkout);
    return this.run(jobs.filter(({ name }) => statusOf(this.options.results.get(name), source) !== 'passed'));
  }

  async run(jobs: readonly Job[]): Promise<void> {
    const needs = [...new Set(jobs.flatMap((job) => job.needs))];
    await this.installAll(needs.filter((need) => !need.background));
    const builds = this.installAll(needs.filter((need) => need.background));
    await Promise.all([
      this.runLane(jobs.filter((job) => !job.background)),
      builds.then(() => this.runLane(jobs.filter((job) => job.background))),
    ]);
  }

  /** Installs one at a time, because package managers take locks. */
  private installAll(needs: readonly Prerequisite[]): Promise<unknown> {
    for (const need of needs) {
      const installation = this.installations.then(() => this.install(need));
      this.missing.set(need, installation);
      this.installations = installation;
    }
    return this.installations;
  }

  private async install({ name, check, install, background }: Prerequisite): Promise<string | undefined> {
    const { results, signal, report } = this.options;
    if (signal.aborted) return 'interrupted';
    const log = results.newLog(`needs-${name}`);
    if (check && (await this.execute(check, log)) === undefined) return undefined;
    if (install === undefined) return `needs ${name}`;
    report(`installing ${name}`);
    for (const command of check ? [...install, check] : install) {
      const failure = await this.execute(command, log, background);
      if (failure !== undefined) return `could not install ${name}: ${failure}; see ${path.basename(log)}`;
    }
    return undefined;
  }

  private async runLane(jobs: readonly Job[]): Promise<void> {
    const { checkout, results, signal, report } = this.options;
    for (const job of jobs) {
      const missing = (await Promise.all(job.needs.map((need) => this.missing.get(need)))).find(Boolean);
      if (signal.aborted) return;
      const source = sourceOf(checkout);
      const started = performance.now();
      // Replace an earlier pass now, in case this process is killed.
      results.set(job.name, { status: 'failed', note: 'has not finished', seconds: 0, ...source });
      const outcome: Outcome = missing ? { status: 'skipped', note: missing } : await this.runJob(job, source.tree);
      const seconds = Math.round((performance.now() - started) / 1000);
      results.set(job.name, { ...outcome, seconds, ...source });
      report(`${job.name}: ${outcome.status} after ${seconds} s${outcome.note && ` (${outcome.note})`}`);
    }
  }

  private async runJob({ name, command, background }: Job, tree: string): Promise<Outcome> {
    const { checkout, results, report } = this.options;
    report(`${name}: started`);
    const log = results.newLog(name);
    const failure = await this.execute(command, log, background);
    if (failure !== undefined) return { status: 'failed', note: failure };
    if (sourceOf(checkout).tree !== tree) return { status: 'failed', note: 'the checkout changed during the task' };
    const skip = findSkip(readFileSync(log, 'utf8'));
    return skip === undefined ? { status: 'passed', note: '' } : { status: 'skipped', note: skip };
  }

  private execute(command: Command, log: string, background = false): Promise<string | undefined> {
    const { checkout: cwd, signal } = this.options;
    return execute(command, {
      cwd,
      log,
      signal,
      background,
      timeoutMs: timeoutMs[background ? 'background' : 'foreground'],
    });
  }
}
