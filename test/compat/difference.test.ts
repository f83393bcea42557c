import { describe, expect, it } from 'vitest';
import { differenceOf } from './difference.js';

describe('differenceOf', () => {
  it.each([
    ['allows new fields', { a: 1, b: 2 }, { a: 1 }, undefined],
    ['reports a missing field', { b: 2 }, { a: 1 }, '.a is missing'],
    ['reports a changed nested value', { a: [{ b: 1 }] }, { a: [{ b: 2 }] }, '.a[0].b is 1, not 2'],
    ['reports extra items', [1, 2], [1], 'answer has 2 items, not 1'],
    ['allows any value of a guaranteed type', { at: 5 }, { at: { $type: 'number' } }, undefined],
    ['reports a changed type', { at: '5' }, { at: { $type: 'number' } }, '.at is "5", not a number'],
    ['reports null in place of a string', { at: null }, { at: 'x' }, '.at is null, not "x"'],
    ['allows anything for the type any', { at: null }, { at: { $type: 'any' } }, undefined],
  ])('%s', (_, actual, expected, difference) => {
    expect(differenceOf(actual, expected)).toBe(difference);
  });
});
