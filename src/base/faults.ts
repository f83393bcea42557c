/**
 * Error boundaries for everything outside Raft, storage and applying the log.
 *
 * Raft replicates software faults: a stored record that makes one member throw makes all of them throw. An unexpected
 * exception in these outer layers therefore fails only the current request, probe or record. It is logged, counted and
 * reported as an alarm.
 */

import { backoffMs } from './async/backoff.js';
import { FatalError } from './errors.js';
import type { Log } from './log.js';

/** Values of the `task` label on the fault metric. docs/reference/diagnostics.md explains each one. */
export const taskNames = [
  'requests',
  'watches',
  'authorization',
  'instance-mirror',
  'dns',
  'xds',
  'health-checks',
  'consul-checks',
  'lost-hosts',
  'eureka-registry',
  'eureka-peers',
  'nacos-naming',
  'service-catalog',
  'event-feed',
  'zookeeper-sessions',
  'canary-analysis',
  'scheduled-proposals',
  'history-retention',
  'audit',
  'grpc-health',
  'record-scan',
  'master-keys',
  'rebalancing',
  'webhooks',
  'issuers',
  'conditions',
] as const;
export type TaskName = (typeof taskNames)[number];

const firstBackoffMs = 500;
const maxBackoffMs = 30_000;
/** A fault that has not recurred for this long no longer keeps the alarm raised. */
export const faultExpiryMs = 300_000;
/** Minimum interval between log lines for a recurring fault. */
const repeatLogMs = 60_000;

export interface FaultsOptions {
  readonly log: Log;
  /** Returns monotonic time in milliseconds. */
  now(): number;
  /** Runs the callback after a delay, without keeping the process alive. Returns a function that cancels it. */
  after(milliseconds: number, callback: () => void): () => void;
  /** Called for a FatalError, such as a failed disk read, which no boundary contains. */
  onFatal(error: FatalError): void;
  /** Called when the set of failing tasks may have changed. */
  onChange(failing: readonly TaskName[]): void;
}

/** Tracks the faults in all error boundaries of a member. */
export class Faults {
  /** Number of exceptions caught since startup, by task. */
  readonly counts = new Map<TaskName, number>(taskNames.map((task) => [task, 0]));
  private readonly failing = new Set<Boundary>();

  constructor(private readonly options: FaultsOptions) {}

  get failingTasks(): TaskName[] {
    const failing = new Set([...this.failing].map(({ task }) => task));
    return taskNames.filter((task) => failing.has(task));
  }

  boundary(task: TaskName, log: Log = this.options.log): Boundary {
    const { now, after, onFatal } = this.options;
    const boundary: Boundary = new Boundary(task, {
      log,
      now,
      after,
      onFatal,
      onCaught: () => this.counts.set(task, (this.counts.get(task) ?? 0) + 1),
      onFailing: (isFailing) => {
        if (isFailing) this.failing.add(boundary);
        else this.failing.delete(boundary);
        this.options.onChange(this.failingTasks);
      },
    });
    return boundary;
  }
}

interface BoundaryOptions extends Omit<FaultsOptions, 'onChange'> {
  onCaught(): void;
  onFailing(isFailing: boolean): void;
}

interface Fault {
  readonly retries: number;
  readonly retryAt: number;
  /** Cancels the timer that retries the failed work or expires the fault. */
  readonly cancel: () => void;
}

/**
 * The error boundary of one task. Every method takes a `subject` that identifies the work, such as a record's key, a
 * route or a peer. Subjects appear in the log, and they fail and recover independently.
 */
export class Boundary {
  private readonly faults = new Map<string, Fault>();
  private loggedAt = Number.NEGATIVE_INFINITY;

  constructor(
    readonly task: TaskName,
    private readonly options: BoundaryOptions,
  ) {}

  /** Reports an exception that the caller has caught. */
  report(subject: string, error: unknown): void {
    this.record(subject, error);
  }

  /** Runs work once, without retries. Returns false if it threw. */
  attempt(subject: string, work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      this.record(subject, error);
      return false;
    }
  }

  /** Returns a callback that reports its exceptions instead of throwing them. */
  wrap<Args extends unknown[]>(subject: string, callback: (...args: Args) => void): (...args: Args) => void {
    return (...args) => {
      try {
        callback(...args);
      } catch (error) {
        this.record(subject, error);
      }
    };
  }

  /**
   * Runs `work` now and retries it with backoff. Retries end when it succeeds, or when newer work or clear() is issued
   * for the same `subject` (such as a key or peer).
   */
  retry(subject: string, work: () => void): void {
    try {
      work();
      this.clear(subject);
    } catch (error) {
      this.record(subject, error, () => this.retry(subject, work));
    }
  }

  /**
   * Runs one iteration of periodic work, unless work for `subject` (such as a key or peer) is backing off after a
   * failure. Never rejects.
   */
  async round(subject: string, work: () => unknown): Promise<void> {
    const fault = this.faults.get(subject);
    if (fault && this.options.now() < fault.retryAt) return;
    try {
      await work();
      this.clear(subject);
    } catch (error) {
      this.record(subject, error);
    }
  }

  /** Clears the fault recorded for `subject` (such as a key, route or peer) once it recovers or no longer exists. */
  clear(subject: string): void {
    const fault = this.faults.size > 0 ? this.faults.get(subject) : undefined;
    if (!fault) return;
    fault.cancel();
    this.faults.delete(subject);
    if (this.faults.size === 0) this.options.onFailing(false);
  }

  /** Cancels all retries. Call this when the task stops. */
  clearAll(): void {
    for (const subject of this.faults.keys()) this.clear(subject);
  }

  private record(subject: string, error: unknown, retry?: () => void): void {
    const { log, now, after, onFatal, onCaught, onFailing } = this.options;
    if (error instanceof FatalError) {
      onFatal(error);
      return;
    }
    onCaught();
    const previous = this.faults.get(subject);
    previous?.cancel();
    if (!previous || now() - this.loggedAt >= repeatLogMs) {
      this.loggedAt = now();
      log.error({ task: this.task, subject, err: error }, 'internal error; the member keeps serving');
    }
    const retries = previous ? previous.retries + 1 : 0;
    const delayMs = backoffMs(firstBackoffMs, maxBackoffMs, retries);
    const cancel = retry ? after(delayMs, retry) : after(faultExpiryMs, () => this.clear(subject));
    this.faults.set(subject, { retries, retryAt: now() + delayMs, cancel });
    if (!previous && this.faults.size === 1) onFailing(true);
  }
}
