/** Merges the watches that the members report into one row for each consumer. */
import { limits } from '../../base/limits.js';
import { sumOfCounts } from '../../replica/watch/reports.js';
import { latestPolls } from '../config/polling/latest-polls.js';
import type { ReleaseConsumer, WatchRow } from './consumer-list.js';

/**
 * A consumer whose watches were all closed gracefully is left out, unless it rejected the
 * release first or is between jobs.
 */
export function mergeWatches(rows: readonly WatchRow[]): ReleaseConsumer[] {
  const newestFirst = latestPolls(rows).sort((a, b) => (a.endedMs ?? -1) - (b.endedMs ?? -1));
  // An exit is final, although a member that served the process earlier may notice later that it is gone.
  const exited = new Set(rows.flatMap(({ watch, exit }) => (exit ? watch : [])));
  const seen = new Set<string>();
  const byConsumer = new Map<string, WatchRow[]>();
  for (const row of newestFirst) {
    if (seen.has(row.watch) || (exited.has(row.watch) && !row.exit)) continue;
    seen.add(row.watch);
    // Processes that share a name can fall into different groups (canary or control) if their other attributes differ.
    const key = `${row.place} ${row.enteredAt !== undefined} ${row.isWithheld} ${row.name}`;
    if (!byConsumer.get(key)?.push(row)) byConsumer.set(key, [row]);
  }
  return [...byConsumer.values()].flatMap((each) => mergeConsumer(each) ?? []);
}

/**
 * Merges one consumer's watches into a single row.
 * @param all newest first
 */
function mergeConsumer(all: readonly WatchRow[]): ReleaseConsumer | undefined {
  const runsJobs = isJobRunner(all);
  const rows = all.filter(({ leaving, refusal }) => runsJobs || !leaving || refusal !== undefined);
  if (!rows[0]) return undefined;
  const { name, service, instance, place, enteredAt, readinessMs, isWithheld } = rows[0];
  const instances = rows.flatMap((row) => row.instances ?? []);
  const has = rows.some((row) => row.has);
  const live = runsJobs || rows.some(({ endedMs }) => endedMs === undefined);
  // A canary answers only for what happened with the release, and the others only for a while once they are back.
  const isRecent = ({ endedMs = 0, isBeforeUndo }: WatchRow) => endedMs < limits.crashLoopMs && !isBeforeUndo;
  const counted = all.filter((row) => (has ? row.has : !live || isRecent(row)));
  const broken = counted.filter(({ leaving, endedMs }) => !leaving && endedMs !== undefined);
  return {
    name,
    service,
    instance,
    has,
    live,
    // Use the oldest broken watch: a crash-looping process has been failing since then.
    brokenMs: broken.at(-1)?.endedMs,
    brokenAgeMs: broken[0]?.ageMs,
    crash: counted.find(({ exit }) => exit?.cause === 'crash')?.exit?.reason,
    unexplainedExits: broken.length + counted.filter(({ exit }) => exit?.cause === 'unknown').length,
    refusal: rows.find(({ refusal }) => refusal !== undefined)?.refusal,
    isUnconfirmed: rows.some((row) => row.isUnconfirmed && !(runsJobs && lifetimeOf(row) < handoverMs)) || undefined,
    isPassive: rows.every(({ isPassive }) => isPassive) || undefined,
    isPolling: rows.every(({ poll }) => poll) || undefined,
    isWithheld,
    kind: rows.flatMap(({ kind }) => kind ?? []).sort()[0],
    restartedMs: has && !runsJobs ? restartedMsOf(counted) : undefined,
    readinessMs,
    restarts: restartsOf(counted),
    services: [...new Set(rows.flatMap(({ services }) => services ?? []))],
    // A server may replace its workers before they have sent more than their last report.
    ...sumOfCounts(counted),
    place,
    enteredAt,
    processes: [...new Set(rows.flatMap(({ processes }) => processes ?? []))],
    refusing: [...new Set(rows.flatMap(({ refusing }) => refusing ?? []))],
    instances: [...new Map(instances.map((each) => [`${each.service}/${each.instance}`, each])).values()],
    before: sumOfCounts(all.flatMap(({ before }) => before ?? [])),
  };
}

/** A successor may open its watch shortly before the old process has closed its own. */
const handoverMs = 1_000;

/**
 * Returns true if the consumer runs one short-lived process after another, and they do work and end in order. The gaps
 * between them are not restarts. Counts expire, so a runner that has stopped soon counts as gone.
 */
function isJobRunner(newestFirst: readonly WatchRow[]): boolean {
  const jobs = newestFirst.filter(({ exit, endedMs }) => exit?.cause === 'orderly' && endedMs !== undefined);
  if (!jobs.some(({ calls }) => calls > 0)) return false;
  // A release can also make a server or a long-lived worker shut down again and again.
  const isOther = (row: WatchRow) =>
    row.instance !== '' || row.awaitsBake !== undefined || lifetimeOf(row) > limits.crashLoopMs;
  const firstEndedMs = jobs.at(-1)?.endedMs ?? 0;
  return !newestFirst.some(isOther) && jobs.some(({ ageMs = firstEndedMs }) => ageMs < firstEndedMs);
}

function lifetimeOf({ ageMs = Number.POSITIVE_INFINITY, endedMs = 0 }: WatchRow): number {
  return ageMs - endedMs;
}

/** Returns undefined if a process has outlived the last orderly exit, as the other workers of a server do. */
function restartedMsOf(newestFirst: readonly WatchRow[]): number | undefined {
  const exitedMs = newestFirst.find(({ leaving, endedMs }) => leaving && endedMs !== undefined)?.endedMs;
  const ages = newestFirst.flatMap(({ leaving, ageMs = Number.POSITIVE_INFINITY }) => (leaving ? [] : ageMs));
  const oldestMs = ages.reduce((a, b) => Math.max(a, b), 0);
  return exitedMs !== undefined && oldestMs <= exitedMs + handoverMs ? oldestMs : undefined;
}

/** The watches of one process break together, so breaks count once if they are less than a quarter of a second apart. */
function restartsOf(newestFirst: readonly WatchRow[]): number {
  const breaks = newestFirst.flatMap(({ leaving, poll, endedMs = limits.crashLoopMs }) =>
    leaving || poll || endedMs >= limits.crashLoopMs ? [] : endedMs,
  );
  const separate = breaks.filter((ms, at) => at === 0 || ms - (breaks[at - 1] ?? 0) >= 250);
  return newestFirst.reduce((most, { restarts = 0 }) => Math.max(most, restarts), separate.length);
}
