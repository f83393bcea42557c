/** Compares Quorate with etcd as etcd's official Go client sees them. bench/README.md describes the method. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { buildGoLoad } from '../../test/support/etcd-programs.js';
import { median } from '../../test/support/median.js';
import { parseInteger } from '../arguments.js';
import type { StoreKind } from '../cluster/cluster.js';
import { quorate, quorateWith } from '../cluster/quorate.js';
import { choose, commonOptions, measureRounds } from '../compare/client-programs.js';
import { Profiler, profiledIn } from '../profile/profiler.js';
import { type Sample, Side } from './side.js';

/** `goal` is the target for etcd's CPU time per call, as a multiple of Quorate's. */
const rows: readonly { name: string; operation: string; alone?: true; goal?: number }[] = [
  { name: 'get', operation: 'get', goal: 4 },
  { name: 'sget', operation: 'sget', goal: 6 },
  { name: 'mixed', operation: 'mixed', goal: 3.5 },
  { name: 'put', operation: 'put', goal: 3 },
  { name: 'txn', operation: 'txn', goal: 3 },
  { name: 'get-1', operation: 'get', alone: true },
  { name: 'put-1', operation: 'put', alone: true },
];

const usageText = `npm run bench -- go-client [options]
  --only ROWS        comma-separated: ${rows.map(({ name }) => name).join(', ')}
  --runs N           alternating runs of each row (default 3)
  --seconds S        duration of a run (default 3)
  --callers N        concurrent callers (default 512)
  --connections N    connections, spread over all members (default 24)
  --no-deadline      send calls without a deadline
  --load PROGRAM     run this build of the load, for example one with another version of the client
  --against DIR      compare with another built checkout instead of etcd
  --profile MEMBER   profile Quorate's leader or follower under each row, and write ROW.cpuprofile`;

const { values } = parseArgs({
  options: {
    ...commonOptions,
    runs: { type: 'string' },
    seconds: { type: 'string' },
    callers: { type: 'string' },
    connections: { type: 'string' },
    'no-deadline': { type: 'boolean', default: false },
    load: { type: 'string' },
  },
});
const runs = parseInteger('runs', values.runs) ?? 3;
const ms = 1_000 * (parseInteger('seconds', values.seconds) ?? 3);
const callers = parseInteger('callers', values.callers) ?? 512;
const connections = parseInteger('connections', values.connections) ?? 24;
const timeoutMs = values['no-deadline'] ? 0 : 30_000;
const { chosen, other: otherKind } = choose(values, rows, usageText);
const jobs = chosen.map(({ alone, ...row }) => ({
  ...row,
  timeoutMs,
  callers: alone ? 1 : callers,
  ms: alone ? ms / 4 : ms,
}));

const columns: readonly (readonly [title: string, figure: keyof Sample, digits: number])[] = [
  ['member CPU, µs', 'cpu', 1],
  ['calls/s', 'perSecond', 0],
  ['median, ms', 'medianMs', 2],
  ['reads and writes', 'ioCalls', 2],
  ['client CPU, µs', 'clientCpu', 1],
];

async function compare(other: Side, own: Side): Promise<void> {
  const line = (name: string, cells: readonly string[]) =>
    console.log(name.padEnd(16) + cells.map((cell) => cell.padStart(18)).join(''));
  const otherName = values.against === undefined ? `etcd ${other.cluster.kind.version()}` : 'other';
  line(
    'per call',
    columns.map(([title]) => title),
  );
  for (const job of jobs) {
    // The warm-up takes a whole run, because V8 compiles by the number of calls, and this client makes few.
    for (const side of [other, own]) await side.measure(job);
    const { theirs, ours } = await measureRounds(runs, other, own, (side) => side.measure(job));
    const figures = (samples: readonly Sample[]) =>
      columns.map(([, figure, digits]) => median(samples.map((sample) => sample[figure])).toFixed(digits));
    const ratios = (figure: keyof Sample) =>
      theirs.map((sample, run) => sample[figure] / (ours[run]?.[figure] ?? Number.NaN));
    console.log(job.name);
    line(`  ${otherName}`, figures(theirs));
    line('  Quorate', figures(ours));
    line(
      '  ratio',
      columns.map(([, figure]) => median(ratios(figure)).toFixed(2)),
    );
    const goal = job.goal === undefined || values.against !== undefined ? '' : `; goal ${job.goal}`;
    const each = ratios('cpu').map((ratio) => ratio.toFixed(2));
    console.log(`  CPU ratio of each run: ${each.join(', ')}${goal}`);
  }
}

async function profile(side: Side, role: string, directory: string): Promise<void> {
  const profiler = await Profiler.of(side.cluster, role, directory);
  for (const job of jobs) {
    await side.measure(job);
    const sample = await side.measure(job, profiler.toggle);
    console.log(
      `\n${job.name}, of the ${role}\n\n${await profiler.report(`${job.name}.cpuprofile`, 30, { ...sample })}`,
    );
  }
}

async function main(): Promise<void> {
  const program = values.load === undefined ? buildGoLoad() : path.resolve(values.load);
  const directory = mkdtempSync(path.join(tmpdir(), 'bench-go-client-'));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  const sides: Side[] = [];
  const start = async (kind: StoreKind) => {
    const side = await Side.start(kind, directory, program, connections);
    sides.push(side);
    return side;
  };
  try {
    if (values.profile === undefined) await compare(await start(otherKind), await start(quorate));
    else await profile(await start(quorateWith(profiledIn(directory))), values.profile, directory);
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
  }
}

await main();
// Exits explicitly, because a cluster whose setup failed would keep the process alive.
process.exit();
