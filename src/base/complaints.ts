import type { Log } from './log.js';

const PERIOD_MS = 60_000;

/** Warnings about things that come again at every retry: each cause is told at most once a minute. */
export class Complaints {
  private readonly lastTold = new Map<string, Map<string, number>>();

  constructor(private readonly log: Log) {}

  /**
   * `cause` and `kind` come from small fixed sets, never from what a stranger sent.
   * @param kind of the cause: a passing one must not hide one that lasts
   */
  tell(cause: string, fields: Record<string, unknown>, message: string, kind = ''): void {
    const now = performance.now();
    const kinds = this.lastTold.get(cause) ?? new Map<string, number>();
    const last = kinds.get(kind);
    if (last !== undefined && now - last < PERIOD_MS) return;
    this.lastTold.set(cause, kinds.set(kind, now));
    this.log.warn(fields, message);
  }

  /** The trouble is over: if it comes again, tell at once. */
  settle(cause: string): void {
    this.lastTold.delete(cause);
  }
}
