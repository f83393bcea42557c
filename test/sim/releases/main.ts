/** Usage: npm run sim -- --fleet [--seed N] [--seeds N] [--from N] [--keep-going] [--stored TITLE] [--rates] [--scorecard] */
import { parseArgs } from 'node:util';
import { storedScenarios } from './cases.js';
import { drawScenario } from './draw.js';
import { check, fullSample, tally } from './rates.js';
import { scorecard } from './scorecard.js';
import { FleetSimulation } from './simulation.js';

const { values } = parseArgs({
  options: {
    fleet: { type: 'boolean' },
    seed: { type: 'string' },
    seeds: { type: 'string' },
    stored: { type: 'string' },
    rates: { type: 'boolean' },
    scorecard: { type: 'boolean' },
    only: { type: 'string' },
    from: { type: 'string' },
    'keep-going': { type: 'boolean', default: false },
  },
});
const from = Number(values.seed ?? values.from ?? Math.floor(Math.random() * 1e9));
if (values.scorecard) {
  const seeds = Number(values.seeds ?? (values.seed ? 1 : 100));
  console.log(`seeds ${from} to ${from + seeds - 1}`);
  await scorecard({ from, seeds, only: new RegExp(values.only ?? ''), isVerbose: values.seed !== undefined });
  process.exit();
}
const title = values.stored ?? (values.rates ? '' : undefined);
const stored = storedScenarios().filter(
  (each) => title !== undefined && each.title.includes(title) && (!values.rates || each.rate !== undefined),
);
if (title !== undefined && stored.length === 0) {
  console.error(`no stored scenario has "${title}" in its title${values.rates ? ' and a rate' : ''}`);
  process.exit(2);
}
// With a title, --seed replays stored scenarios. With --rates, --seeds is the size of their sample.
const isOnlyStored = title !== undefined && (values.rates || values.seeds === undefined);
const count = isOnlyStored ? 0 : Number(values.seeds ?? (values.seed ? 1 : 1_000));
const totals = { good: 0, goodRolledBack: 0, bad: 0, badRolledBack: 0 };
const seedsByKind = new Map<string, number[]>();
const rolledBack: number[] = [];
const started = performance.now();

if (values.rates) console.log(`stored scenarios, from seed ${from}`);
for (const scenario of stored) {
  const { failure, seeds, misses, ends } = await (values.seed
    ? tally(scenario, from, 1, { print: console.log })
    : values.rates
      ? tally(scenario, from, Number(values.seeds ?? fullSample))
      : check(scenario));
  const summary = [...ends].map(([state, runs]) => `${runs} ${state}`).join(', ');
  if (seeds > 1) console.log(`${seeds - misses.length} of ${seeds} as expected (${summary}): ${scenario.title}`);
  if (misses.length > 0) console.log(`  missed on seeds ${misses.join(', ')}`);
  if (!failure) continue;
  const { violation, seed } = failure;
  console.log(`replay: npm run sim -- --fleet --stored "${scenario.title}" --seed ${seed}`);
  console.log(`violation: ${violation.property}: ${violation.message}, in "${scenario.title}" (seed ${from})`);
  process.exitCode = 1;
  if (!values['keep-going']) process.exit();
}
if (count === 0) process.exit();
console.log(`seeds ${from} to ${from + count - 1}`);
for (let seed = from; seed < from + count; seed++) {
  const { violation, ...counts } = await new FleetSimulation(
    drawScenario(seed),
    values.seed ? console.log : undefined,
  ).run();
  for (const name of Object.keys(totals) as (keyof typeof totals)[]) totals[name] += counts[name];
  if (counts.goodRolledBack > 0) rolledBack.push(seed);
  if (!violation) continue;
  const kind = `${violation.property}: ${violation.kind}`;
  seedsByKind.set(kind, [...(seedsByKind.get(kind) ?? []), seed]);
  if (values['keep-going']) continue;
  console.log(`replay: npm run sim -- --fleet --seed ${seed}`);
  console.log(`violation: ${violation.property}: ${violation.message} (seed ${seed})`);
  process.exit(1);
}
const percent = (100 * totals.goodRolledBack) / Math.max(1, totals.good);
console.log(
  `${count} seeds in ${((performance.now() - started) / 1_000).toFixed(1)} s: ` +
    `${totals.badRolledBack} of ${totals.bad} bad releases were rolled back, ` +
    `and ${totals.goodRolledBack} of ${totals.good} good ones (${percent.toFixed(2)}%)` +
    (rolledBack.length > 0 ? `, as in seeds ${rolledBack.slice(0, 30).join(', ')}` : ''),
);
for (const [kind, seeds] of seedsByKind)
  console.log(`${seeds.length} × ${kind}: seeds ${seeds.slice(0, 8).join(', ')}`);
// A short run has too few good releases to estimate a rate of 1%.
if (seedsByKind.size > 0 || (totals.good >= 3_000 && percent >= 1)) process.exitCode = 1;
