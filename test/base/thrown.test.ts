import { expect, test } from 'vitest';
import { errorMessage } from '../../src/base/thrown.js';

test.each([
  [new Error('a'), 'a'],
  ['a', 'a'],
  [undefined, 'undefined'],
  [new AggregateError([new Error('a\n'), new AggregateError(['b', new Error('c')])]), 'a, b, c'],
  [new AggregateError([new Error('a')], 'all failed'), 'all failed'],
])('the message of %s is "%s"', (thrown, message) => {
  expect(errorMessage(thrown)).toBe(message);
});
