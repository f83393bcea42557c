import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { ReadBudget, type Reader } from '../../../src/server/call/read-budget.js';

function start() {
  let now = 0;
  const budget = new ReadBudget(() => now);
  const done: string[] = [];
  const read = (name: string, ms: number, reader: Reader): void => {
    const work = (): void => {
      now += ms;
      done.push(name);
    };
    if (budget.hasRoom) budget.run(work, reader);
    else budget.defer(work, reader);
  };
  return { done, read };
}

it('spreads a burst of reads over turns, in order', async () => {
  const { done, read } = start();
  const names = Array.from({ length: 200 }, (_, n) => String(n));
  for (const name of names) read(name, 1, [1, 'get']);
  const counts = [done.length];
  while (done.length < names.length) counts.push(await nextTurn().then(() => done.length));
  expect(counts).toEqual([40, 40, 80, 120, 160, 200]);
  expect(done).toEqual(names);
});

it('never defers reads that are spread over turns', async () => {
  const { done, read } = start();
  for (let n = 1; n <= 30; n++) {
    read('read', 3, [1, 'get']);
    expect(done).toHaveLength(n);
    await nextTurn();
  }
});

it('serves other users, and other kinds of request, ahead of slow reads', async () => {
  const { done, read } = start();
  for (let n = 0; n < 3; n++) read('slow', 50, [1, 'list']);
  for (let n = 0; n < 2; n++) read('same user', 0.1, [1, 'get']);
  for (let n = 0; n < 2; n++) read('other user', 0.1, [2, 'list']);
  while (done.length < 7) await nextTurn();
  expect(done).toEqual(['slow', 'other user', 'other user', 'same user', 'same user', 'slow', 'slow']);
});
