/** Merges the watches that the members report into one row for each consumer. */
import { limits } from '../../base/limits.js';
import { sumOfCounts } from '../../replica/watch/reports.js';
import { latestPolls } from '../config/polling/latest-polls.js';
import { cohortNameOf } from './cohort.js';
import type { ConsumerList, Coverage, ReleaseConsumer, WatchRow } from './consumer-list.js';
import {
  followsRoutine,
  handoverMs,
  type Job,
  jobOf,
  lifetimeOf,
  type Recycling,
  type Run,
  recyclingOf,
  scheduleOf,
} from './runs.js';
import { intervalsOf } from './series.js';

/** All that the members know about one consumer. Both lists are newest first. */
interface Slot {
  readonly identity: WatchRow;
  readonly watches: WatchRow[];
  readonly runs: Run[];
}

const longRunningMs = 60_000;

/** A consumer whose watches were all closed gracefully is left out, unless it rejected the release or is a job. */
export function mergeWatches(rows: readonly WatchRow[]): Omit<ConsumerList, keyof Coverage> {
  const groups = new Map<string, Slot[]>();
  for (const slot of slotsOf(rows)) {
    const { service, kind } = slot.identity;
    const name = service === '' ? `jobs among ${kind}` : `jobs of ${service}`;
    if (!groups.get(name)?.push(slot)) groups.set(name, [slot]);
  }
  const followers: ReleaseConsumer[] = [];
  const unnamedJobs: string[] = [];
  const exited: Slot[] = [];
  for (const [name, slots] of groups) {
    const recycling = recyclingOf(slots.map(({ runs }) => runs));
    const unnamed = unnamedRunsIn(slots);
    if (unnamed) unnamedJobs.push(name);
    for (const slot of slots) {
      const consumer = unnamed?.has(slot) ? undefined : mergeSlot(slot, recycling);
      if (consumer) followers.push(consumer);
      else if (!unnamed?.has(slot) && hasQuit(slot)) exited.push(slot);
    }
  }
  const knownRanks = new Set(rows.map(({ place, runs }) => (runs ? undefined : place)));
  return {
    followers,
    unnamedJobs,
    exitedCanaries: exited.map(({ identity }) => ({
      name: identity.name,
      cohort: cohortNameOf(identity),
      endedMs: identity.endedMs,
    })),
    knownRanks,
    awaitsBake: rows.some(({ awaitsBake }) => awaitsBake),
  };
}

function slotsOf(all: readonly WatchRow[]): Iterable<Slot> {
  const slots = new Map<string, Slot>();
  const slotOf = (row: WatchRow): Slot => {
    // Processes that share a name can fall into different groups (canary or control) if their other attributes differ.
    const key = `${row.place} ${row.enteredAt !== undefined} ${row.isWithheld} ${row.name}`;
    const slot = slots.get(key) ?? { identity: row, watches: [], runs: [] };
    slots.set(key, slot);
    return slot;
  };
  for (const row of latestWatches(all.filter(({ runs }) => !runs))) slotOf(row).watches.push(row);
  for (const row of all) if (row.runs) slotOf(row).runs.push(...row.runs);
  for (const { watches, runs } of slots.values()) {
    if (runs.length === 0) continue;
    // A watch that has moved to another member did not end.
    const seen = new Set(watches.map(({ watch, endedMs }) => (endedMs === undefined ? watch : undefined)));
    for (const run of runs.splice(0).sort((a, b) => a.endedMs - b.endedMs)) {
      if (run.exit || !seen.has(run.watch)) runs.push(run);
      seen.add(run.watch);
    }
  }
  return slots.values();
}

/** Returns one row for each watch, newest first. */
function latestWatches(rows: readonly WatchRow[]): WatchRow[] {
  const newestFirst = latestPolls(rows).sort((a, b) => (a.endedMs ?? -1) - (b.endedMs ?? -1));
  // An exit is final, although a member that served the process earlier may notice later that it is gone.
  const exited = new Set(rows.filter(({ exit }) => exit).map(({ watch }) => watch));
  const seen = new Set<string>();
  return newestFirst.filter(({ watch, exit }) => !seen.has(watch) && (exit || !exited.has(watch)) && seen.add(watch));
}

/** A script is expected to end, so only a process that had been running for a while counts. */
function hasQuit({ watches }: Slot): boolean {
  const ranLong = watches.some((row) => lifetimeOf(row) >= longRunningMs);
  return ranLong && watches[0]?.has === true && watches[0].exit?.cause === 'unknown';
}

function hasInstance({ identity: { instance, instances = [] } }: Slot): boolean {
  return instance !== '' || instances.length > 0;
}

/**
 * If the group has a job whose name changes with each run, returns its unselected runs. As a canary, such a process would
 * end before it had a result, and never come back.
 */
function unnamedRunsIn(slots: readonly Slot[]): Set<Slot> | undefined {
  const single = slots.filter(
    (slot) =>
      !hasInstance(slot) &&
      !slot.identity.poll &&
      slot.runs.every(({ endedMs }) => endedMs - (slot.runs[0]?.endedMs ?? 0) < handoverMs),
  );
  const ended = single.filter(({ watches }) => watches.every(({ endedMs }) => endedMs !== undefined));
  const runs = ended.flatMap((slot) => slot.runs.filter(({ lastedMs }) => lastedMs <= limits.jobRunMs));
  const schedule = scheduleOf(runs.sort((a, b) => a.endedMs - b.endedMs));
  if (!schedule) return undefined;
  const isRun = (row: WatchRow) =>
    row.enteredAt === undefined && !row.isWithheld && lifetimeOf(row) <= 2 * schedule.longestMs + handoverMs;
  return new Set(single.filter(({ watches }) => watches.every(isRun)));
}

