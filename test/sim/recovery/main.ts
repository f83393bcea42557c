/** `npm run sim -- --recovery [--from N] [--seeds N] [--level N]` */
import { parseArgs } from 'node:util';
import { play } from './model.js';
import { scenarioOf } from './scenario.js';

const number = { type: 'string' } as const;
const { values } = parseArgs({
  options: { recovery: { type: 'boolean' }, from: number, seeds: number, level: number },
});
const from = Number(values.from ?? Math.floor(Math.random() * 1e9));
const count = Number(values.seeds ?? 100);
let failed = 0;
for (let seed = from; seed < from + count; seed++) {
  const scenario = scenarioOf(seed);
  const violation = await play(scenario, values.level === undefined ? {} : { level: Number(values.level) });
  if (violation === undefined) continue;
  failed++;
  console.log(`seed ${seed}: ${violation}\n  ${JSON.stringify(scenario)}`);
}
console.log(`seeds ${from} to ${from + count - 1}: ${failed} with a violation`);
process.exitCode = failed > 0 ? 1 : 0;
