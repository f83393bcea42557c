/** Reports the running watches of a client that get no updates, so that old data never goes unexplained. */
import type { QuorateError, Reason } from '../../base/errors.js';
import { type Log, silentLog } from '../../base/log.js';
import { isUnavailable } from '../errors.js';
import { defaultTuning } from '../options.js';

interface Aged {
  readonly kind: string;
  readonly staleMs?: number;
  readonly leaderContactAgeMs?: number;
}

/** Returns the age of the state that an event shows, or 0 if its member has a quorum. */
export function staleMsOf({ staleMs, leaderContactAgeMs = 0 }: Aged, quietMs = defaultTuning.watchQuietMs): number {
  // Members before 0.5.0 report only the time since they heard from the leader.
  return staleMs ?? (leaderContactAgeMs > quietMs ? leaderContactAgeMs : 0);
}

export class Stalls {
  /** The errors of each stalled watch. */
  private readonly reasons = new Map<object, Set<Reason>>();

  constructor(private readonly log: Log) {}

  /** Logs a cause once, however many watches it stops. Without a logger, it becomes a process warning. */
  add(watch: object, error: QuorateError): void {
    const { reason } = error;
    const own = this.reasons.get(watch) ?? new Set();
    if (own.has(reason)) return;
    // Each watch lacks a permission of its own, which the message names.
    const isKnown = reason !== 'PERMISSION_DENIED' && [...this.reasons.values()].some((each) => each.has(reason));
    this.reasons.set(watch, own.add(reason));
    if (isKnown) return;
    const message = 'not receiving updates; keeping the last state and retrying';
    this.log[isUnavailable(error) ? 'warn' : 'error']({ reason, error: error.message }, message);
    if (this.log === silentLog)
      process.emitWarning(`${message}: ${error.message}`, { type: 'QuorateWarning', code: 'QUORATE_STALLED' });
  }

  onRecovered(watch: object): void {
    if (this.reasons.delete(watch) && this.reasons.size === 0) this.log.info({}, 'receiving updates again');
  }

  onClosed(watch: object): void {
    this.reasons.delete(watch);
  }
}