function mergeSlot(slot: Slot, recycling: Recycling | undefined): ReleaseConsumer | undefined {
  const { identity, watches, runs } = slot;
  const job = hasInstance(slot) ? undefined : jobOf(runs, watches, identity.enteredAt !== undefined);
  if (job) return mergeJob(slot, job);
  return mergeConsumer(slot, recycling && followsRoutine(runs, recycling) ? recycling : undefined);
}

/** A selected job counts as a canary before its next run, which will get the release. */
function mergeJob({ identity, watches }: Slot, job: Job): ReleaseConsumer {
  const { name, service, instance, kind, place, enteredAt, isWithheld } = identity;
  const has = enteredAt !== undefined;
  const refusal = watches.find((row) => row.refusal !== undefined)?.refusal;
  const counted = watches.filter((row) => row.has === has);
  const counts = { intervals: intervalsOf(counted), ...sumOfCounts(counted) };
  return { name, service, instance, kind, place, enteredAt, isWithheld, has, live: true, job, refusal, ...counts };
}

/** @param routine set if the consumer replaces its processes as its service does without the release */
function mergeConsumer({ watches: all, runs }: Slot, routine: Recycling | undefined): ReleaseConsumer | undefined {
  const isPresent = ({ endedMs, leaving }: WatchRow) =>
    endedMs === undefined || (leaving && endedMs < limits.analysisIntervalMs);
  const isRecycled = routine?.isFast === true && all.some(isPresent);
  const runsJobs = isRecycled || isJobRunner(all);
  const isUnexplained = ({ exit }: WatchRow) => exit?.cause === 'unknown' && !routine?.isUnexplained;
  // Exits without a cause are restarts only if the consumer is known to have stayed up before.
  const wasSteady =
    runs.some(({ isUsual }) => isUsual) || (runs.length > 0 && all.some((row) => lifetimeOf(row) > limits.jobRunMs));
  const isNewExit = (row: WatchRow) => wasSteady && row.has && isUnexplained(row);
  const staysListed = runsJobs || (wasSteady && restartsOf(all, isNewExit) >= limits.crashLoopRestarts);
  const rows = all.filter(({ leaving, refusal }) => staysListed || !leaving || refusal !== undefined);
  if (!rows[0]) return undefined;
  const { name, service, instance, place, enteredAt, readinessMs, isWithheld } = rows[0];
  const instances = rows.flatMap((row) => row.instances ?? []);
  const has = rows.some((row) => row.has);
  const live = staysListed || rows.some(({ endedMs }) => endedMs === undefined);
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
    unexplainedExits: broken.length + counted.filter(isUnexplained).length,
    refusal: rows.find(({ refusal }) => refusal !== undefined)?.refusal,
    isUnconfirmed: rows.some((row) => row.isUnconfirmed && !(runsJobs && lifetimeOf(row) < handoverMs)) || undefined,
    isPassive: rows.every(({ isPassive }) => isPassive) || undefined,
    isPolling: rows.every(({ poll }) => poll) || undefined,
    isWithheld,
    kind: rows.flatMap(({ kind }) => kind ?? []).sort()[0],
    restartedMs: has && !runsJobs && !routine?.isFast ? restartedMsOf(counted) : undefined,
    readinessMs,
    isRecycled,
    restarts: restartsOf(counted, (row) => !row.leaving || isNewExit(row)),
    services: [...new Set(rows.flatMap(({ services }) => services ?? []))],
    // A server may replace its workers before they have sent more than their last report.
    ...sumOfCounts(counted),
    intervals: intervalsOf(counted),
    past: sumOfCounts(all.flatMap(({ past }) => past ?? [])),
    place,
    enteredAt,
    processes: [...new Set(rows.flatMap(({ processes }) => processes ?? []))],
    refusing: [...new Set(rows.flatMap(({ refusing }) => refusing ?? []))],
    instances: [...new Map(instances.map((each) => [`${each.service}/${each.instance}`, each])).values()],
    before: sumOfCounts([...all, ...runs].flatMap(({ before }) => before ?? [])),
  };
}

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

/** Returns undefined if a process has outlived the last orderly exit, as the other workers of a server do. */
function restartedMsOf(newestFirst: readonly WatchRow[]): number | undefined {
  const exitedMs = newestFirst.find(({ leaving, endedMs }) => leaving && endedMs !== undefined)?.endedMs;
  const ages = newestFirst.flatMap(({ leaving, ageMs = Number.POSITIVE_INFINITY }) => (leaving ? [] : ageMs));
  const oldestMs = ages.reduce((a, b) => Math.max(a, b), 0);
  return exitedMs !== undefined && oldestMs <= exitedMs + handoverMs ? oldestMs : undefined;
}

/** The watches of one process break together, so breaks count once if they are less than a quarter of a second apart. */
function restartsOf(newestFirst: readonly WatchRow[], isBreak: (row: WatchRow) => boolean): number {
  const breaks = newestFirst
    .filter((row) => !row.poll && isBreak(row))
    .map(({ endedMs = limits.crashLoopMs }) => endedMs)
    .filter((endedMs) => endedMs < limits.crashLoopMs);
  const separate = breaks.filter((ms, at) => at === 0 || ms - (breaks[at - 1] ?? 0) >= 250);
  return newestFirst.reduce((most, { restarts = 0 }) => Math.max(most, restarts), separate.length);
}
