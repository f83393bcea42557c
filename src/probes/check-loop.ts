/** Runs one health check of one instance repeatedly. */
import type { OwnerPath } from '../base/collections/fair-share.js';
import type { Boundary } from '../base/faults.js';
import type { Timing } from './check.js';
import type { Clock } from './clock.js';
import { failed, type Guard, type Probe, type ProbeResult } from './probe.js';
import { type ProbeLimiter, slowProbeMs } from './probe-limiter.js';

/** Each interval is randomly shortened by up to this fraction, so that checks started together drift apart. */
const jitter = 0.1;
/**
 * A timeout that fires this late means that the event loop was stalled, so the target's response may still be unread.
 */
const lateMs = 100;
const graceMs = 200;
const crashed = failed("the probe failed with an internal error; see the member's log");

export interface CheckLoopOptions {
  readonly check: Timing;
  readonly probe: Probe;
  readonly clock: Clock;
  readonly limiter: ProbeLimiter;
  readonly owner: OwnerPath;
  readonly isPassing: () => boolean;
  /** Returns true if a probe that is due must be skipped. */
  readonly isPaused?: (() => boolean) | undefined;
  /** Replaces the check's interval. It is called after the probe's result has been reported. */
  readonly intervalMs?: () => number;
  /** Catches exceptions in a probe. An exception fails only that probe, and is reported under the name in `subject`. */
  readonly boundary: Boundary;
  readonly subject: string;
  readonly onResult: (result: ProbeResult) => void;
}

export class CheckLoop {
  /** Cancels whatever is pending: the interval timer, or the running probe and its timeout. */
  private cancel: () => void = () => {};
  /** Gives up the probe's slot or its place in the queue. Set from the time a probe is due until it ends. */
  private leave: (() => void) | undefined;
  private stopped = false;
  private wasSlow = false;

  constructor(private readonly options: CheckLoopOptions) {}

  start(delayMs: number): void {
    this.cancel = this.options.clock.after(delayMs, this.wait);
  }

  /** Probes immediately, unless a probe is already queued or in flight. */
  probeNow(): void {
    if (this.leave || this.stopped) return;
    this.cancel();
    this.wait();
  }

  /** Probes immediately, and abandons a probe in flight, which may be waiting for packets that were lost. */
  restart(): void {
    if (this.stopped) return;
    this.options.boundary.attempt(this.options.subject, this.cancel);
    this.cancel = () => {};
    this.leave?.();
    this.wait();
  }

  stop(): void {
    if (this.stopped) return;
    this.stopped = true;
    const { boundary, subject } = this.options;
    boundary.clear(subject);
    boundary.attempt(subject, this.cancel);
    this.leave?.();
    this.options.probe.close();
  }

  private readonly wait = (): void => {
    const { limiter, owner, isPassing, boundary, subject } = this.options;
    this.leave = limiter.enter({
      owner,
      isPassing: isPassing(),
      isSlow: this.wasSlow,
      start: () => (this.options.isPaused?.() ? this.skip() : this.attempt()),
      preempt: () => {
        boundary.attempt(subject, this.cancel);
        this.cancel = () => {};
      },
    });
  };

  /** Frees the slot in a later turn, as a probe that cannot start does. */
  private skip(): void {
    this.cancel = this.options.clock.after(0, () => this.scheduleNext(0));
  }

  private attempt(): void {
    const { check, clock, probe, boundary, subject } = this.options;
    const begin = clock.now();
    let isOver = false;
    let abort = (): void => {};
    let stopTimer = (): void => {};
    const finish = (result: ProbeResult): void => {
      if (isOver) return;
      isOver = true;
      stopTimer();
      this.onDone(begin, result);
    };
    const giveUp = (result: ProbeResult): void => {
      boundary.attempt(subject, abort);
      finish(result);
    };
    const guard: Guard =
      (listener) =>
      (...args) => {
        if (boundary.attempt(subject, () => listener(...args)) || isOver) return;
        giveUp(crashed);
      };
    const timeOut = (): void => {
      const reason = `timed out after ${check.timeoutMs} ms`;
      giveUp(failed(probe.dialer?.explain(reason) ?? reason));
    };
    this.cancel = () => {
      isOver = true;
      stopTimer();
      abort();
    };
    const started = boundary.attempt(subject, () => {
      abort = probe.run(finish, guard);
    });
    // If the probe cannot start, report its failure asynchronously. A synchronous failure would free its slot at once,
    // and the limiter would start all queued probes recursively.
    stopTimer = started
      ? clock.after(check.timeoutMs, () => {
          if (clock.now() - begin < check.timeoutMs + lateMs) timeOut();
          else stopTimer = clock.after(graceMs, timeOut);
        })
      : clock.after(0, () => finish(crashed));
  }

  private onDone(begin: number, result: ProbeResult): void {
    const { clock, onResult, boundary, subject } = this.options;
    const tookMs = clock.now() - begin;
    this.wasSlow = tookMs >= slowProbeMs;
    const isReported = boundary.attempt(subject, () => onResult(result));
    if (isReported && result !== crashed) boundary.clear(subject);
    if (!this.stopped) this.scheduleNext(tookMs);
  }

  private scheduleNext(tookMs: number): void {
    const { check, clock, intervalMs } = this.options;
    const pause = (intervalMs?.() ?? check.intervalMs) * (1 - jitter * clock.random()) - tookMs;
    this.cancel = clock.after(Math.max(0, pause), this.wait);
    this.leave?.();
    this.leave = undefined;
  }
}
