/**
 * Parses user documents and schemas on a worker thread, so that slow or huge input cannot block other requests.
 *
 * The next job is that of the user, then the namespace, then the schema that has used the least time recently. A
 * running job cannot be paused, and may take seconds. Meanwhile a second, express thread tries the other owners' jobs
 * with a short time limit. A job that exceeds that limit waits for the main thread.
 */

import { Serial } from '../../base/async/serial.js';
import { FairShare, type OwnerPath } from '../../base/collections/fair-share.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import type { JobInput, JobKind, JobOutput, JobRequest, JobResponse } from '../../content/jobs.js';
import { JobThread } from './job-thread.js';

/** How long the time that a job took counts against its owner. */
const chargeForMs = 30_000;
/** How long a job must have run on the main thread before the express thread takes other jobs. */
const expressAfterMs = 50;
/** A job up to this size is queued even if other owners have filled the queue. */
const smallJobBytes = 64 * 1024;

export interface JobOptions {
  /** Jobs of the same owner run one at a time and in order. */
  readonly owner: readonly [user: number, namespace: string, schema: string];
  /** The memory that the job holds while it is queued. */
  readonly bytes: number;
  /** Estimated size of the merged text that the job will write and validate. */
  readonly resultBytes: number;
  /** The deadline, by performance.now(), after which nobody waits for the result. */
  readonly until: number;
}

interface Job {
  readonly owner: OwnerPath;
  /** Runs the job and settles its promise. Returns false instead if the express thread's limits were too low. */
  attempt(thread: JobThread, isExpress: boolean): Promise<boolean>;
}

export class ContentWorker {
  private readonly main = new JobThread(limits.contentHeapMiB);
  private readonly express = new JobThread(limits.contentExpressHeapMiB);
  /** The first job of each owner, and those of them that the express thread has not tried yet. */
  private readonly waiting = new FairShare<Job>();
  private readonly untried = new FairShare<Job>();
  private readonly lines = new Map<string, Serial>();
  /** Holds no jobs. Its loads are the bytes of the unfinished jobs, by user and namespace. */
  private readonly memory = new FairShare<never>();
  private mainState: 'idle' | 'busy' | 'slow' = 'idle';
  private isExpressBusy = false;

  async run<Kind extends JobKind>(kind: Kind, input: JobInput<Kind>, options: JobOptions): Promise<JobOutput<Kind>> {
    const { owner, bytes, resultBytes } = options;
    const tenant = owner.slice(0, 2);
    if (!this.hasRoom(tenant, bytes)) throw overloaded();
    const name = JSON.stringify(owner);
    const line = this.lines.get(name) ?? new Serial();
    this.lines.set(name, line);
    this.memory.charge(tenant, bytes);
    try {
      const request = { kind, input, timeoutMs: timeoutFor(bytes + resultBytes) };
      const response = await line.run(() => this.schedule(request, options));
      if ('output' in response) return response.output;
      throw new QuorateError(response.reason, response.message, response.metadata);
    } finally {
      this.memory.charge(tenant, -bytes);
      if (line.size === 0) this.lines.delete(name);
    }
  }

  /** A user may queue only as much in one namespace as is still free, which always leaves room for others. */
  private hasRoom(tenant: OwnerPath, bytes: number): boolean {
    const own = this.memory.loadsOf(tenant).at(-1) ?? 0;
    const free = processMemory.budget('contentWaitingBytes') - this.memory.load;
    return own < free || (own === 0 && bytes <= smallJobBytes);
  }

  private schedule<Kind extends JobKind>(request: JobRequest<Kind>, options: JobOptions): Promise<JobResponse<Kind>> {
    const { owner, bytes, resultBytes, until } = options;
    return new Promise((resolve, reject) => {
      const attempt: Job['attempt'] = async (thread, isExpress) => {
        try {
          if (performance.now() > until) throw overloaded();
          const response = await thread.run(isExpress ? { ...request, timeoutMs: limits.contentExpressMs } : request);
          if (isExpress && 'reason' in response && response.reason === 'CHECK_TOO_COSTLY') return false;
          resolve(response);
        } catch (error) {
          reject(error);
        }
        return true;
      };
      const job = { owner, attempt };
      this.waiting.push(owner, job);
      if (bytes + resultBytes <= limits.contentExpressBytes) this.untried.push(owner, job);
      this.dispatch();
    });
  }

  private dispatch(): void {
    const next = this.mainState === 'idle' ? this.waiting.shift() : undefined;
    if (next) void this.runOnMain(next);
    const other = this.mainState === 'slow' && !this.isExpressBusy ? this.untried.shift() : undefined;
    if (other) void this.runOnExpress(other);
  }

  private async runOnMain(job: Job): Promise<void> {
    this.untried.delete(job);
    this.mainState = 'busy';
    const timer = setTimeout(() => {
      this.mainState = 'slow';
      this.dispatch();
    }, expressAfterMs);
    await this.charged(job, this.main);
    clearTimeout(timer);
    this.mainState = 'idle';
    this.dispatch();
  }

  private async runOnExpress(job: Job): Promise<void> {
    this.waiting.delete(job);
    this.isExpressBusy = true;
    if (!(await this.charged(job, this.express))) this.waiting.push(job.owner, job);
    this.isExpressBusy = false;
    this.dispatch();
  }

  private async charged(job: Job, thread: JobThread): Promise<boolean> {
    const startedAt = performance.now();
    const isDone = await job.attempt(thread, thread === this.express);
    const usedMs = performance.now() - startedAt;
    for (const queue of [this.waiting, this.untried]) queue.chargeTime(job.owner, usedMs, chargeForMs);
    return isDone;
  }
}

/** Rounded down to whole seconds, because the error message reports seconds. */
function timeoutFor(bytes: number): number {
  const extraMs = 1_000 * Math.floor((limits.contentJobMsPerMiB * bytes) / 2 ** 20 / 1_000);
  return Math.min(limits.contentJobMs + extraMs, limits.contentJobMaxMs);
}

function overloaded(): QuorateError {
  return new QuorateError('OVERLOADED', 'too many documents are queued for validation on this member; try again');
}

/** The worker threads start when they are first needed. */
export const contentWorker = new ContentWorker();
