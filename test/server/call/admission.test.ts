import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Principal } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { Admission } from '../../../src/server/call/admission.js';

const perTurn = limits.watchStartsPerTurn;

test('starts a bounded number of watches per turn, in order, and skips canceled ones', async () => {
  const admission = new Admission(() => 0);
  const started: number[] = [];
  const all = Array.from({ length: 3 * perTurn }, (_, i) => i);
  const waits = all.map((i) => admission.add(() => started.push(i)));
  expect(started).toHaveLength(perTurn);
  waits.at(-1)?.cancel();
  await nextTurn();
  await nextTurn();
  expect(started).toHaveLength(2 * perTurn);
  await nextTurn();
  expect(started).toEqual(all.slice(0, -1));
});

test.each([
  { turnMs: 60, started: 60 },
  { turnMs: 1_000, started: 100 },
])('starts $started watches of 0.25 ms after a turn of $turnMs ms', async ({ turnMs, started }) => {
  let now = 0;
  const admission = new Admission(() => now);
  for (let i = 0; i < 10 * perTurn; i++) admission.add(() => (now += 0.25));
  now = turnMs;
  await nextTurn();
  expect((now - turnMs) / 0.25).toBe(started);
});

test("one user's watches do not delay those of another", async () => {
  const admission = new Admission();
  let hasStarted = false;
  for (let i = 0; i < 10 * perTurn; i++) admission.add(() => {});
  admission.add(() => (hasStarted = true), 7 as Principal);
  await nextTurn();
  await nextTurn();
  expect(hasStarted).toBe(true);
});

test.each(['the connections stop', 'they have waited too long'])(
  'watches give way to a burst of connections until %s',
  async (end) => {
    let now = 0;
    const admission = new Admission(() => now);
    const accept = async (connections: number) => {
      for (let i = 0; i < connections; i++) {
        admission.onConnection();
        await nextTurn();
      }
    };
    await accept(10);
    let hasStarted = false;
    admission.add(() => (hasStarted = true));
    await accept(100);
    expect(hasStarted).toBe(false);
    if (end === 'the connections stop') await nextTurn();
    else {
      now += limits.watchDeferralMs;
      await accept(1);
    }
    expect(hasStarted).toBe(true);
  },
);
