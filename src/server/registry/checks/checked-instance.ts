/** One instance that this member checks: its checks, what they have found, and what of it the cluster knows. */
import { type Check, describeCheck } from './check.js';
import { type CheckRuntime, type LastProbe, RunningCheck } from './running-check.js';
import { type Verdict, verdictOfAll } from './tally.js';

export interface CheckedInstanceOptions extends CheckRuntime {
  readonly checks: readonly Check[];
  /** What the cluster knows of its health. */
  readonly known: Verdict;
  /** Names the instance in the log. */
  readonly key: string;
  /**
   * Tells the cluster, which is to be followed by onKnown() if it takes effect, and in any case by a call of `done`.
   * @param reason why it fails; '' when it passes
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
   * The cluster says this of its health. What came from here changes nothing. What somebody else has found, such as another member that checks it as well for
   * a moment, or a new registration, is what the counting begins anew from: so nobody's opinion counts more than the thresholds allow.
   */
  onKnown(verdict: Verdict): void {
    const changed = verdict !== this.known;
    this.known = verdict;
    if (!changed || verdict === this.verdict) return;
    for (const each of this.running) each.reset(verdict);
  }

  stop(): void {
    this.stopped = true;
    for (const each of this.running) each.stop();
  }

  /** Of each of its checks. */
  get lastProbes(): (LastProbe | undefined)[] {
    return this.running.map(({ last }) => last);
  }

  private get verdict() {
    return verdictOfAll(this.running.map(({ tally }) => tally.verdict));
  }

  /** A report that failed is made again with the next result. */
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
