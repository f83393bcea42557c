/** Interprets the exits of short-lived processes: the runs of a job, and workers that a server replaces routinely. */
import { limits } from '../../base/limits.js';
import { formatDuration } from '../../base/text/duration.js';
import type { CallCounts, ProcessExit } from '../../replica/watch/reports.js';
import type { WatchRow } from './consumer-list.js';

/** A process that has ended. */
export interface Run {
  readonly watch: string;
  /** Time since its end. */
  readonly endedMs: number;
  readonly lastedMs: number;
  /** Undefined if its watch broke. */
  readonly exit?: ProcessExit | undefined;
  /** Its requests, if it ended just before the release. They are part of its consumer's past. */
  readonly before?: CallCounts | undefined;
  /** True if it ended before the release. */
  readonly isOld: boolean;
  /** Whether it started, and whether it also ended, before its consumer was first selected. */
  readonly isUsual: boolean;
  readonly isUntouched: boolean;
  /** True if it ran with the version that its consumer should have now. */
  readonly isCurrent: boolean;
}

/** A consumer that runs from time to time. It stays listed between its runs. */
export interface Job {
  readonly everyMs: number;
  /** True if its runs report that they succeed. */
  readonly hasSignal: boolean;
  /** The result of its runs with the version that it should have now. `ended` means as usual, without a known cause. */
  readonly result: 'none' | 'ended' | 'succeeded';
  readonly failure?: string | undefined;
  /** How long a step waits for a result. */
  readonly waitMs: number;
}

interface Schedule {
  readonly everyMs: number;
  readonly longestMs: number;
}

/** A successor may open its watch shortly before the old process has closed its own. */
export const handoverMs = 1_000;
const minHungMs = 60_000;

export function lifetimeOf({ ageMs = Number.POSITIVE_INFINITY, endedMs = 0 }: WatchRow): number {
  return ageMs - endedMs;
}

/**
 * Returns undefined unless there were at least two short runs with a pause between them, and another is to be expected.
 * @param runs newest first
 */
export function scheduleOf(runs: readonly Run[], servesRequests = false): Schedule | undefined {
  const usual = typicalRuns(runs, servesRequests);
  const longestMs = usual.reduce((most, { lastedMs }) => Math.max(most, lastedMs), 0);
  const intervals = usual.flatMap((run, at) => {
    const intervalMs = (usual[at + 1]?.endedMs ?? 0) - run.endedMs;
    return intervalMs - run.lastedMs >= Math.max(handoverMs, longestMs / 4) ? intervalMs : [];
  });
  const everyMs = medianOf(intervals);
  if (everyMs === undefined || longestMs > limits.jobRunMs) return undefined;
  // A worker that restarts shows a single short pause, or a long first run followed by a loop of short ones.
  if (everyMs < (intervals.length === 1 ? 2 * longestMs : (usual.at(-1)?.lastedMs ?? 0))) return undefined;
  return (runs[0]?.endedMs ?? 0) < 3 * everyMs + 2 * hungMsOf(longestMs) ? { everyMs, longestMs } : undefined;
}

/**
 * A job can be selected in its very first run. Later runs then count too if they resemble it, and do work or are further
 * apart than the restarts of a worker.
 */
function typicalRuns(runs: readonly Run[], servesRequests: boolean): Run[] {
  // A crash loop is not a schedule. A short script may end without a report, but a longer process has probably crashed.
  const ended = runs.filter(({ exit, lastedMs }) => (exit ? exit.cause !== 'crash' : lastedMs < limits.minStepMs));
  const usual = ended.filter(({ isUsual }) => isUsual);
  const [first] = usual;
  if (!first || generationsOf(usual) > 1) return usual;
  const isSimilar = ({ lastedMs }: Run) => Math.abs(lastedMs - first.lastedMs) <= first.lastedMs / 2 + handoverMs;
  const isApart = (run: Run, at: number) => (ended[at + 1]?.endedMs ?? 0) - run.endedMs >= limits.minStepMs;
  return ended.filter((run, at) => run.isUsual || (isSimilar(run) && (servesRequests || isApart(run, at))));
}

/**
 * Returns undefined if the consumer is not a job.
 * @param runs newest first
 */
