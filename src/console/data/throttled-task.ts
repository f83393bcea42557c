import { paused } from './live.js';

/**
 * Throttles a refresh task. Runs are serialized, separated by a minimum delay, and suspended while live updates are
 * paused.
 */
export class ThrottledTask {
  private due: 'soon' | 'now' | undefined;
  private running = false;
  private delayTimer: ReturnType<typeof setTimeout> | undefined;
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

  stop(): void {
    this.due = undefined;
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
    try {
      await this.work();
    } finally {
      this.running = false;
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
