import { held } from './live.js';

/**
 * Throttles a refresh task. Runs are serialized, separated by a minimum delay, and suspended while live updates are
 * paused.
 */
export class Paced {
  private due: 'soon' | 'now' | undefined;
  private running = false;
  private resting: ReturnType<typeof setTimeout> | undefined;
  private readonly unsubscribe = held.subscribe(() => this.next());

  /**
   * @param backsOff Increases the delay while refreshes keep being requested. Use it for reads that are expensive on a
   * busy member.
   */
  constructor(
    private readonly work: () => Promise<void>,
    private readonly backsOff: boolean,
    private restMs = shortestRestMs,
  ) {}

  soon(): void {
    this.due ??= 'soon';
    this.next();
  }

  /** Runs the task without delay, for explicit user actions. */
  now(): void {
    this.due = 'now';
    this.next();
  }

  stop(): void {
    this.due = undefined;
    this.unsubscribe();
  }

  private next(): void {
    if (!this.due || this.running) return;
    if (this.due === 'soon') {
      if (this.resting !== undefined || held.value) return;
      this.resting = setTimeout(() => {
        this.resting = undefined;
        if (this.backsOff) this.restMs = nextRestMs(this.restMs, this.due !== undefined);
        this.next();
      }, this.restMs);
    }
    void this.run();
  }

  private async run(): Promise<void> {
    this.due = undefined;
    this.running = true;
    try {
      await this.work();
    } finally {
      this.running = false;
      this.next();
    }
  }
}

const shortestRestMs = 1000;
const longestRestMs = 8000;

/**
 * Returns the delay after the next run.
 * @param slowsDown True if backoff is enabled and another run was requested during the last delay.
 */
function nextRestMs(lastMs: number, slowsDown: boolean): number {
  return slowsDown ? Math.min(longestRestMs, lastMs * 1.5) : shortestRestMs;
}
