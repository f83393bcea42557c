/**
 * Parses user documents and schemas on a worker thread, one job at a time, so that slow or huge input cannot block
 * other requests.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { packageFile } from '../../base/package.js';
import { Serial } from '../../base/serial.js';
import type { JobInput, JobKind, JobOutput, JobRequest, JobResponse } from './worker/jobs.js';

/** The thread is stopped when idle to free its memory: most members publish only a few times a day. */
const idleMs = 120_000;

class ContentWorker {
  private readonly queue = new Serial();
  private queuedBytes = 0;
  private thread: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;

  /**
   * @param bytes the memory that the job holds while it is queued
   * @param until the deadline, by performance.now(), after which nobody waits for the result
   * @param resultBytes estimated size of the merged text that the job will write and validate
   */
  async run<Kind extends JobKind>(
    kind: Kind,
    input: JobInput<Kind>,
    bytes: number,
    until: number,
    resultBytes = 0,
  ): Promise<JobOutput<Kind>> {
    if (this.queuedBytes > limits.contentWaitingBytes) throw overloaded();
    this.queuedBytes += bytes;
    const response = await this.queue.run(() => {
      this.queuedBytes -= bytes;
      if (performance.now() > until) throw overloaded();
      return this.runInWorker({ kind, input, timeoutMs: timeoutFor(bytes + resultBytes) });
    });
    if ('output' in response) return response.output;
    throw new QuorateError(response.reason, response.message, response.metadata);
  }

  private async runInWorker<Kind extends JobKind>(request: JobRequest<Kind>): Promise<JobResponse<Kind>> {
    clearTimeout(this.idle);
    this.thread ??= new Worker(packageFile('dist/bin/content-thread.js'), {
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: limits.contentHeapMiB },
    });
    try {
      this.thread.postMessage(request);
      const [response] = (await once(this.thread, 'message')) as [JobResponse<Kind>];
      this.thread.unref();
      this.idle = setTimeout(() => this.stopWorker(), idleMs).unref();
      return response;
    } catch (error) {
      this.stopWorker();
      if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
      throw new QuorateError(
        'CHECK_TOO_COSTLY',
        `validation needs more than ${limits.contentHeapMiB} MiB of memory; publish less at once`,
      );
    }
  }

  private stopWorker(): void {
    void this.thread?.terminate();
    this.thread = undefined;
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

/** The worker thread starts with the first job. */
export const contentWorker = new ContentWorker();