export function jobOf(runs: readonly Run[], watches: readonly WatchRow[], isCanary: boolean): Job | undefined {
  const [latest] = runs;
  const schedule =
    latest &&
    scheduleOf(
      runs,
      watches.some(({ has, calls }) => has && calls > 0),
    );
  if (!schedule || !latest) return undefined;
  const { everyMs, longestMs } = schedule;
  const hungMs = hungMsOf(longestMs);
  const open = watches.filter(({ endedMs }) => endedMs === undefined);
  const isParent = (row: WatchRow) => lifetimeOf(row) > latest.endedMs + latest.lastedMs + handoverMs;
  const isOverlong = (row: WatchRow) => lifetimeOf(row) > hungMs;
  const usualCauses = new Set(runs.flatMap(({ isUsual, exit }) => (isUsual ? [exit?.cause] : [])));
  // A worker that has restarted looks like a job at first. Only one that is mostly idle can count as hung.
  const mayHang = (row: WatchRow) => row.isFromRelease === true && everyMs >= 2 * longestMs;
  if (open.some((row) => (isParent(row) || isOverlong(row)) && !mayHang(row))) return undefined;
  // A broken watch may still be resumed.
  const current = runs.filter(
    ({ isCurrent, exit, endedMs }) => isCurrent && (exit || endedMs >= limits.consumerGoneMs),
  );
  const hasFailed = ({ exit }: Run) =>
    exit?.cause === 'crash' || (exit?.cause !== 'orderly' && !usualCauses.has(exit?.cause));
  const passed = current.filter((run) => !hasFailed(run));
  // A canary answers for all of its runs, and the others for their latest. One that failed before must now fail every time.
  const failed = (isCanary ? current : current.slice(0, 1)).filter(hasFailed);
  const isExcused = runs.some((run) => run.isOld && hasFailed(run)) && (passed.length > 0 || failed.length < 2);
  const isHung = open.some((row) => isOverlong(row) && !isParent(row));
  return {
    everyMs,
    hasSignal: usualCauses.has('orderly'),
    result: passed.some(({ exit }) => exit?.cause === 'orderly') ? 'succeeded' : passed.length > 0 ? 'ended' : 'none',
    failure: isHung
      ? `a run has not ended after ${formatDuration(hungMs)}`
      : failed[0] && !isExcused
        ? failureText(failed[0])
        : undefined,
    waitMs: everyMs > limits.jobWaitMs ? 0 : Math.min(2 * everyMs + hungMs, limits.jobWaitMs),
  };
}

function hungMsOf(longestMs: number): number {
  return Math.max(minHungMs, 10 * longestMs);
}

function failureText({ exit }: Run): string {
  return exit?.cause === 'crash'
    ? `a run crashed: ${exit.reason}`
    : 'a run did not end in order, unlike the earlier ones';
}

/** How a service replaces its workers without the release. */
export interface Recycling {
  readonly lifetimeMs: number;
  /** True if they exit without a known cause. */
  readonly isUnexplained: boolean;
  /** True if they are replaced too often for any of them to give a result. */
  readonly isFast: boolean;
}

/** @param consumers the runs of each consumer of one service, newest first */
export function recyclingOf(consumers: readonly (readonly Run[])[]): Recycling | undefined {
  const series = consumers
    .map((runs) => runs.filter(({ isUntouched, exit }) => isUntouched && exit && exit.cause !== 'crash'))
    .filter((runs) => generationsOf(runs) >= 2);
  const lifetimeMs = medianOf(series.flat().map(({ lastedMs }) => lastedMs));
  if (lifetimeMs === undefined) return undefined;
  return {
    lifetimeMs,
    isUnexplained: series.some((runs) => runs.some(({ exit }) => exit?.cause === 'unknown')),
    isFast: lifetimeMs <= limits.crashLoopMs && series.some((runs) => generationsOf(runs) >= 3),
  };
}

/** Returns false if the release has made a consumer's processes exit much sooner. */
export function followsRoutine(runs: readonly Run[], { lifetimeMs }: Recycling): boolean {
  const lifetimes = runs.flatMap(({ isUsual, isCurrent, lastedMs }) => (isCurrent && !isUsual ? lastedMs : []));
  return 4 * (medianOf(lifetimes) ?? lifetimeMs) >= lifetimeMs;
}

/** Counts the processes that ran one after another, as opposed to workers that stopped together. */
function generationsOf(newestFirst: readonly Run[]): number {
  let [count, startedMs] = [0, 0];
  for (const { endedMs, lastedMs } of newestFirst)
    if (endedMs + handoverMs >= startedMs) [count, startedMs] = [count + 1, endedMs + lastedMs];
  return count;
}

function medianOf(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[values.length >> 1];
}
