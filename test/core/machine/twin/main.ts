/**
 * Usage: npm run verify -- twin [--seed N] [--from N] [--entries N] [--level N] [--keep-going]
 *
 * Plays seeds until `--entries` entries were applied at the highest feature level. `--from` defaults to a random seed.
 * `--level` starts every log at that level, instead of one that depends on the seed.
 */
import { inspect, parseArgs } from 'node:util';
import { Coverage, play } from './play.js';

const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    from: { type: 'string' },
    entries: { type: 'string', default: '200000' },
    level: { type: 'string' },
    'keep-going': { type: 'boolean', default: false },
  },
});
const from = Number(values.seed ?? values.from ?? Math.floor(Math.random() * 1e9));
const isReplay = values.seed !== undefined;
const level = values.level === undefined ? undefined : Number(values.level);
const coverage = new Coverage();
let seed = from;
let failures = 0;

process.stdout.write(`seeds from ${from}\n`);
do {
  try {
    play(seed, coverage, level);
  } catch (error) {
    const text = !isReplay && error instanceof Error ? error.message : inspect(error);
    process.stdout.write(`${text}\nreplay: npm run verify -- twin --seed ${seed}${level ? ` --level ${level}` : ''}\n`);
    failures++;
  }
  if ((++seed - from) % 50 === 0) process.stdout.write(`… ${coverage.entriesAtHighest} entries\n`);
} while (!isReplay && coverage.entriesAtHighest < Number(values.entries) && (failures === 0 || values['keep-going']));

const { user, system } = process.cpuUsage();
process.stdout.write(
  `${seed - from} seeds in ${((user + system) / 1e6).toFixed(0)} s of CPU time: ${coverage.entries} entries, ` +
    `${coverage.entriesAtHighest} of them at the highest level; ${failures} seeds failed\n`,
);
const missing = isReplay ? [] : coverage.missing;
if (missing.length > 0) process.stdout.write(`never reached: ${missing.join(', ')}\n`);
if (failures > 0 || missing.length > 0) process.exitCode = 1;
