/** Users' documents and schemas are parsed on a thread of their own, one job at a time: what is slow or huge there holds up no other call. */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { packageFile } from '../../base/package.js';
import { Serial } from '../../base/serial.js';
import type { Answer, JobInput, JobKind, JobOutput, Question } from './worker/jobs.js';

/** Most members publish a few times a day, and need not keep the thread's memory. */
const idleMs = 120_000;

class ContentWorker {
  private readonly line = new Serial();
  private waitingBytes = 0;
  private thread: Worker | undefined;
  private idle: NodeJS.Timeout | undefined;

  /**
   * @param bytes that the question holds while it waits
   * @param until after this time, by performance.now(), nobody waits for the answer
   * @param resultBytes an estimate of the merged text that the job will write and check
   */
  async run<Kind extends JobKind>(
    kind: Kind,
    input: JobInput<Kind>,
    bytes: number,
    until: number,
    resultBytes = 0,
  ): Promise<JobOutput<Kind>> {
    if (this.waitingBytes > limits.contentWaitingBytes) throw overloaded();
    this.waitingBytes += bytes;
    const answer = await this.line.run(() => {
      this.waitingBytes -= bytes;
      if (performance.now() > until) throw overloaded();
      return this.ask({ kind, input, timeoutMs: timeoutFor(bytes + resultBytes) });
    });
    if ('output' in answer) return answer.output;
    throw new QuorateError(answer.reason, answer.message, answer.metadata);
  }

  private async ask<Kind extends JobKind>(question: Question<Kind>): Promise<Answer<Kind>> {
    clearTimeout(this.idle);
    this.thread ??= new Worker(packageFile('dist/bin/content-thread.js'), {
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: limits.contentHeapMiB },
    });
    try {
      this.thread.postMessage(question);
      const [answer] = (await once(this.thread, 'message')) as [Answer<Kind>];
      this.thread.unref();
      this.idle = setTimeout(() => this.rest(), idleMs).unref();
      return answer;
    } catch (error) {
      this.rest();
      if ((error as NodeJS.ErrnoException).code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
      throw new QuorateError(
        'CHECK_TOO_COSTLY',
        `checking this takes more than ${limits.contentHeapMiB} MiB: publish less at once`,
      );
    }
  }

  private rest(): void {
    void this.thread?.terminate();
    this.thread = undefined;
  }
}

/** In whole seconds, as the error message states it. */
function timeoutFor(bytes: number): number {
  const extraMs = 1_000 * Math.floor((limits.contentJobMsPerMiB * bytes) / 2 ** 20 / 1_000);
  return Math.min(limits.contentJobMs + extraMs, limits.contentJobMaxMs);
}

function overloaded(): QuorateError {
  return new QuorateError('OVERLOADED', 'too many documents wait to be checked by this member; ask again');
}

/** Its thread starts with the first job. */
export const contentWorker = new ContentWorker();
