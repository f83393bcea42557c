/** An instance that this member checks: its running checks, their results, and its health in the replicated state. */
import { type Check, describeCheck } from '../../../probes/check.js';
import { type CheckRuntime, type LastProbe, RunningCheck } from '../../../probes/running-check.js';
import { type Verdict, verdictOfAll } from '../../../probes/threshold-counter.js';

export interface CheckedInstanceOptions extends CheckRuntime {
  readonly checks: readonly Check[];
  /** The instance's health in the replicated state. */
  readonly known: Verdict;
  /** Identifies the instance in log messages. */
  readonly key: string;
  /**
   * Replicates a health change. The implementation must always call `done`; onKnown() follows if the change is applied.
   * @param reason the failure reason, or '' if the instance is passing
   */
  readonly report: (verdict: 'passing' | 'failing', reason: string, done: () => void) => void;
}

export class CheckedInstance {
  private readonly running: readonly RunningCheck<Check>[];
  private known: Verdict;
  private reporting = false;
  private stopped = false;

  constructor(private readonly options: CheckedInstanceOptions) {
    const { known, key } = options;
    this.known = known;
    this.running = options.checks.map(
      (check) => new RunningCheck(check, `${key}, ${describeCheck(check)}`, known, options, () => this.reportChange()),
    );
  }

  start(): void {
    for (const each of this.running) each.start();
  }

  /**
   * Called with the instance's replicated health. A change that this member reported itself has no effect. Any other
   * change, such as from a new registration or from another member that briefly checks the same instance, resets the
   * counters of consecutive results, so that the rise and fall thresholds still apply.
   */
  onKnown(verdict: Verdict): void {
    const changed = verdict !== this.known;
    this.known = verdict;
    if (!changed || verdict === this.verdict) return;
    for (const each of this.running) each.reset(verdict);
  }

  recheck(): void {
    for (const each of this.running) each.recheck();
  }

  stop(): void {
    this.stopped = true;
    for (const each of this.running) each.stop();
  }

  /** The last probe of each check. */
  get lastProbes(): (LastProbe | undefined)[] {
    return this.running.map(({ last }) => last);
  }

  private get verdict() {
    return verdictOfAll(this.running.map(({ tally }) => tally.verdict));
  }

  /** A report that fails is retried after the next probe. */
  private reportChange(): void {
    const { verdict } = this;
    if (this.reporting || this.stopped || verdict === 'unknown' || verdict === this.known) return;
    this.reporting = true;
    this.options.report(verdict, verdict === 'passing' ? '' : this.reason(), () => {
      this.reporting = false;
    });
  }

  private reason(): string {
    const failing = this.running.filter(({ tally }) => tally.verdict === 'failing');
    const shown = failing.find(({ last }) => last?.passed === false) ?? failing[0];
    if (!shown) return '';
    return `${describeCheck(shown.check)}${shown.last?.passed === false ? `: ${shown.last.why}` : ' failed'}`;
  }
}
