/** Reports the watches and waits of a client that get no response, so that neither old data nor a hang goes unexplained. */
import type { QuorateError, Reason } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import type { Connection } from '../connection/connection.js';
import type { Cancellable } from '../connection/transport.js';
import { isUnavailable } from '../errors.js';
import { warn } from '../warnings.js';

/** Returns the age of the state that an event shows, or 0 if its member has a quorum. */
export function staleMsOf({ staleMs = 0 }: { readonly kind: string; readonly staleMs?: number }): number {
  return staleMs;
}

/** Reports a view or binding that an error has closed. A program that has closed the client knows that already. */
export function warnAboutStop(log: Log, what: string, { reason, message }: QuorateError, isAwaited: boolean): void {
  warn(log, {
    code: 'QUORATE_STOPPED',
    level: 'error',
    message: `${what} stopped because of an error`,
    fields: { reason, error: message },
    isHandled: isAwaited || reason === 'CANCELLED',
  });
}

/**
 * A wait is reported after this many quarters of `watchQuietMs`, which is 9 s. Leaving a member that hangs takes up to
 * five. Counting them, instead of reading a clock, keeps a blocked event loop from looking like an outage.
 */
const patientQuarters = 6;

/** The state of a wait, which is read while it lasts. */
export interface WaitState {
  /** Undefined if the failures that the client's startup has seen say more. */
  readonly lastError?: QuorateError | undefined;
  /** True while a member is known to work on it. */
  readonly isAtWork?: boolean;
}

export class Stalls {
  /** The errors of each stalled watch. */
  private readonly reasons = new Map<object, Set<Reason>>();
  /** The waits that have lasted too long. */
  private readonly overdue = new Set<Cancellable>();

  constructor(private readonly connection: Pick<Connection, 'endpoints' | 'log' | 'tuning' | 'startup' | 'closed'>) {}

  /** Reports a cause once, however many watches it stops. */
  add(watch: object, error: QuorateError): void {
    const { reason } = error;
    const own = this.reasons.get(watch) ?? new Set();
    if (own.has(reason)) return;
    // Each watch lacks a permission of its own, which the message names.
    const isKnown = reason !== 'PERMISSION_DENIED' && [...this.reasons.values()].some((each) => each.has(reason));
    this.reasons.set(watch, own.add(reason));
    if (isKnown) return;
    warn(this.connection.log, {
      code: 'QUORATE_STALLED',
      level: isUnavailable(error) ? 'warn' : 'error',
      message: 'not receiving updates; keeping the last state and retrying',
      fields: { reason, error: error.message },
    });
  }

  /**
   * Warns unless the result is canceled in time, which the caller does when the cluster responds. Waits that overlap
   * share one warning.
   */
  expectResponse(state: WaitState = {}): Cancellable {
    let quarters = 0;
    const timer = setInterval(() => {
      quarters = state.isAtWork ? 0 : quarters + 1;
      if (quarters < patientQuarters) return;
      clearInterval(timer);
      if (this.connection.closed) return;
      if (this.overdue.size === 0 && this.reasons.size === 0) this.warnAboutWait(state.lastError);
      this.overdue.add(wait);
    }, this.connection.tuning.watchQuietMs / 4).unref();
    const wait = {
      cancel: () => {
        clearInterval(timer);
        this.overdue.delete(wait);
      },
    };
    return wait;
  }

  onRecovered(watch: object): void {
    if (this.reasons.delete(watch) && this.reasons.size === 0) this.connection.log.info({}, 'receiving updates again');
  }

  onClosed(watch: object): void {
    this.reasons.delete(watch);
  }

  private warnAboutWait(error: QuorateError | undefined): void {
    const { log, startup } = this.connection;
    const endpoints = this.connection.endpoints.origin.endpoints?.join(', ');
    warn(log, {
      code: 'QUORATE_WAITING',
      message: `still waiting for the cluster at ${endpoints}; check the endpoints, and that a quorum is running`,
      fields: { cause: error?.message ?? startup.cause },
      key: endpoints,
    });
  }
}
