/** Continuously calls the consumer of examples/compute. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Consumer } from '../../../examples/compute/services.js';
import { until } from '../../support/until.js';

/** Pause between calls, which leaves CPU time for other processes. */
const restMs = 10;

export class Callers {
  succeeded = 0;
  readonly failures: string[] = [];
  private running = true;
  private readonly all: readonly Promise<void>[];

  constructor(
    private readonly consumer: Consumer,
    count: number,
  ) {
    this.all = Array.from({ length: count }, (_, i) => this.call(i + 2));
  }

  /** Resolves after `count` more calls have completed. */
  async more(count: number): Promise<void> {
    const enough = this.succeeded + this.failures.length + count;
    await until(`${count} more calls have ended`, () => this.succeeded + this.failures.length >= enough);
  }

  async stop(): Promise<void> {
    this.running = false;
    await Promise.all(this.all);
  }

  private async call(x: number): Promise<void> {
    for (let y = 1; this.running; y++, await delay(restMs)) {
      try {
        const { result } = await this.consumer.compute(x, y);
        if (result !== x * y) throw new Error(`${x} times ${y} gave ${result}`);
        this.succeeded++;
      } catch (error) {
        this.failures.push(String(error));
      }
    }
  }
}
