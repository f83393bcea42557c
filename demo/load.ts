/** Sends requests at a steady rate and counts them by the demo phase in which they were sent. */
import type { Consumer, Reply } from './consumer.js';

/** Limits the requests in flight, so that an overloaded host sends fewer requests instead of building a backlog. */
const maxInFlight = 50;

export interface Phase {
  readonly title: string;
  asked: number;
  answered: number;
  /** The successful requests that needed a retry. */
  retried: number;
  failed: number;
}

export class Load {
  readonly phases: Phase[] = [];
  /** The messages of the first few failures. */
  readonly failures: string[] = [];
  /** Called with every response. */
  onReply: (reply: Reply) => void = () => {};
  private readonly timer: NodeJS.Timeout;
  private readonly running = new Set<Promise<void>>();
  private serial = 0;
  private due = 0;

  constructor(
    private readonly consumer: Consumer,
    readonly perSecond: number,
    firstPhase: string,
  ) {
    this.phase(firstPhase);
    const begin = performance.now();
    // Timers may fire late, so derive the number of requests from the elapsed time.
    this.timer = setInterval(() => {
      const due = Math.floor(((performance.now() - begin) * perSecond) / 1_000);
      while (this.due < due) {
        this.due++;
        if (this.running.size < maxInFlight) this.send();
      }
    }, 5);
  }

  /** Starts a new phase, under which subsequent requests are counted. */
  phase(title: string): void {
    this.phases.push({ title, asked: 0, answered: 0, retried: 0, failed: 0 });
  }

  /** Stops sending and waits for the requests in flight. */
  async stop(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.running);
  }

  private send(): void {
    const phase = this.phases.at(-1);
    if (!phase) return;
    const x = (this.serial++ % 97) + 3;
    const y = (this.serial % 89) + 5;
    phase.asked++;
    const request = this.consumer
      .ask(x, y)
      .then((reply) => {
        const expected = reply.operation === 'add' ? x + y : x * y;
        if (reply.result !== expected) throw new Error(`${reply.operation} of ${x} and ${y} returned ${reply.result}`);
        phase.answered++;
        if (reply.attempt > 1) phase.retried++;
        this.onReply(reply);
      })
      .catch((error: Error) => {
        phase.failed++;
        if (this.failures.length < 5) this.failures.push(`${phase.title}: ${error.message}`);
      })
      .finally(() => this.running.delete(request));
    this.running.add(request);
  }
}
