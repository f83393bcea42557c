import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { Principal } from '../../../src/base/ids.js';
import { LongWork } from '../../../src/server/call/long-work.js';
import { until } from '../../support/until.js';

/** Blocks the CPU for at least one millisecond. */
function work(): void {
  const end = performance.now() + 1;
  while (performance.now() < end);
}

test('each event loop turn runs only a few steps, however many jobs are queued', async () => {
  const longWork = new LongWork();
  let left = 60;
  let inTurn = 0;
  let most = 0;
  for (let i = 0; i < 20; i++) {
    let steps = 3;
    longWork.add(() => {
      work();
      left--;
      most = Math.max(most, ++inTurn);
      return --steps === 0;
    });
  }
  while (left > 0) {
    inTurn = 0;
    await setImmediate();
  }
  expect(most).toBeLessThanOrEqual(8);
});

test('jobs take turns, so a short one does not wait for a long one', async () => {
  const longWork = new LongWork();
  const order: string[] = [];
  const add = (name: string, steps: number): void =>
    longWork.add(() => {
      order.push(name);
      work();
      return --steps === 0;
    });
  add('long', 40);
  add('short', 2);
  while (order.length < 42) await setImmediate();
  expect(order.lastIndexOf('short')).toBeLessThan(10);
});

test('gives each user the same number of steps, however many requests they have', async () => {
  const longWork = new LongWork();
  const steps = { many: 0, one: 0 };
  const stepOf = (name: keyof typeof steps) => () => steps.one >= 100 || ++steps[name] < 0;
  for (let i = 0; i < 50; i++) longWork.add(stepOf('many'), 10 as Principal);
  steps.many = 0;
  longWork.add(stepOf('one'), 11 as Principal);
  await until('the single job has finished', () => steps.one >= 100);
  expect(steps.many).toBeLessThanOrEqual(101);
});
