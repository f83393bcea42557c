/**
 * `npm run bench -- config --against DIR`: compares the cost of document operations with another checkout. Both
 * clusters run, and alternate short slices of each load.
 */

import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { median } from '../../test/support/median.js';
import { parseInteger } from '../arguments.js';
import { Cluster } from '../cluster/cluster.js';
import { quorate, quorateWith } from '../cluster/quorate.js';
import { estimate } from '../compare/statistics.js';
import { inParallel } from '../in-parallel.js';
import { aligned } from '../table.js';
import { usage } from '../usage.js';
import { type Load, loadsFor, type Work } from './loads.js';
import { measureReports } from './reports.js';

const text = { type: 'string' } as const;
const { values } = parseArgs({ options: { against: text, subscribers: text, reporters: text, rounds: text } });
const subscribers = parseInteger('subscribers', values.subscribers) ?? 1_000;
const reporters = parseInteger('reporters', values.reporters) ?? 10_000;
const rounds = parseInteger('rounds', values.rounds) ?? 16;
const warmUps = Math.ceil(rounds / 4);

/** Microseconds per operation. */
interface Slice {
  readonly latency: number;
  /** CPU time, summed over all members. */
  readonly cpu: number;
}

async function leaderFirst(cluster: Cluster): Promise<string[]> {
  const leader = await cluster.leader();
  return [leader, ...cluster.others(leader)].map(({ client }) => client);
}

async function cpuSeconds(cluster: Cluster): Promise<number> {
  const all = await Promise.all(cluster.members.map((member) => usage(cluster.pid(member))));
  return all.reduce((sum, each) => sum + each.cpuSeconds, 0);
}

async function slice(cluster: Cluster, { count, atOnce }: Load, work: Work): Promise<Slice> {
  const latencies: number[] = [];
  const before = await cpuSeconds(cluster);
  await inParallel(count, atOnce, async (n) => {
    const start = performance.now();
    await work.run(n);
    latencies.push(performance.now() - start);
    await work.after?.();
  });
  return { latency: 1e3 * median(latencies), cpu: (1e6 * ((await cpuSeconds(cluster)) - before)) / count };
}

async function compare(clusters: readonly Cluster[], load: Load): Promise<string[]> {
  const sides: { cluster: Cluster; work: Work; slices: Slice[] }[] = [];
  for (const cluster of clusters)
    sides.push({ cluster, work: await load.open(await leaderFirst(cluster)), slices: [] });
  for (let round = 0; round < warmUps + rounds; round++)
    for (const { cluster, work, slices } of round % 2 === 0 ? sides : [...sides].reverse())
      slices.push(await slice(cluster, load, work));
  for (const { work } of sides) work.close();
  const cells = (['latency', 'cpu'] as const).flatMap((what) => {
    const [old = [], now = []] = sides.map(({ slices }) => slices.slice(warmUps).map((each) => each[what]));
    const { middle, low, high } = estimate(now.map((each, at) => Math.log(each / (old[at] ?? Number.NaN))));
    const [ratio, from, to] = [middle, low, high].map((log) => Math.exp(log).toFixed(2));
    return [median(old).toFixed(0), median(now).toFixed(0), `${ratio} (${from} to ${to})`];
  });
  return [load.name, ...cells];
}

async function compareWith(checkout: string): Promise<void> {
  const other = quorateWith({ checkout });
  const missing = other.missing();
  if (missing !== undefined) throw new Error(missing);
  const clusters = [await Cluster.start(other, tmpdir()), await Cluster.start(quorate, tmpdir())];
  const lines = [['', 'latency old, µs', 'new', 'ratio (95 %)', 'CPU old, µs', 'new', 'ratio (95 %)']];
  for (const load of loadsFor(subscribers)) lines.push(await compare(clusters, load));
  console.log(aligned(lines));
  for (const cluster of clusters) await cluster.stop();
}

if (values.against !== undefined) await compareWith(path.resolve(values.against));
const cluster = await Cluster.start(quorate, tmpdir());
console.log(await measureReports(await leaderFirst(cluster), reporters, Math.ceil(rounds / 3)));
await cluster.stop();
