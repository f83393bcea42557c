import type { Log } from './log.js';

const PERIOD_MS = 60_000;

/** Throttles warnings that would recur on every retry: each cause is logged at most once a minute. */
export class ThrottledLog {
  private readonly lastLogged = new Map<string, Map<string, number>>();

  constructor(private readonly log: Log) {}

  /**
   * Logs a warning unless it was logged recently. `cause` and `kind` must come from small fixed sets, never from
   * untrusted input.
   * @param kind throttled separately, so that a transient failure does not hide a persistent one with the same cause
   */
  warn(cause: string, fields: Record<string, unknown>, message: string, kind = ''): void {
    const now = performance.now();
    const kinds = this.lastLogged.get(cause) ?? new Map<string, number>();
    const last = kinds.get(kind);
    if (last !== undefined && now - last < PERIOD_MS) return;
    this.lastLogged.set(cause, kinds.set(kind, now));
    this.log.warn(fields, message);
  }

  /** Marks a cause as resolved, so that its next occurrence is logged immediately. */
  reset(cause: string): void {
    this.lastLogged.delete(cause);
  }
}
