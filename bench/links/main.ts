/** Measures what distance costs, on Quorate and on etcd. bench/README.md has the method. */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { temporaryDirectory } from '../../src/testing/cleanup.js';
import { median } from '../../test/support/median.js';
import { parseInteger } from '../arguments.js';
import { quorate, root } from '../cluster/quorate.js';
import { choose, commonOptions, measureRounds } from '../compare/client-programs.js';
import { DistantCluster } from './distant-cluster.js';
import { clientRoundTripMs, downloadRows } from './downloads.js';
import { memberRoundTripMs, roundTripRows } from './round-trips.js';
import type { Load, Row, Sample, Store } from './row.js';

const rows = [...roundTripRows, ...downloadRows];
const usageText = `npm run bench -- links [options]
  --only ROWS        comma-separated: ${rows.map(({ name }) => name).join(', ')}
  --rounds N         alternating rounds of each row (default 3)
  --against DIR      compare with another built checkout instead of etcd`;

const { profile: _, ...options } = commonOptions;
const { values } = parseArgs({ options: { ...options, rounds: { type: 'string' } } });
const { chosen, other } = choose(values, rows, usageText);
const rounds = parseInteger('rounds', values.rounds) ?? 3;
const otherStore: Store = { kind: other, checkout: values.against && path.resolve(values.against) };
const ownStore: Store = { kind: quorate, checkout: root };
const directory = temporaryDirectory('bench-links-');

async function start(row: Row, store: Store): Promise<Load> {
  // etcd's learners reject linearizable reads.
  if (row.layout.learners && store.kind.name === 'etcd') return { measure: async () => [] };
  const cluster = await DistantCluster.start(store.kind, directory, row.layout);
  const { measure, close } = await row.prepare(cluster, store);
  return {
    measure,
    async close() {
      await close?.();
      await cluster.stop();
    },
  };
}

async function compare(row: Row): Promise<void> {
  const loads = await Promise.all([start(row, otherStore), start(row, ownStore)]);
  const results = await measureRounds(rounds, ...loads, (load) => load.measure());
  for (const load of loads) await load.close?.();
  const [theirs, ours] = [results.theirs.flat(), results.ours.flat()];
  for (const label of ['leader', 'follower', 'learner', undefined]) {
    const medianOf = (samples: readonly Sample[]) =>
      median(samples.filter((sample) => sample.label === label).map(({ value }) => value));
    const [their, our] = [medianOf(theirs), medianOf(ours)];
    if (Number.isNaN(our)) continue;
    const figures = [their, our, our / their].map((figure) => (Number.isNaN(figure) ? '' : figure.toFixed(2)));
    printLine(label ? `${row.name}, ${label}` : row.name, [row.unit, ...figures]);
  }
  reportIncidents('other', theirs);
  reportIncidents('Quorate', ours);
  if (ours.some(({ failovers, failures }) => failovers || failures?.length)) process.exitCode = 1;
}

/** Prints the failovers and failures of all rounds. For Quorate's readers, it also says that there were none. */
function reportIncidents(side: 'other' | 'Quorate', samples: readonly Sample[]): void {
  const failovers = samples.reduce((sum, sample) => sum + (sample.failovers ?? 0), 0);
  const failures = samples.flatMap((sample) => sample.failures ?? []);
  const isCounted = side === 'Quorate' && samples.some((sample) => sample.failovers !== undefined);
  if (!isCounted && failovers + failures.length === 0) return;
  const example = failures.length > 0 ? `, such as: ${failures[0]}` : '';
  console.log(`  ${side}: ${failovers} failovers, ${failures.length} failed calls${example}`);
}

function printLine(name: string, cells: readonly string[]): void {
  console.log((name.padEnd(26) + cells.map((cell) => cell.padStart(12)).join('')).trimEnd());
}

console.log(`other: ${other.name} ${other.version()}; Node.js ${process.version}; ratios are Quorate / other`);
console.log(`a round trip takes ${memberRoundTripMs} ms between members, or ${clientRoundTripMs} ms for a download`);
printLine('', ['median', 'other', 'Quorate', 'ratio']);
for (const row of chosen) await compare(row);
// Exits explicitly, because a client that has failed may keep the process alive.
process.exit();
