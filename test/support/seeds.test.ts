import { expect, test } from 'vitest';
import { chosenSeeds, noteSeed } from './seeds.js';

test.each([
  [{}, [7, 9]],
  [{ SEED: '', SEEDS: '' }, [7, 9]],
  [{ SEED: '200' }, [200]],
  [{ SEED: '0' }, [0]],
  [{ SEEDS: '3' }, [1, 2, 3]],
  [{ SEEDS: '100-102' }, [100, 101, 102]],
  [{ SEEDS: '5-5' }, [5]],
])('%o chooses the seeds %o', (env, seeds) => {
  expect(chosenSeeds([7, 9], env)).toEqual(seeds);
});

test.each(['0', '9-3', '-3', '3-', '1,2', '1.5', '1e3', 'all', '1-2-3', '4000000000'])(
  'SEEDS=%s is an error',
  (SEEDS) => {
    expect(() => chosenSeeds([1], { SEEDS })).toThrow(`SEEDS=${SEEDS} is not a count`);
  },
);

test.each(['1-3', '-1', 'x', '4294967296'])('SEED=%s is an error', (SEED) => {
  expect(() => chosenSeeds([1], { SEED })).toThrow(`SEED=${SEED} is not a seed`);
});

test('SEED and SEEDS together are an error', () => {
  expect(() => chosenSeeds([1], { SEED: '1', SEEDS: '2' })).toThrow('set only one');
});

test('a failure names the command that replays its seed', (context) => {
  const error = { message: 'lost $&', stack: 'Error: lost $&\n    at run' };
  const task = { ...context.task, result: { state: 'fail' as const, errors: [error] } };
  noteSeed(7, { onTestFailed: (handler) => void handler({ ...context, task } as typeof context) });
  const message = 'lost $&\nreplay: SEED=7 npx vitest run test/support/seeds.test.ts';
  expect(error).toEqual({ message, stack: `Error: ${message}\n    at run` });
});
