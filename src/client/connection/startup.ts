/**
 * The wait of a starting program that could go on without the cluster, for example from a cache. Once one wait has found
 * an outage, the others end at once.
 */
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import type { Endpoint } from './endpoint.js';
import { withoutOperation } from './operation.js';
import type { Selector, SelectorHost } from './selector.js';
import type { Cancellable } from './transport.js';

/** Failures that are older than this at the start of a wait may be long over. */
const recentMs = 250;
/** A response that keeps arriving extends a wait to at most this many times its length. */
const maxExtension = 10;

export class Startup {
  /** Failures count from this time on, by performance.now(). */
  private since = Number.NEGATIVE_INFINITY;
  /** True until the client has been served, or has logged why not. */
  private owesWarning = true;
  /** Further failures extend an outage. It expires so that an idle client tries the cluster again. */
  private outageUntil = 0;
  private readonly waiters = new Set<() => void>();

  constructor(private readonly connection: SelectorHost & { readonly selector: Selector }) {}

  get isWaiting(): boolean {
    return this.waiters.size > 0;
  }

  get lacksQuorum(): boolean {
    return this.failed.some(({ state }) => state === 'stale');
  }

  /** Why the cluster has not served this client. */
  get cause(): string {
    if (this.lacksQuorum) return 'no quorum';
    return [...new Set(this.failed.map(summaryOf))].sort().join('; ') || 'timed out';
  }

  /**
   * Calls `giveUp` after `ms`, or sooner once every member has failed or has no quorum.
   * @param isPatient true to wait the full time in any case
   */
  wait(ms: number, giveUp: () => void, isPatient = false, limitMs = ms): Cancellable {
    const { selector, tuning } = this.connection;
    const startedAt = performance.now();
    let timer: Timer | undefined;
    const cancel = (): void => {
      timer?.cancel();
      this.waiters.delete(onOutage);
    };
    const onOutage = (): void => {
      if (isPatient) return;
      cancel();
      giveUp();
    };
    const waitUntil = (end: number): void => {
      timer = setLongTimeout(() => {
        const { main, isCongested } = selector.current;
        const extended = Math.min(startedAt + limitMs, main.congestedAt + ms);
        if (extended > end) return waitUntil(extended);
        cancel();
        if (ms >= tuning.startMs && !isCongested) this.noteOutage();
        giveUp();
      }, end - performance.now());
    };
    const isFirst = !this.isWaiting;
    const isOngoing = this.isOutage || this.failed.some(({ checkedAt }) => startedAt - checkedAt <= recentMs);
    if (isFirst && !isOngoing) this.since = startedAt;
    waitUntil(startedAt + ms);
    this.waiters.add(onOutage);
    if (isFirst) selector.probeSoon();
    this.check();
    return { cancel };
  }

  /** Like wait(), for state that may be large. The time counts from when a large response was last still arriving. */
  waitForState(ms: number, giveUp: () => void, isPatient = false): Cancellable {
    return this.wait(ms, giveUp, isPatient, maxExtension * ms);
  }

  /** Called when a member with a quorum has served a watch or a registration. */
  onServed(): void {
    this.since = performance.now();
    this.outageUntil = 0;
    this.owesWarning = false;
  }

  /** Call this when the endpoints or their states have changed. */
  check(): void {
    const { endpoints, selector, log } = this.connection;
    const { current, movedAt } = selector;
    if (current.state === 'good') return;
    // The streams that have just moved to a fresher member have yet to bring its data.
    const isSettled = current.state !== 'stale' || current.checkedAt > movedAt || selector.followers.size === 0;
    const isExhausted = isSettled && endpoints.isComplete && this.failed.length === endpoints.size;
    if (this.isOutage || (isExhausted && this.isWaiting)) this.noteOutage();
    if (!isExhausted || !this.owesWarning || (selector.followers.size === 0 && !this.isWaiting)) return;
    this.owesWarning = false;
    log.warn({ error: this.cause }, 'the cluster is unavailable; retrying');
  }

  /** A rejected connection is no outage, and the watch reports it. */
  private get failed(): Endpoint[] {
    return this.connection.endpoints.all.filter(
      ({ state, checkedAt, failure }) =>
        (state === 'stale' || state === 'down') && checkedAt >= this.since && failure?.reason !== 'CONNECTION_REJECTED',
    );
  }

  private get isOutage(): boolean {
    return performance.now() < this.outageUntil;
  }

  private noteOutage(): void {
    this.outageUntil = performance.now() + 2 * this.connection.tuning.watchQuietMs;
    // The stale response that completes a round must be delivered first.
    setImmediate(() => {
      if (this.isOutage) for (const onOutage of this.waiters) onOutage();
    });
  }
}

/** Only the transport's message tells a refusal from other failures. */
function summaryOf({ failure }: Endpoint): string {
  if (!failure || failure.reason === 'DEADLINE_EXCEEDED') return 'timed out';
  return failure.message.includes('ECONNREFUSED') ? 'connection refused' : withoutOperation(failure);
}
