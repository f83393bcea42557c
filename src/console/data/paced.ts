import { held } from './live.js';

const paceMs = 1000;

/** Work that changes what is shown: done as soon as it is due, but one at a time, once a second at most, and not while the page is held. */
export class Paced {
  private due: 'soon' | 'now' | undefined;
  private running = false;
  private resting: ReturnType<typeof setTimeout> | undefined;
  private readonly unsubscribe = held.subscribe(() => this.next());

  constructor(private readonly work: () => void | Promise<void>) {}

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
        this.next();
      }, paceMs);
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
