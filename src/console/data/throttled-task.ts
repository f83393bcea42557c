import { paused } from './live.js';

/**
 * Throttles a refresh task. Runs are serialized, separated by a minimum delay, and suspended while live updates are
 * paused.
 */
export class ThrottledTask {
  private due: 'soon' | 'now' | undefined;
  private running = false;
  private delayTimer: ReturnType<typeof setTimeout> | undefined;
  /** The callers that wait for the next run. */
  private readonly waiting: (() => void)[] = [];
  private readonly unsubscribe = paused.subscribe(() => this.next());

  /**
   * @param backsOff Increases the delay while refreshes keep being requested. Use it for reads that are expensive on a
   * busy member.
   */
  constructor(
    private readonly work: () => Promise<void>,
    private readonly backsOff: boolean,
    private delayMs = minDelayMs,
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

  /** Like `now`, and resolves once that run has ended or the task is stopped. */
  refresh(): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(resolve);
      this.now();
    });
  }

  stop(): void {
    this.due = undefined;
    for (const resolve of this.waiting.splice(0)) resolve();
    this.unsubscribe();
  }

  private next(): void {
    if (!this.due || this.running) return;
    if (this.due === 'soon') {
      if (this.delayTimer !== undefined || paused.value) return;
      this.delayTimer = setTimeout(() => {
        this.delayTimer = undefined;
        if (this.backsOff) this.delayMs = nextDelayMs(this.delayMs, this.due !== undefined);
        this.next();
      }, this.delayMs);
    }
    void this.run();
  }

  private async run(): Promise<void> {
    this.due = undefined;
    this.running = true;
    const waiting = this.waiting.splice(0);
    try {
      await this.work();
    } finally {
      this.running = false;
      for (const resolve of waiting) resolve();
      this.next();
    }
  }
}

const minDelayMs = 1000;
const maxDelayMs = 8000;

/**
 * Returns the delay after the next run.
 * @param slowsDown True if backoff is enabled and another run was requested during the last delay.
 */
function nextDelayMs(lastMs: number, slowsDown: boolean): number {
  return slowsDown ? Math.min(maxDelayMs, lastMs * 1.5) : minDelayMs;
}
