/**
 * Holds the reports of a consumer that watches documents, such as its applied revision and request counts. The member
 * that serves the watch keeps them in memory only.
 */
import { type CallCounts, sumOfCounts } from '../../base/documents/outcomes.js';
import { limits } from '../../base/limits.js';
import type { ConsumerInstance } from '../../core/model/consumer.js';
import type { HeldBack } from '../../wire/proto/gen/quorate.js';

export { type CallCounts, sumOfCounts };

/** Why a process ends. It is `orderly` only after a termination signal or a normal return. */
export interface ProcessExit {
  readonly cause: 'orderly' | 'crash' | 'unknown';
  readonly reason: string;
}

/** A report from a stream or a poll. The fields are those of `WatchReports`. */
export interface WatchReport extends CallCounts {
  readonly revision: number;
  readonly heldBack: readonly HeldBack[];
  readonly tookMs: number;
  readonly instances: readonly ConsumerInstance[];
  readonly leaving: boolean;
  readonly exit?: ProcessExit | undefined;
}

interface Period extends CallCounts {
  /** The revision that the consumer had applied at the start of this reporting period. */
  readonly from: number;
  readonly endMs: number;
}

/** Consumer reports that arrive less than this far apart are merged, to bound memory use. */
const minPeriodMs = 1_000;
const maxPeriods = 64;
/** Periods that are no longer recent are merged into longer ones. */
const [pastPeriodMs, maxPastPeriods] = [60_000, 30];

export class WatchReports {
  /** The consumer has applied everything up to this revision, except the documents that it rejected (`heldBack`). */
  revision = 0;
  /** The revision that the watch confirmed first, or 0. A job works with the values that it had at its start. */
  firstRevision = 0;
  heldBack: readonly HeldBack[] = [];
  tookMs = 0;
  /** The instances that the consumer's client has registered. */
  instances: readonly ConsumerInstance[] = [];
  /** True if the consumer is closing its watch deliberately. */
  leaving = false;
  /** Set once the whole process is ending. */
  exit: ProcessExit | undefined;
  private periods: Period[] = [];
  private past: Period[] = [];

  /** @param resumedAfter the consumer's revision when its watch moved to this member */
  constructor(private readonly resumedAfter = 0) {}

  add(report: WatchReport, nowMs: number): void {
    // A process can still crash during an orderly shutdown.
    if (this.exit?.cause !== 'crash') this.exit = report.exit ?? this.exit;
    this.leaving = (this.leaving || report.leaving) && this.exit?.cause !== 'crash';
    if (report.calls > 0) this.count(report, nowMs);
    // Ignore a report that arrived out of order.
    if (report.revision < this.revision) return;
    this.revision = report.revision;
    this.firstRevision ||= report.revision;
    this.heldBack = report.heldBack;
    this.tookMs = report.tookMs;
    this.instances = report.instances.map(({ service, instance }) => ({ service, instance }));
  }

  /** Counts the recent requests that the consumer served with this revision or a later one. */
  countsFrom(revision: number, nowMs: number): CallCounts {
    return sumOfCounts(this.recent(nowMs).filter(({ from }) => from >= revision));
  }

  /** Counts the recent requests that the consumer served before it applied this revision. */
  countsBefore(revision: number, nowMs: number): CallCounts {
    return sumOfCounts(this.recent(nowMs).filter(({ from }) => from < revision));
  }

  /** Splits `countsFrom` by the age of the reports, oldest first. A consumer reports once in each interval. */
  intervalsFrom(revision: number, nowMs: number): CallCounts[] {
    const { reportedCallsMs, reportEveryMs } = limits;
    const periods = this.periods.filter(({ from }) => from >= revision);
    const length = reportedCallsMs / reportEveryMs;
    return Array.from({ length }, (_, at) =>
      sumOfCounts(periods.filter(({ endMs }) => Math.floor((nowMs - endMs) / reportEveryMs) === length - 1 - at)),
    );
  }

  /** Like `countsBefore`, but looks back for minutes. Returns undefined if there were no requests. */
  pastBefore(revision: number, nowMs: number): CallCounts | undefined {
    const periods = [...this.past, ...this.periods].filter(
      ({ from, endMs }) => from < revision && nowMs - endMs < limits.pastCallsMs,
    );
    return periods.length > 0 ? sumOfCounts(periods) : undefined;
  }

  private archive(period: Period, nowMs: number): void {
    const last = this.past.at(-1);
    if (last?.from === period.from && period.endMs - last.endMs < pastPeriodMs)
      Object.assign(last, sumOfCounts([last, period]));
    else
      this.past = [...this.past.filter(({ endMs }) => nowMs - endMs < limits.pastCallsMs), period].slice(
        -maxPastPeriods,
      );
  }

  private count({ calls, errors, outcomes }: CallCounts, nowMs: number): void {
    for (const period of this.periods) if (nowMs - period.endMs >= limits.reportedCallsMs) this.archive(period, nowMs);
    this.periods = this.recent(nowMs);
    const last = this.periods.at(-1);
    const from = this.revision || this.resumedAfter;
    const isApart = last?.from !== from && this.periods.length < maxPeriods;
    if (last && !isApart && nowMs - last.endMs < minPeriodMs)
      Object.assign(last, sumOfCounts([last, { calls, errors, outcomes }]));
    else this.periods.push({ calls, errors, outcomes, from, endMs: nowMs });
  }

  private recent(nowMs: number): Period[] {
    return this.periods.filter(({ endMs }) => nowMs - endMs < limits.reportedCallsMs);
  }
}
