/**
 * Keys, values and numbers for random requests. The sets are small, so that requests collide, and include edge cases.
 */

import type { Key } from '../../../../src/base/ids.js';
import { prefixEnd } from '../../../../src/base/ranges.js';
import type { Dice } from './dice.js';
import type { SessionView } from './session.js';

/**
 * At most twelve keys. Go's sort is stable only up to that size, so with more keys a limit would select arbitrary ones
 * among equals.
 */
const keys = ['a', 'a/', 'a/1', 'a/2', 'ab', 'b', 'b/1', 'c\0', 'c', '\xff', '\xff\xff', '\0'].map(bytes);
const values = ['', '0', '1', '2', '10', 'x', 'xy', '\xff', 'longer than the others'].map(bytes);
const kib = 1024;
const lastInt64 = 2n ** 63n - 1n;

export function bytes(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

/** Picks a key, occasionally the empty one. */
export function anyKey(dice: Dice): Buffer {
  return dice.chance(0.01) ? bytes('') : dice.pick(keys);
}

/** Picks a range end: a single key, an open range, a prefix, or another key (possibly before the start). */
export function anyEnd(dice: Dice, key: Buffer): Buffer {
  return dice.weighted([
    [6, () => bytes('')],
    [2, () => bytes('\0')],
    [3, () => bytes(prefixEnd(key.toString('latin1') as Key))],
    [2, () => dice.pick(keys)],
    [0.5, () => key],
  ])();
}

/** Picks a value, occasionally one near the request size limit. */
export function anyValue(dice: Dice): Buffer {
  if (!dice.chance(0.001)) return dice.pick(values);
  const size = dice.pick([100 * kib, 1_000 * kib, 1_535 * kib, 1_537 * kib, 1_800 * kib, 2_200 * kib]);
  return Buffer.alloc(size, dice.pick(['v', 'w']));
}

/** Picks a read revision: usually the current one, sometimes a past, compacted or future one. */
export function anyRevision(dice: Dice, view: SessionView): string {
  return dice.weighted([
    [10, () => '0'],
    [4, () => nearRevision(dice, view)],
    [0.2, () => '-1'],
    [0.1, () => String(lastInt64)],
  ])();
}

/** Picks a revision from just before the compacted one to just after the current one. */
export function nearRevision(dice: Dice, view: SessionView): string {
  const from = Math.max(-1, view.compacted - 2);
  return `@${from + dice.below(view.revision - from + 3)}`;
}

/** Picks a small number, usually one that is valid as a version or limit. */
export function smallNumber(dice: Dice): string {
  return dice.pick(['0', '0', '1', '1', '2', '3', '5', '100', '-1']);
}

export function oddNumber(dice: Dice): string {
  return dice.pick(['-1', String(lastInt64), String(-lastInt64 - 1n), '9007199254740993']);
}

/** Picks a client-chosen lease ID, which may be any int64. */
export function chosenId(dice: Dice): string {
  if (dice.chance(0.1)) return oddNumber(dice);
  if (dice.chance(0.3)) return String(1 + dice.below(4));
  const id = (BigInt(dice.below(2 ** 32)) << 32n) | BigInt(dice.below(2 ** 32));
  return String(BigInt.asIntN(64, id));
}
