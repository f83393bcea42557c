import { Samples } from './samples.js';

/** The maximum number of distinct failures to report. */
const maxReportedFailures = 5;

/** The results of a load. A request is measured if it completes between begin() and end(). */
export class Record {
  latencies = new Samples();
  /** The highest revision of any acknowledged write. Later responses must not be older. */
  acknowledged = 0;
  /** The number of acknowledged writes, including those outside the measurement. */
  writes = 0;
  /** Failure counts by message, including those outside the measurement. */
  readonly failures = new Map<string, number>();
  failed = 0;
  private measuring = false;
  private began = 0;
  private ended = 0;

  begin(): void {
    this.measuring = true;
    this.began = performance.now();
  }

  end(): void {
    this.measuring = false;
    this.ended = performance.now();
  }

  /** Returns and resets the latencies and elapsed time since the last call, for continuous loads. */
  take(): { latencies: Samples; seconds: number } {
    const { latencies } = this;
    const now = performance.now();
    const seconds = (now - this.began) / 1_000;
    this.latencies = new Samples();
    this.began = now;
    return { latencies, seconds };
  }

  get seconds(): number {
    return (this.ended - this.began) / 1_000;
  }

  get perSecond(): number {
    return this.latencies.count / this.seconds;
  }

  /** Records a successful request. */
  done(ms: number): void {
    if (this.measuring) this.latencies.add(ms);
  }

  wrote(revision: number): void {
    this.writes++;
    if (revision > this.acknowledged) this.acknowledged = revision;
  }

  fail(message: string): void {
    this.failed++;
    this.failures.set(message, (this.failures.get(message) ?? 0) + 1);
  }

  /** Returns one message per distinct failure, most frequent first. */
  failureMessages(): string[] {
    const kinds = [...this.failures].sort((a, b) => b[1] - a[1]);
    return kinds.slice(0, maxReportedFailures).map(([message, count]) => `${count} × ${message}`);
  }
}
