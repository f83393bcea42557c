/** A check that this member probes: its loop, its threshold counter and its latest results. */
import type { OwnerPath } from '../base/collections/fair-share.js';
import type { Boundary } from '../base/faults.js';
import type { AnyCheck } from './check.js';
import { CheckLoop } from './check-loop.js';
import type { Clock } from './clock.js';
import type { Probe, ProbeResult } from './probe.js';
import type { ProbeLimiter } from './probe-limiter.js';
import { ThresholdCounter, type Verdict } from './threshold-counter.js';

/** Dependencies of a check. */
export interface CheckRuntime {
  /** The namespace and service whose share of the probe slots and host name lookups the check uses. */
  readonly owner: OwnerPath;
  readonly clock: Clock;
  /** Skips the random delay before the first probe of a check whose health is known. */
  readonly probesAtStart?: boolean;
  /** Probes a new instance more often than its interval, until it passes. */
  readonly hurriesAtStart?: boolean;
  /** Returns true shortly after a partition may have healed. A failing check then does not wait for its interval. */
  readonly isHealing?: () => boolean;
  /** Returns true while the check may be out of date. Probes that are due then are skipped. */
  readonly isPaused?: (() => boolean) | undefined;
  readonly limiter: ProbeLimiter;
  readonly boundary: Boundary;
  readonly openProbe: (check: AnyCheck, owner: OwnerPath) => Probe;
  /** Called when this member could not run a probe, which says nothing about the target's health. */
  readonly onUnable: (subject: string, reason: string) => void;
}

export interface LastProbe {
  readonly atMs: number;
  readonly passed: boolean;
  /** The failure reason, or '' if the probe passed. */
  readonly why: string;
  /** Number of consecutive probes with this outcome. */
  readonly inARow: number;
  /** Whether each recent probe passed, oldest first. */
  readonly recent: boolean[];
}

const recentProbes = 24;
/**
 * A starting instance is probed this often at first, and later at this share of the time that it has been starting. A
 * success is confirmed sooner still.
 */
const startingMs = 500;
const startingShare = 0.05;
const confirmingMs = 100;

export class RunningCheck<Kind extends AnyCheck = AnyCheck> {
  tally: ThresholdCounter;
  last: LastProbe | undefined;
  private readonly loop: CheckLoop;
  /** Set from the registration until the check passes. */
  private startingSince: number | undefined;

  /**
   * @param subject identifies the check in log messages
   * @param onResult called after the result has been counted
   */
  constructor(
    readonly check: Kind,
    subject: string,
    known: Verdict,
    private readonly runtime: CheckRuntime,
    onResult: (result: ProbeResult) => void,
  ) {
    const { clock, limiter, owner, boundary, openProbe, onUnable } = runtime;
    this.tally = new ThresholdCounter(check, known);
    this.startingSince = known === 'unknown' ? clock.now() : undefined;
    this.loop = new CheckLoop({
      check,
      probe: openProbe(check, owner),
      clock,
      limiter,
      owner,
      isPassing: () => this.tally.verdict === 'passing' || this.tally.verdict === 'warning',
      isPaused: runtime.isPaused,
      intervalMs: () => this.intervalMs(),
      boundary,
      subject,
      onResult: (result) => {
        if (result.kind === 'unable') return onUnable(subject, result.reason);
        this.count(result);
        onResult(result);
      },
    });
  }

  /** Probes immediately if the health is unknown or in doubt, and otherwise at a random time within the interval. */
  start(): void {
    const isDue = this.runtime.probesAtStart || this.tally.verdict === 'unknown' || this.mayHaveHealed;
    this.loop.start(isDue ? 0 : this.runtime.clock.random() * this.check.intervalMs);
  }

  /** Restarts the count of consecutive results from a health verdict that this member's probes did not produce. */
  reset(verdict: Verdict): void {
    this.tally = new ThresholdCounter(this.check, verdict);
    if (this.mayHaveHealed) this.loop.probeNow();
    if (verdict !== 'unknown') return;
    this.startingSince = this.runtime.clock.now();
    this.loop.probeNow();
  }

  /** Call when a partition may have healed. */
  recheck(): void {
    if (this.tally.verdict === 'failing' || this.last?.passed === false) this.loop.restart();
  }

  stop(): void {
    this.loop.stop();
  }

  private get mayHaveHealed(): boolean {
    return this.tally.verdict === 'failing' && this.runtime.isHealing?.() === true;
  }

  private intervalMs(): number {
    const { runtime, check, last } = this;
    if (this.tally.verdict === 'passing') this.startingSince = undefined;
    if (last?.passed && this.mayHaveHealed) return confirmingMs;
    if (!runtime.hurriesAtStart || this.startingSince === undefined) return check.intervalMs;
    const waitMs = Math.max(startingMs, (runtime.clock.now() - this.startingSince) * startingShare);
    return waitMs >= check.intervalMs ? check.intervalMs : last?.passed ? confirmingMs : waitMs;
  }

  private count(result: ProbeResult): void {
    const { last } = this;
    const passed = result.kind === 'passed';
    const inARow = last?.passed === passed ? last.inARow + 1 : 1;
    const recent = last?.recent ?? [];
    if (recent.push(passed) > recentProbes) recent.shift();
    this.last = { atMs: this.runtime.clock.wallMs(), passed, why: passed ? '' : result.reason, inARow, recent };
    this.tally.add(result.kind === 'warned' ? 'warning' : passed);
  }
}
