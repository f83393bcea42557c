/** A worker thread that parses, merges and validates documents, one job at a time. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { QuorateError } from '../../base/errors.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { packageFile } from '../../base/package.js';
import type { JobKind, JobRequest, JobResponse } from '../../content/jobs.js';

/** The thread is stopped when idle to free its memory: most members publish only a few times a day. */
const idleMs = 120_000;
/** A small member stops it right after a job that took this long, and so has probably grown the thread's heap. */
const longJobMs = 1_000;

export interface ThreadOptions {
  readonly cacheBytes: number;
}

export class JobThread {
  private worker: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;
  private running: AbortController | undefined;

  constructor(private readonly heapMiB: number) {}

  /** Starts the thread if necessary. Calls must not overlap. */
  async run<Kind extends JobKind>(request: JobRequest<Kind>): Promise<JobResponse<Kind>> {
    clearTimeout(this.idle);
    this.worker ??= new Worker(packageFile('dist/bin/content-thread.js'), {
      execArgv: [],
      workerData: { cacheBytes: processMemory.budget('contentCacheBytes') } satisfies ThreadOptions,
      resourceLimits: { maxOldGenerationSizeMb: this.heapMiB },
    });
    const startedAt = performance.now();
    const running = new AbortController();
    this.running = running;
    processMemory.exhaustionListeners.add(this.stop);
    try {
      this.worker.postMessage(request);
      const [response] = (await once(this.worker, 'message', { signal: running.signal })) as [JobResponse<Kind>];
      this.worker?.unref();
      if (processMemory.isSmall && performance.now() - startedAt > longJobMs) this.stop();
      else this.idle = setTimeout(this.stop, idleMs).unref();
      return response;
    } catch (error) {
      const wasAborted = running.signal.aborted;
      this.stop();
      if (wasAborted) {
        processMemory.rejections++;
        const message =
          'this member has too little free memory to validate the documents; try again, publish less at once, or give it more memory';
        throw new QuorateError('OVERLOADED', message);
      }
      if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
      const message = `validation needs more than ${this.heapMiB} MiB of memory; publish less at once`;
      return { reason: 'CHECK_TOO_COSTLY', message, metadata: {} };
    }
  }

  /** Also aborts the running job. The thread's heap limit can be more than a small member has left. */
  private readonly stop = (): void => {
    processMemory.exhaustionListeners.delete(this.stop);
    this.running?.abort();
    // An aborted job no longer listens for the thread's errors.
    void this.worker?.on('error', () => {}).terminate();
    this.worker = undefined;
  };
}
