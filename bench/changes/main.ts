/** Measures what one change costs, with a small and a large store. bench/README.md has the method. */

import path from 'node:path';
import { parseArgs } from 'node:util';
import { program as consul, missingConsul } from '../../test/protocols/consul/judge/agent.js';
import { median } from '../../test/support/median.js';
import { isNamed, parseInteger } from '../arguments.js';
import { quorateWith, root } from '../cluster/quorate.js';
import { firstReads, watchedReads } from './adapters.js';
import { auditSearch } from './audit.js';
import { consulCatalog } from './consul.js';
import { binding, fileSync } from './consumers.js';
import { distantCommands } from './distant-commands.js';
import type { Figures, Fixture, Group } from './group.js';
import { layeredApply } from './layered-apply.js';
import { relays } from './relays.js';

const groups: readonly Group[] = [
  binding,
  fileSync,
  layeredApply,
  distantCommands,
  consulCatalog,
  firstReads,
  watchedReads,
  auditSearch,
  ...relays,
];

const usageText = `npm run bench -- changes [options]
  --only row,row   run only these rows; a name may end in *
  --size SIZE      run only the small or only the large size
  --rounds N       measured changes per row (default 5)
  --warm-up N      unmeasured changes before them (default 1)
  --against DIR    also measure another built checkout

${groups.map(({ rows }) => `  ${rows.join(', ')}`).join('\n')}`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '*' },
    size: { type: 'string' },
    rounds: { type: 'string' },
    'warm-up': { type: 'string' },
    against: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});
const names = values.only.split(',');
const rounds = parseInteger('rounds', values.rounds) ?? 5;
const warmUps = values['warm-up'] === '0' ? 0 : (parseInteger('warm-up', values['warm-up']) ?? 1);
const against = values.against && path.resolve(values.against);

/** The samples of a row, by the name of the side. */
type Samples = Map<string, Figures[]>;

async function measureRow(row: string, sides: ReadonlyMap<string, Fixture>): Promise<Samples> {
  const samples: Samples = new Map([...sides.keys()].map((side) => [side, []]));
  for (let round = -warmUps; round < rounds; round++)
    for (const [side, fixture] of round % 2 === 0 ? sides : [...sides].reverse()) {
      const figures = await fixture.measure(row);
      if (round >= 0) samples.get(side)?.push(figures);
    }
  return samples;
}

function printRow(row: string, size: number, samples: Samples): void {
  for (const label of Object.keys(samples.get('own')?.[0] ?? {})) {
    const [own, ...others] = ['own', 'other', 'consul'].map((side) =>
      median((samples.get(side) ?? []).flatMap((figures) => figures[label] ?? [])),
    );
    const figures = [own, ...others.flatMap((other) => [other, Number(own) / other])];
    printLine(row, label, [size.toLocaleString('en'), ...figures.map(figureText)]);
  }
}

function figureText(figure: number | undefined): string {
  if (figure === undefined || !Number.isFinite(figure)) return '';
  return figure.toFixed(figure >= 100 || Number.isInteger(figure) ? 0 : figure >= 10 ? 1 : 2);
}

function printLine(row: string, label: string, cells: readonly string[]): void {
  console.log((row.padEnd(28) + label.padEnd(22) + cells.map((cell) => cell.padStart(9)).join('')).trimEnd());
}

async function measureGroup(group: Group, rows: readonly string[], size: number): Promise<void> {
  const sides = new Map<string, Fixture>();
  try {
    sides.set('own', await group.prepare(root, size));
    if (against) sides.set('other', await group.prepare(against, size));
    if (group.prepareConsul && !missingConsul()) sides.set('consul', await group.prepareConsul(consul, size));
    for (const row of rows) printRow(row, size, await measureRow(row, sides));
  } finally {
    for (const fixture of sides.values()) await fixture.close();
  }
}

function invalidOption(): string | undefined {
  const unknown = names.find((name) => !groups.some(({ rows }) => rows.some((row) => isNamed(row, [name]))));
  if (unknown !== undefined) return `there is no row ${unknown}\n\n${usageText}`;
  if (!['small', 'large', undefined].includes(values.size)) return `--size must be small or large, not ${values.size}`;
  return quorateWith({}).missing() ?? (against ? quorateWith({ checkout: against }).missing() : undefined);
}

async function main(): Promise<void> {
  console.log(`Node.js ${process.version}; medians of ${rounds} rounds; ratios are Quorate / the column before`);
  printLine('row', 'figure', ['size', 'Quorate', ...(against ? ['other', 'ratio'] : ['', '']), 'Consul', 'ratio']);
  for (const group of groups) {
    const rows = group.rows.filter((row) => isNamed(row, names));
    if (rows.length === 0) continue;
    const [small, large] = group.sizes;
    if (values.size !== 'large') await measureGroup(group, rows, small);
    if (values.size !== 'small') await measureGroup(group, rows, large);
    if (group.prepareConsul && missingConsul()) console.log(missingConsul());
  }
}

const problem = invalidOption();
if (values.help) console.log(usageText);
else if (problem === undefined) await main();
else {
  console.error(problem);
  process.exitCode = 2;
}
