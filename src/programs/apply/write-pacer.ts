/** Keeps the writes of an apply within the caller's `writesPerSecond` quota, which only a rejection reveals. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Serial } from '../../base/async/serial.js';
import { QuorateError } from '../../base/errors.js';
import { CommandError } from '../../terminal/exit-codes.js';

/** The user's other programs may use up the quota each time. */
const maxAttempts = 10;
const maxDelayMs = 60_000;

export class WritePacer {
  /** Set after the first rejection. From then on, one write at a time is sent. */
  private queue: Serial | undefined;

  constructor(
    private readonly signal: AbortSignal,
    private readonly report: (message: string) => void,
  ) {}

  /** @param write is called again if the quota rejects it, which means that it was not applied */
  async run<Result>(write: () => Promise<Result>): Promise<Result> {
    if (!this.queue)
      try {
        return await write();
      } catch (error) {
        if (retryDelayOf(error) === undefined) throw error;
        if (!this.queue) this.report('waiting: the writesPerSecond quota limits the rate of the remaining changes');
        this.queue ??= new Serial();
      }
    return this.queue.run(() => this.retrying(write));
  }

  private async retrying<Result>(write: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt++)
      try {
        return await write();
      } catch (error) {
        const delayMs = retryDelayOf(error);
        if (delayMs === undefined || attempt === maxAttempts) throw error;
        await sleep(delayMs, undefined, { signal: this.signal }).catch(() => {
          throw new CommandError('interrupted');
        });
      }
  }
}

/** Returns undefined unless waiting helps. */
function retryDelayOf(error: unknown): number | undefined {
  if (!(error instanceof QuorateError) || error.reason !== 'QUOTA_EXCEEDED') return undefined;
  const delayMs = Number(error.metadata.retryAfterMs);
  return delayMs > 0 ? Math.min(delayMs, maxDelayMs) : undefined;
}
