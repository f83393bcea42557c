/**
 * Usage: npm run sim -- --client [--seed N] [--seeds N] [--from N] [--stored TITLE | --scenario JSON]
 *    [--keep-going] [--shrink] [--verbose]
 *
 * `--stored` plays the stored scenarios whose title contains the text, with the seeds as the client's random choices.
 * `--shrink` prints the smallest scenario that still fails, as JSON that `--scenario` plays and stored.ts can keep.
 */
import { parseArgs } from 'node:util';
import { scenarioOf } from './draw.js';
import type { Scenario } from './scenario.js';
import { shrink } from './shrink.js';
import { play } from './simulation.js';
import { stored } from './stored.js';

const [text, flag] = [{ type: 'string' }, { type: 'boolean', default: false }] as const;
const { values } = parseArgs({
  options: {
    client: flag,
    seed: text,
    seeds: text,
    from: text,
    stored: text,
    scenario: text,
    'keep-going': flag,
    shrink: flag,
    verbose: flag,
  },
});
const from = Number(values.seed ?? values.from ?? Math.floor(Math.random() * 1e9));
const count = values.seed === undefined ? Number(values.seeds ?? 100) : 1;
const chosen = stored.filter(({ title }) => title.includes(values.stored ?? ''));
if (!Number.isSafeInteger(from) || !Number.isSafeInteger(count))
  throw new Error('--seed, --seeds and --from take integers');
if (chosen.length === 0) throw new Error(`no stored scenario has "${values.stored}" in its title`);

function* runs(): Generator<{ readonly scenario: Scenario; readonly flags: string }> {
  if (values.scenario !== undefined) {
    yield { scenario: JSON.parse(values.scenario), flags: `--scenario '${values.scenario}'` };
    return;
  }
  for (let seed = from; seed < from + count; seed++) {
    if (values.stored === undefined) yield { scenario: scenarioOf(seed), flags: `--seed ${seed}` };
    else
      for (const { title, scenario } of chosen)
        yield { scenario: { ...scenario, seed }, flags: `--stored "${title}" --seed ${seed}` };
  }
}

if (values.scenario === undefined) console.log(`seeds ${from} to ${from + count - 1}`);
const total = { runs: 0, failed: 0, calls: 0, simulatedMs: 0 };
for (const { scenario, flags } of runs()) {
  if (values.seed !== undefined) console.log(JSON.stringify(scenario));
  const { violations, traceHash, calls, simulatedMs } = await play(scenario, values);
  if (++total.runs % 100 === 0) console.log(`… seed ${scenario.seed}`);
  total.calls += calls;
  total.simulatedMs += simulatedMs;
  if (values.seed !== undefined) console.log(`trace ${traceHash}`);
  const [first] = violations;
  if (!first) continue;
  total.failed++;
  console.log(`replay: npm run sim -- --client ${flags} --verbose`);
  for (const { checker, sentence } of violations)
    console.log(`violation: ${checker}: ${sentence} (seed ${scenario.seed})`);
  if (values.shrink) console.log(JSON.stringify(await shrink(scenario, first.checker)));
  if (!values['keep-going']) break;
}
console.log(
  `${total.runs} scenarios, ${total.failed} with a violation: ${total.calls} calls and ` +
    `${(total.simulatedMs / 60_000).toFixed(0)} simulated minutes in ${process.uptime().toFixed(1)} s`,
);
process.exitCode = total.failed > 0 ? 1 : 0;
