import { held } from './live.js';

/** Work that changes what is shown: done as soon as it is due, but one at a time, with a rest in between, and not while the page is held. */
export class Paced {
  private due: 'soon' | 'now' | undefined;
  private running = false;
  private resting: ReturnType<typeof setTimeout> | undefined;
  private readonly unsubscribe = held.subscribe(() => this.next());

  /** @param backsOff it slows down while it is due again and again: for what costs a busy member more than it tells */
  constructor(
    private readonly work: () => Promise<void>,
    private readonly backsOff: boolean,
    private restMs = shortestRestMs,
  ) {}

  soon(): void {
    this.due ??= 'soon';
    this.next();
  }

  /** For what the person asked for. */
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

/** The pause after the next read. @param slowsDown it backs off, and became due again during the last pause */
function nextRestMs(lastMs: number, slowsDown: boolean): number {
  return slowsDown ? Math.min(longestRestMs, lastMs * 1.5) : shortestRestMs;
}
