import { expect, it } from 'vitest';
import { Loop } from '../../src/replica/loop.js';

it('runs no step after a failure, including steps that were already scheduled', () => {
  const due: (() => void)[] = [];
  const taken: string[] = [];
  const failures: unknown[] = [];
  const bug = new Error('a slip');
  const scheduler = {
    now: () => 0,
    wall: () => 0,
    defer: (callback: () => void) => void due.push(callback),
    afterResponses: (callback: () => void) => callback(),
  };
  const loop = new Loop(
    scheduler,
    () => taken.push('turn'),
    () => taken.push('persist'),
    (error) => failures.push(error),
  );
  loop.schedule();
  for (const turn of due.splice(0)) turn();
  expect(taken).toEqual(['turn', 'persist']);
  loop.schedule();
  loop.attempt(() => {
    throw bug;
  });
  for (const turn of due.splice(0)) turn();
  loop.attempt(() => taken.push('message'));
  loop.schedule();
  expect([taken, failures, due]).toEqual([['turn', 'persist'], [bug], []]);
});
