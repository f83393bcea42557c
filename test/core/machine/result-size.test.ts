/** A write does not read more values for its result than the member could send. */
import { expect, test } from 'vitest';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { OperationResult } from '../../../src/core/machine/types.js';
import { del, put, range, txn } from './builders.js';
import { Driver } from './driver.js';

const names = [...'abcdefgh'];

/** Each key and its value take 100 bytes. */
function apply(command: Command, maxResultBytes: number, requestId = '') {
  const driver = new Driver(0, undefined, maxResultBytes);
  for (const name of names) driver.run(put(name, name.repeat(99)));
  return { result: driver.run(command, requestId) as OperationResult, writes: driver.last?.writes };
}

function valuesIn(result: OperationResult): number {
  if (result.kind === 'txn') return result.responses.reduce((sum, each) => sum + valuesIn(each), 0);
  if (result.kind === 'put') return result.previous ? 1 : 0;
  return (result.kind === 'range' ? result.items : result.previous).length;
}

const replaceAll = names.map((name) => put(name, '', { prevKv: true }));
const getAll = names.map((name) => txn([], [range(name)]));

test.each([
  ['a delete', del('a', 'z', true)],
  ['a range', txn([], [range('a', 'z'), put('z', '')])],
  ['a sorted range', txn([], [range('a', 'z', { sortTarget: 'mod', sortOrder: 'descend' }), put('z', '')])],
  ['puts', txn([], replaceAll)],
  ['nested txns', txn([], [...getAll, put('z', '')])],
])('the result of %s ends with the value that makes it too large, and the writes are the same', (_what, command) => {
  const whole = apply(command, Number.POSITIVE_INFINITY);
  expect(valuesIn(whole.result)).toBe(names.length);
  expect(apply(command, 800)).toEqual(whole);
  const cut = apply(command, 300);
  expect(valuesIn(cut.result)).toBe(4);
  expect(cut.writes).toEqual(whole.writes);
  // A stored result must be the same on every member.
  expect(apply(command, 300, 'id')).toEqual(apply(command, Number.POSITIVE_INFINITY, 'id'));
});
