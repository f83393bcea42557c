/**
 * Applies each mutant to a copy of the project and runs the simulator on it. Prints which checker detected it, after
 * how many seeds and seconds. Fails if a mutant survives, no longer applies, or does not run.
 *
 *    npm run sim -- --mutants [--only name,…] [--from SEED] [--seeds MAX] [--jobs N] [--skip-clean]
 *    npm run sim -- --mutants --mechanical COUNT [--from SEED]    see mechanical.ts
 *    npm run sim -- --mutants --list    describes each mutant
 */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { mutants as written } from './index.js';
import { mechanicalMutants } from './mechanical.js';
import type { Mutant } from './mutant.js';
import { Copy } from './plant.js';
import { inOrder } from './pool.js';
import { hunt, type Mode, modeOf, simulate, type Verdict } from './run.js';

/** The time limit for one mutant. It only catches hangs, and allows for a run at low priority on a busy host. */
const limitMs = 45 * 60_000;

const { values } = parseArgs({
  options: {
    mutants: { type: 'boolean' },
    mechanical: { type: 'string' },
    only: { type: 'string' },
    from: { type: 'string', default: '1' },
    seeds: { type: 'string' },
    jobs: { type: 'string' },
    'skip-clean': { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
});
const from = Number(values.from);
const mutants = values.mechanical ? mechanicalMutants(Number(values.mechanical), from) : written;
const maxSeeds = values.seeds === undefined ? Number.POSITIVE_INFINITY : Number(values.seeds);
const jobs = Math.max(1, Number(values.jobs ?? availableParallelism()));
const chosen = choose(values.only).map((mutant) => ({ ...mutant, seeds: Math.min(mutant.seeds, maxSeeds) }));
const width = Math.max(...chosen.map(({ name }) => name.length)) + 2;
let failures = 0;
/** The runs that detected a mutant, by description. */
const detections = new Map<string, { readonly seed: number; readonly mode: Mode }>();

if (values.list) {
  for (const { name, plants } of chosen) console.log(`${name.padEnd(width)}${plants}`);
  process.exit();
}
console.log(`${'mutant'.padEnd(width)}${'found by'.padEnd(28)}${'seeds'.padStart(6)}${'seconds'.padStart(9)}`);
const started = performance.now();
for await (const { words, found } of inOrder(chosen, jobs, judge)) {
  console.log(words);
  if (!found) failures++;
}
console.log(`${chosen.length - failures} of ${chosen.length} mutants detected in ${secondsSince(started)} s`);
if (!values['skip-clean']) await checkClean();
process.exitCode = failures === 0 ? 0 : 1;

function choose(only: string | undefined): readonly Mutant[] {
  if (only === undefined) return mutants;
  const names = only.split(',');
  const unknown = names.find((name) => !mutants.some((mutant) => mutant.name === name));
  if (unknown !== undefined) throw new Error(`unknown mutant ${unknown}`);
  return mutants.filter(({ name }) => names.includes(name));
}

/** Checks that the detecting seeds pass on unmodified code, so that each violation was caused by its mutant. */
async function checkClean(): Promise<void> {
  const copy = new Copy();
  const began = performance.now();
  let passed = 0;
  try {
    const simulator = await copy.bundleSimulator();
    const runs = inOrder([...detections], jobs, async ([run, { seed, mode }]) => ({
      run,
      verdict: await simulate(simulator, seed, 1, mode, limitMs),
    }));
    for await (const { run, verdict } of runs) {
      if (verdict.kind === 'survived') passed++;
      else console.log(`UNMODIFIED CODE FAILS: ${run}: ${verdict.sentence}`);
    }
  } finally {
    copy.remove();
  }
  console.log(`unmodified code: ${passed} of ${detections.size} detecting seeds pass in ${secondsSince(began)} s`);
  failures += detections.size - passed;
}

/** Tests one mutant and formats its line of the report. */
async function judge(mutant: Mutant): Promise<{ readonly words: string; readonly found: boolean }> {
  const began = performance.now();
  const verdict = await hunt(mutant, from, limitMs).catch(
    (error: unknown): Verdict => ({ kind: 'broken', sentence: error instanceof Error ? error.message : String(error) }),
  );
  const seconds = secondsSince(began).padStart(9);
  const name = mutant.name.padEnd(width);
  if (verdict.kind === 'found') {
    const [seed, mode] = [from + verdict.seeds - 1, modeOf(mutant)];
    if (!mutant.unit) detections.set(`seed ${seed} ${mode.join(' ')}`, { seed, mode });
    const seeds = mutant.unit ? '-' : `${verdict.seeds}`;
    const words = `${name}${verdict.by.padEnd(28)}${seeds.padStart(6)}${seconds}   ${verdict.sentence}`;
    const reason = mutant.unit ? `\n${''.padEnd(width)}not detected by the simulator: ${mutant.unit.because}` : '';
    return { words: words + reason, found: true };
  }
  const words =
    verdict.kind === 'survived'
      ? `${name}${'SURVIVED'.padEnd(28)}${`${mutant.seeds}`.padStart(6)}${seconds}   ${mutant.plants}`
      : `${name}${'INVALID'.padEnd(28)}${''.padStart(6)}${seconds}   ${verdict.sentence}`;
  return { words, found: false };
}

function secondsSince(when: number): string {
  return ((performance.now() - when) / 1000).toFixed(1);
}
