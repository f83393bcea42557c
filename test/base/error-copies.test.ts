/** Bundlers such as Next.js load the package more than once. */
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { QuorateError } from '../../src/base/errors.js';

const copy: { QuorateError: typeof QuorateError } = await import(`${pathToFileURL('dist/base/errors.js')}?copy`);

class Subclass extends copy.QuorateError {}

it('recognizes a QuorateError from another copy of the package', () => {
  expect(copy.QuorateError).not.toBe(QuorateError);
  expect(new copy.QuorateError('BUG', '') instanceof QuorateError).toBe(true);
  expect(new QuorateError('BUG', '') instanceof copy.QuorateError).toBe(true);
  expect(new Subclass('BUG', '') instanceof QuorateError).toBe(true);
});

it('keeps the usual check for subclasses', () => {
  const errors = [new Subclass('BUG', ''), new copy.QuorateError('BUG', ''), new QuorateError('BUG', '')];
  expect(errors.map((error) => error instanceof Subclass)).toEqual([true, false, false]);
});

it('rejects other values', () => {
  const similar = Object.assign(new Error(), { name: 'QuorateError', reason: 'BUG' });
  const values: unknown[] = [null, undefined, 'BUG', similar, { ...new QuorateError('BUG', '') }];
  expect(values.filter((value) => value instanceof QuorateError)).toEqual([]);
});
