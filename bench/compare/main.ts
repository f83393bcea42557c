/** `npm run bench -- --against DIR`: whether this checkout costs more than another one. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import os, { tmpdir } from 'node:os';
import { type Against, type BenchOptions, isNamed } from '../arguments.js';
import type { StoreKind } from '../cluster/cluster.js';
import { quorateWith } from '../cluster/quorate.js';
import { Comparison } from './comparison.js';
import { compareFailovers, failoverRow } from './failover.js';
import { loads } from './loads.js';
import { comparisonTable, verdictText } from './report.js';
import { type Row, runRound } from './round.js';
import { compareStarts, type StartRow, startRows } from './start.js';
import { minSamples } from './statistics.js';

/** A round is lost if members fail to start or lose contact. This many in a row end the comparison. */
const maxLostRounds = 3;
/** The maximum pairs of startups, and the fraction of the time that startup and failover rows may use. */
const maxStarts = 12;
const startShare = 1 / 3;
/** The maximum pairs of kills. Individual pauses vary by about 50%. */
const maxKills = 40;

export const comparedRows: readonly { readonly name: string; readonly about: string }[] = [
  ...loads,
  ...startRows,
  failoverRow,
];

export async function compareWith(
  against: Against,
  { only, tls, directory = tmpdir() }: BenchOptions,
): Promise<number> {
  const old = quorateWith({ checkout: against.checkout });
  const own = quorateWith({ encrypts: tls, hasUsers: against.users });
  const missing = old.missing();
  const rows = loads
    .filter(({ name }) => only.length === 0 || isNamed(name, only))
    .map((load): Row => ({ load, comparison: new Comparison(load.name, load.about) }));
  const isWanted = ({ name, onRequest }: Pick<StartRow, 'name' | 'onRequest'>) =>
    only.length === 0 ? !onRequest : isNamed(name, only);
  const starts = startRows.filter(isWanted);
  if (missing !== undefined || (rows.length + starts.length === 0 && !isWanted(failoverRow))) {
    console.error(missing ?? 'no row matches; list the rows with --against DIR --list');
    return 2;
  }
  const [load = 0] = os.loadavg();
  if (load > 2 * os.cpus().length)
    console.error(
      `this host is busy (load ${load.toFixed(0)}, ${os.cpus().length} CPUs): rounds will be slow and intervals wide`,
    );
  const end = performance.now() + against.minutes * 60_000;
  const share = rows.length > 0 ? startShare : 1;
  const startsEnd = end - (1 - share) * against.minutes * 60_000;
  const started = await runStarts([old, own], starts, directory, startsEnd);
  if (isWanted(failoverRow)) started.push(await runFailovers([old, own], directory, startsEnd));
  await runRounds([old, own], rows, directory, end, against.warmUps);

  const all = [...rows.map(({ comparison }) => comparison), ...started];
  console.log(`\n${comparisonTable(all)}`);
  const failures = all.flatMap((one) => one.failures.map((message) => `${one.name}, ${message}`));
  if (failures.length > 0) console.log(`\nDiscarded rounds:\n${failures.join('\n')}`);
  const worse = all.filter((one) => one.isWorseBy(against.worst));
  const unknown = all.filter(({ verdict }) => verdict === 'unknown');
  for (const { name } of worse) console.log(`\n${name} is significantly more than ${against.worst} % worse.`);
  if (against.file !== undefined) save(against.file, against, all);
  return worse.length + unknown.length > 0 ? 1 : 0;
}

async function runStarts(
  kinds: readonly [StoreKind, StoreKind],
  starts: readonly StartRow[],
  directory: string,
  end: number,
): Promise<Comparison[]> {
  const all: Comparison[] = [];
  for (const { name, about, keys } of starts) {
    const start = new Comparison(name, about);
    const memory = new Comparison(`${name}-memory`, `resident memory after ${about}`, 'memoryMiB');
    all.push(start, memory);
    console.error(about);
    try {
      const isOver = () => isSettled(start) || start.samples.length >= maxStarts || performance.now() > end;
      await compareStarts(kinds, keys, [start, memory], directory, isOver);
    } catch (error) {
      start.failures.push(messageOf(error));
    }
    for (const one of [start, memory]) reportProgress(one);
  }
  return all;
}

async function runFailovers(
  kinds: readonly [StoreKind, StoreKind],
  directory: string,
  end: number,
): Promise<Comparison> {
  const failover = new Comparison(failoverRow.name, failoverRow.about, 'latencyMs');
  console.error(failover.about);
  try {
    const isOver = () => failover.samples.length >= maxKills || (failover.hasEnough && performance.now() > end);
    await compareFailovers(kinds, failover, directory, isOver);
  } catch (error) {
    failover.failures.push(messageOf(error));
  }
  reportProgress(failover);
  return failover;
}

async function runRounds(
  kinds: readonly [StoreKind, StoreKind],
  rows: readonly Row[],
  directory: string,
  end: number,
  warmUps: number | undefined,
): Promise<void> {
  const began = performance.now();
  let lost = 0;
  for (let round = 1; performance.now() < end; round++) {
    const open = rows.filter(({ comparison }) => !isSettled(comparison));
    if (open.length === 0) return;
    console.error(`round ${round}`);
    try {
      await runRound(kinds, open, round, directory, reportProgress, warmUps);
      lost = 0;
    } catch (error) {
      console.error(`  lost: ${messageOf(error)}`);
      if (++lost === maxLostRounds) throw error;
    }
    const needed = minSamples * (performance.now() - began);
    if (round === 1 && began + needed > end)
      console.error(
        `a verdict needs ${minSamples} rounds, which will take ${Math.ceil(needed / 60_000)} minutes: raise --minutes, or select fewer rows with --only`,
      );
  }
}

/** Whether more samples would change little. */
function isSettled(comparison: Comparison): boolean {
  return comparison.hasEnough && comparison.isNarrow;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Prints a progress line with the last sample's ratio and the verdict so far. */
function reportProgress(comparison: Comparison): void {
  const { name, samples, judgedBy } = comparison;
  const last = samples.at(-1);
  const ratio = last ? ((last.new[judgedBy] ?? Number.NaN) / (last.old[judgedBy] ?? Number.NaN)).toFixed(3) : '';
  console.error(`  ${name.padEnd(26)} ${ratio.padStart(6)}   ${verdictText(comparison)}`);
}

function save(file: string, against: Against, comparisons: readonly Comparison[]): void {
  const commitOf = (directory: string) =>
    spawnSync('git', ['-C', directory, 'rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).stdout.trim();
  const content = {
    measuredAt: new Date().toISOString(),
    old: commitOf(against.checkout),
    new: commitOf('.'),
    machine: { processors: os.cpus().length, model: os.cpus()[0]?.model, node: process.version },
    rows: comparisons.map((one) => ({
      ...{ name: one.name, about: one.about, judgedBy: one.judgedBy, verdict: one.verdict, ratio: one.ratio() },
      ...{ samples: one.samples, failures: one.failures },
    })),
  };
  writeFileSync(file, `${JSON.stringify(content, undefined, 2)}\n`);
}
