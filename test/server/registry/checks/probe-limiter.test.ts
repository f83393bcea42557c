import { expect, it } from 'vitest';
import { ProbeLimiter } from '../../../../src/server/registry/checks/probe-limiter.js';

it('limits concurrent probes and queues the rest in FIFO order', () => {
  const limiter = new ProbeLimiter(2);
  const started: string[] = [];
  const enter = (name: string) => limiter.enter(() => started.push(name));
  enter('a');
  enter('b');
  const cancel = enter('c');
  enter('d');
  enter('e');
  expect(started).toEqual(['a', 'b']);
  cancel();
  limiter.leave();
  expect(started).toEqual(['a', 'b', 'd']);
  limiter.leave();
  expect(started).toEqual(['a', 'b', 'd', 'e']);
  expect(limiter.busy).toBe(2);
  limiter.leave();
  limiter.leave();
  expect(limiter.busy).toBe(0);
  enter('f');
  expect(started.at(-1)).toBe('f');
});

it('slow probes leave a quarter of the slots to the others', () => {
  const limiter = new ProbeLimiter(4);
  const started: string[] = [];
  for (let i = 0; i < 10; i++) limiter.enter(() => started.push('slow'), true);
  for (let i = 0; i < 2; i++) limiter.enter(() => started.push('fast'));
  limiter.leave();
  limiter.leave();
  expect(started).toEqual(['slow', 'slow', 'slow', 'fast', 'fast']);
  limiter.leave(true);
  expect(started.slice(5)).toEqual(['slow']);
});
