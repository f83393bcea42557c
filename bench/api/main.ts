/** Compares a Node.js program on Quorate's own API with the same program on etcd. bench/README.md has the method. */
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../../src/testing/cleanup.js';
import { median } from '../../test/support/median.js';
import { parseInteger } from '../arguments.js';
import { quorate, quorateWith } from '../cluster/quorate.js';
import { choose, commonOptions, measureRounds } from '../compare/client-programs.js';
import { Profiler, profiledIn } from '../profile/profiler.js';
import { type Row, rows } from './rows.js';
import { type Sample, Side } from './side.js';

const usageText = `npm run bench -- api [options]
  --only ROWS        comma-separated: ${rows.map(({ name }) => name).join(', ')}
  --rounds N         alternating rounds of each row (default 5)
  --against DIR      compare with another built checkout instead of etcd
  --profile MEMBER   profile Quorate's leader or follower under each row, and write ROW.cpuprofile`;

const { values } = parseArgs({ options: { ...commonOptions, rounds: { type: 'string' } } });
const { chosen, other } = choose(values, rows, usageText);
const rounds = parseInteger('rounds', values.rounds) ?? 5;

function printLine(name: string, cells: readonly string[]): void {
  const widths = [13, 9, 22, 13, 9, 22];
  console.log(name.padEnd(14) + cells.map((cell, column) => cell.padStart(widths[column] ?? 0)).join(''));
}

async function compare(row: Row, directory: string): Promise<void> {
  const sides = [await Side.start(other, directory, row), await Side.start(quorate, directory, row)] as const;
  const { theirs, ours } = await measureRounds(rounds, ...sides, (side) => side.measure());
  for (const side of sides) await side.stop();
  const cells = (figure: keyof Sample, digits: number): string[] => {
    const ratios = ours.map((sample, round) => sample[figure] / (theirs[round]?.[figure] ?? Number.NaN));
    const [middle, low, high] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((n) => n.toFixed(2));
    const medians = [theirs, ours].map((samples) => median(samples.map((sample) => sample[figure])).toFixed(digits));
    return [...medians, `${middle} (${low} to ${high})`];
  };
  printLine(row.name, [...(row.pauseMs ? ['', '', ''] : cells('cpu', 0)), ...cells('medianMs', 1)]);
}

async function profile(row: Row, role: string, directory: string): Promise<void> {
  const side = await Side.start(quorateWith(profiledIn(directory)), directory, row);
  const profiler = await Profiler.of(side.cluster, role, directory);
  await profiler.toggle();
  const medianMs = await side.run(rounds * row.calls);
  await profiler.toggle();
  console.log(`${row.name}, of the ${role}\n\n${await profiler.report(`${row.name}.cpuprofile`, 30, { medianMs })}\n`);
  await side.stop();
}

const directory = temporaryDirectory('bench-api-');
if (values.profile === undefined) {
  console.log(`other: ${other.name} ${other.version()}; Node.js ${process.version}; ratios are Quorate / other`);
  printLine('', ['CPU time per', 'call, µs', '', 'median', 'time, ms', '']);
  printLine('', ['other', 'Quorate', 'ratio (range)', 'other', 'Quorate', 'ratio (range)']);
  for (const row of chosen) await compare(row, directory);
} else for (const row of chosen) await profile(row, values.profile, directory);
// Exits explicitly, because a cluster whose setup failed would keep the process alive.
process.exit();
