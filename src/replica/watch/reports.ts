/** What the program behind a watch of documents has reported. Kept by the member that serves the watch, in memory only. */
import { limits } from '../../base/limits.js';
import type { ConsumerInstance } from '../../core/model/consumer.js';
import type { HeldBack, ReportRequest } from '../../wire/proto/gen/quorate.js';

export interface CallCounts {
  readonly calls: number;
  readonly errors: number;
}

interface Period extends CallCounts {
  /** The revision that the program acted by when the period began. */
  readonly from: number;
  readonly endMs: number;
}

/** Reports that come faster than asked for are added up, so that they take no more memory. */
const shortestPeriodMs = 1_000;
const maxPeriods = 64;

export class Reports {
  /** The program acts by everything up to here, except for what it holds back. */
  revision = 0;
  heldBack: readonly HeldBack[] = [];
  tookMs = 0;
  /** The instances that its client has registered. */
  instances: readonly ConsumerInstance[] = [];
  /** Its watch ends on purpose. */
  leaving = false;
  private periods: Period[] = [];

  /** @param resumedAfter the revision that the program had when its watch moved to this member */
  constructor(private readonly resumedAfter = 0) {}

  add(report: ReportRequest, nowMs: number): void {
    this.leaving ||= report.leaving;
    if (report.calls > 0) this.count(report, nowMs);
    // It was overtaken on its way.
    if (report.revision < this.revision) return;
    this.revision = report.revision;
    this.heldBack = report.heldBack;
    this.tookMs = report.tookMs;
    this.instances = report.instances.map(({ service, instance }) => ({ service, instance }));
  }

  /** The recent calls that it served while it acted by this revision or a later one. */
  countsFrom(revision: number, nowMs: number): CallCounts {
    return sumOfCounts(this.recent(nowMs).filter(({ from }) => from >= revision));
  }

  /** The recent calls that it served before it acted by this revision. */
  countsBefore(revision: number, nowMs: number): CallCounts {
    return sumOfCounts(this.recent(nowMs).filter(({ from }) => from < revision));
  }

  private count({ calls, errors }: CallCounts, nowMs: number): void {
    this.periods = this.recent(nowMs);
    const last = this.periods.at(-1);
    const from = this.revision || this.resumedAfter;
    const isApart = last?.from !== from && this.periods.length < maxPeriods;
    if (last && !isApart && nowMs - last.endMs < shortestPeriodMs)
      Object.assign(last, sumOfCounts([last, { calls, errors }]));
    else this.periods.push({ calls, errors, from, endMs: nowMs });
  }

  private recent(nowMs: number): Period[] {
    return this.periods.filter(({ endMs }) => nowMs - endMs < limits.reportedCallsMs);
  }
}

export function sumOfCounts(all: readonly CallCounts[]): CallCounts {
  return {
    calls: all.reduce((sum, { calls }) => sum + calls, 0),
    errors: all.reduce((sum, { errors }) => sum + errors, 0),
  };
}
