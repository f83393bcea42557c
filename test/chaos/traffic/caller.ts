/** Sends requests through the real client and records their outcomes. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../src/base/random.js';
import { type QuorateClient, QuorateError } from '../../../src/client/index.js';
import type { Answer, Call, Recorder, Request } from '../history.js';
import { outcomeOf } from '../outcomes.js';

export interface TrafficOptions {
  readonly recorder: Recorder;
  readonly random: Random;
  /** Stops the traffic. Requests in flight still complete. */
  readonly signal: AbortSignal;
}

/** Runs `step` until the traffic ends, with pauses of up to `pauseMs`. */
export async function repeat(
  { signal, random }: TrafficOptions,
  pauseMs: number,
  step: () => Promise<unknown>,
): Promise<void> {
  while (!signal.aborted) {
    await step();
    await delay(random() * pauseMs, undefined, { signal }).catch(() => undefined);
  }
}

export class Caller {
  constructor(
    readonly name: string,
    readonly client: QuorateClient,
    readonly options: TrafficOptions,
  ) {}

  repeat(pauseMs: number, step: () => Promise<unknown>): Promise<void> {
    return repeat(this.options, pauseMs, step);
  }

  async call(request: Request, answer: () => Promise<Answer>): Promise<Answer | undefined> {
    const begin = performance.now();
    const done = (rest: Pick<Call, 'outcome' | 'reason' | 'answer'>) =>
      this.options.recorder.add('calls', { caller: this.name, begin, end: performance.now(), request, ...rest });
    try {
      const found = await answer();
      done({ outcome: 'ok', answer: found });
      return found;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      done({ outcome: outcomeOf(error.reason), reason: error.reason });
      return undefined;
    }
  }

  pick<T>(items: readonly T[]): T {
    const item = items[Math.floor(this.options.random() * items.length)];
    if (item === undefined) throw new Error('nothing to pick from');
    return item;
  }

  chance(probability: number): boolean {
    return this.options.random() < probability;
  }
}
