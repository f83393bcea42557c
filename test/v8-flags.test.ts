import { expect, it, onTestFinished, vi } from 'vitest';
import { tuneCompiler } from '../src/v8-flags.js';

it('makes the compiler eager while writes are steady, and for a few seconds more', () => {
  let second = () => {};
  const interval = vi.spyOn(globalThis, 'setInterval').mockImplementationOnce((callback) => {
    second = callback;
    return setTimeout(() => {});
  });
  onTestFinished(() => interval.mockRestore());
  let applied = 1_000_000;
  const told: string[] = [];
  tuneCompiler(
    () => applied,
    (flags) => told.push(flags),
  );
  const write = (seconds: number, entries: number): string[] => {
    for (let n = 0; n < seconds; n++) {
      applied += entries;
      second();
    }
    return told.splice(0);
  };
  expect(write(20, 40)).toEqual([]);
  expect(write(3, 500)).toEqual(['--interrupt-budget=13000']);
  expect(write(4, 0)).toEqual([]);
  expect(write(1, 0)).toEqual(['--interrupt-budget=67584']);
});
