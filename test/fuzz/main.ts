/** `npm run fuzz`: see docs/internals/test-suites.md. */
import { randomInt } from 'node:crypto';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { handleTerminationSignals } from '../../src/base/system/termination-signals.js';
import { shellWord } from '../../src/base/text/shell-word.js';
import { operations } from './cases.js';
import { abridged } from './failure.js';
import { runRound, usesAuthentication } from './round.js';

function positive(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new InvalidArgumentError('It must be a positive number.');
}

const program = new Command('npm run fuzz --')
  .description('Sends mutated requests and replies to real members on loopback.')
  .option('--seed <number>', 'seed of the first round; later rounds count up (default: random)', positive)
  .option('--rounds <number>', 'stop after this many rounds (default: 2, unless --minutes is given)', positive)
  .option('--minutes <number>', 'start no round after this time', positive)
  .option('--only <text>', 'mutate only the operations whose names contain this, such as "consul" or "KV/Txn"')
  .parse();
const options = program.opts<{ seed?: number; rounds?: number; minutes?: number; only?: string }>();
const { seed: firstSeed = randomInt(1, 2 ** 30), minutes = Number.POSITIVE_INFINITY, only } = options;
const { rounds = options.minutes ? Number.POSITIVE_INFINITY : 2 } = options;
const chosen = operations.filter(({ name }) => name.includes(only ?? ''));
if (chosen.length === 0) program.error(`no operation has "${only}" in its name`);

const interrupt = new AbortController();
handleTerminationSignals({ end: () => interrupt.abort() });
const { signal } = interrupt;

let completed = 0;
for (; completed < rounds && performance.now() < minutes * 60_000; completed++) {
  const seed = firstSeed + completed;
  const startedAt = performance.now();
  const report = (text: string) =>
    console.log(`${((performance.now() - startedAt) / 1_000).toFixed(1).padStart(6)} s  ${text}`);
  console.log(`seed ${seed}, authentication ${usesAuthentication(seed) ? 'on' : 'off'}`);
  const { counts, journal, stall, failure } = await runRound({ seed, operations: chosen, signal, onPhase: report });
  report(
    `${counts.accepted} requests accepted, ` +
      `${counts.rejected} rejected, ${counts.withheld} withheld; ${counts.replies} mock replies; ${counts.reads} reads`,
  );
  if (stall) report(`longest event loop stall: ${stall.ms} ms, on ${stall.member} in the phase "${stall.phase}"`);
  if (signal.aborted) process.exit(130);
  if (!failure) continue;
  const file = path.join(await mkdtemp(path.join(tmpdir(), 'quorate-fuzz-')), 'journal.txt');
  await writeFile(file, journal.join('\n'));
  console.error(`\nFAILED with seed ${seed}, in the phase "${failure.phase}":\n${failure.message}\n`);
  if (failure.phase.startsWith('mutated'))
    console.error(
      `Sent last:\n${journal
        .slice(-20)
        .map((line) => `  ${abridged(line, 400)}\n`)
        .join('')}`,
    );
  console.error(`Everything that was sent: ${file}`);
  console.error(`Replay: npm run fuzz -- --seed ${seed} --rounds 1${only ? ` --only ${shellWord(only)}` : ''}`);
  // Requests of the failed round may still be waiting for their timeouts.
  process.exit(1);
}
console.log(`${completed} rounds passed`);
