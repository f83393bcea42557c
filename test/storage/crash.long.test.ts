/**
 * Sends SIGKILL at random points under write load. Acknowledged writes must survive, and the state machine must be
 * consistent at one index.
 */
import { fork } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, test } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { chosenSeeds, noteReplay } from '../support/seeds.js';
import { Directories } from './directories.js';

const child = fileURLToPath(new URL('./crash-child.mjs', import.meta.url));
const directories = new Directories();
afterEach(() => directories.remove());

interface Round {
  /** The allowed states after the kill: the last acknowledged state, or the state being written. */
  readonly allowed: readonly string[];
  readonly acknowledged: number;
  readonly output: string;
}

/** Runs the child until it has printed `lines` lines, then kills it. */
async function runAndKill(directory: string, seed: number, allowed: readonly string[], lines: number): Promise<Round> {
  const process = fork(child, [directory, String(seed), `[${allowed.join(',')}]`], {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const { stdout, stderr } = process;
  if (!stdout || !stderr) throw new Error('the child has no output');
  let output = '';
  let done = '';
  let tried = '';
  let acknowledged = 0;
  let said = 0;
  stderr.on('data', (data: Buffer) => {
    output += data.toString();
  });
  const exited = new Promise<NodeJS.Signals | null>((resolve) => process.once('exit', (_, signal) => resolve(signal)));
  for await (const line of createInterface({ input: stdout })) {
    const [word, state] = [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)];
    if (word === 'try') tried = state;
    else done = state;
    if (word === 'done') acknowledged++;
    if (++said >= lines) process.kill('SIGKILL');
  }
  expect(await exited, output).toBe('SIGKILL');
  return { allowed: tried ? [done, tried] : [done], acknowledged, output };
}

const rounds = Number(process.env.CRASH_ROUNDS ?? 10);

// The timeout only catches hangs.
const timeout = rounds * 60_000;

test.for(chosenSeeds([7]))(`acknowledged writes survive ${rounds} kills (seed %i)`, { timeout }, async (seed) => {
  noteReplay((file) => `SEED=${seed} CRASH_ROUNDS=${rounds} npx vitest run ${file}`);
  const directory = await directories.make();
  const random = seededRandom(seed);
  let allowed: readonly string[] = ['{"last":0,"lastTerm":0,"start":0,"applied":0,"term":0}'];
  let acknowledged = 0;
  for (let round = 0; round < rounds; round++) {
    const result = await runAndKill(directory, round, allowed, 1 + Math.floor(random() * 120));
    allowed = result.allowed;
    acknowledged += result.acknowledged;
  }
  expect(acknowledged).toBeGreaterThan(rounds * 5);
});
