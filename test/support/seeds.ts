/**
 * Chooses the seeds of every randomized test file, like the simulator's `--seed` and `--seeds`:
 *
 *   SEED=200        only seed 200
 *   SEEDS=200       200 seeds, 1 to 200
 *   SEEDS=100-400   seeds 100 to 400
 */
import { onTestFailed, type TestContext } from 'vitest';
import { rewriteError } from './rewrite-error.js';

export function seedRange(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

/** `seededRandom` has 32 bits of state. */
const maxSeed = 2 ** 32 - 1;
const maxCount = 1_000_000;

/** Returns the seeds that the environment asks for, or else the file's own. */
export function chosenSeeds(defaults: readonly number[], { SEED, SEEDS } = process.env): readonly number[] {
  if (SEED && SEEDS) throw new Error('SEED and SEEDS are both set; set only one of them');
  if (SEED) {
    if (/^\d+$/.test(SEED) && Number(SEED) <= maxSeed) return [Number(SEED)];
    throw new Error(`SEED=${SEED} is not a seed from 0 to ${maxSeed}; for several seeds, use SEEDS`);
  }
  if (!SEEDS) return defaults;
  const [, from = '1', to] = /^(?:(\d+)-)?(\d+)$/.exec(SEEDS) ?? [];
  const [first, last] = [Number(from), Number(to)];
  if (first <= last && last <= maxSeed && last - first < maxCount) return seedRange(first, last);
  throw new Error(
    `SEEDS=${SEEDS} is not a count (SEEDS=200) or a range (SEEDS=100-400) of 1 to ${maxCount} seeds; for one seed, use SEED`,
  );
}

/** Whether one seed is being replayed, so that a file can leave out its other cases. */
export const isReplay = Boolean(process.env.SEED);

type Context = Pick<TestContext, 'onTestFailed'>;

/**
 * If the current test fails, its errors end with the command that repeats it.
 * @param context required in a concurrent test
 */
export function noteReplay(commandFor: (file: string) => string, context: Context = { onTestFailed }): void {
  context.onTestFailed(({ task }) => {
    for (const error of task.result?.errors ?? []) {
      const { message } = error;
      rewriteError(error, (text) => text.replace(message, () => `${message}\nreplay: ${commandFor(task.file.name)}`));
    }
  });
}

export function noteSeed(seed: number, context?: Context): void {
  noteReplay((file) => `SEED=${seed} npx vitest run ${file}`, context);
}
