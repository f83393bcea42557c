import { expect, it } from 'vitest';
import { ProbeLimiter } from '../../../../src/server/registry/checks/probe-limiter.js';

it('limits concurrent probes and queues the rest in FIFO order', () => {
  const gate = new ProbeLimiter(2);
  const started: string[] = [];
  const enter = (name: string) => gate.enter(() => started.push(name));
  enter('a');
  enter('b');
  const takeBack = enter('c');
  enter('d');
  enter('e');
  expect(started).toEqual(['a', 'b']);
  takeBack();
  gate.leave();
  expect(started).toEqual(['a', 'b', 'd']);
  gate.leave();
  expect(started).toEqual(['a', 'b', 'd', 'e']);
  expect(gate.busy).toBe(2);
  gate.leave();
  gate.leave();
  expect(gate.busy).toBe(0);
  enter('f');
  expect(started.at(-1)).toBe('f');
});

it('slow probes leave a quarter of the slots to the others', () => {
  const gate = new ProbeLimiter(4);
  const started: string[] = [];
  for (let i = 0; i < 10; i++) gate.enter(() => started.push('slow'), true);
  for (let i = 0; i < 2; i++) gate.enter(() => started.push('fast'));
  gate.leave();
  gate.leave();
  expect(started).toEqual(['slow', 'slow', 'slow', 'fast', 'fast']);
  gate.leave(true);
  expect(started.slice(5)).toEqual(['slow']);
});
