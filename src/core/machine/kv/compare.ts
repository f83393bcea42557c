/** Evaluates the compares of a txn. */
import { unreachable } from '../../../base/assert.js';
import { type LeaseId, NO_LEASE } from '../../../base/ids.js';
import type { Compare } from '../types.js';
import type { KeyEntry } from './key-index.js';
import type { KeySpace } from './key-space.js';
import { eachVisibleKey } from './range.js';

/**
 * Returns true if the compare succeeds. On a range, it must succeed for every key. As in etcd, an empty range counts as
 * one missing key, whose version, create revision, mod revision and lease are 0. Any compare of a missing key's value
 * fails, even "not equal".
 */
export function compareSucceeds(keys: KeySpace, compare: Compare): boolean {
  if (compare.end !== undefined || compare.hidesReserved) return holdsForAll(keys, compare);
  const entry = keys.index.get(compare.key);
  return entry?.live ? accepts(compare.operator, difference(keys, compare, entry)) : holdsForMissing(compare);
}

function holdsForAll(keys: KeySpace, compare: Compare): boolean {
  let any = false;
  let all = true;
  eachVisibleKey(keys, compare, (_key, entry) => {
    if (!entry.live) return true;
    any = true;
    all = accepts(compare.operator, difference(keys, compare, entry));
    return all;
  });
  return any ? all : holdsForMissing(compare);
}

function holdsForMissing(compare: Compare): boolean {
  return compare.target.kind !== 'value' && accepts(compare.operator, missingDifference(compare));
}

function accepts(operator: Compare['operator'], difference: number): boolean {
  switch (operator) {
    case 'equal':
      return difference === 0;
    case 'notEqual':
      return difference !== 0;
    case 'greater':
      return difference > 0;
    case 'less':
      return difference < 0;
    default:
      return unreachable(operator);
  }
}

/** Compares the key's actual field with the compare's operand. Returns a negative number, 0 or a positive number. */
function difference(keys: KeySpace, { target }: Compare, entry: KeyEntry): number {
  switch (target.kind) {
    case 'version':
      return entry.version - target.value;
    case 'createRevision':
      return entry.createRevision - target.value;
    case 'modRevision':
      return entry.modRevision - target.value;
    case 'lease':
      return compareLeases(entry.lease, target.value);
    case 'value':
      return Buffer.compare(keys.newest(entry).value, target.value);
    default:
      return unreachable(target);
  }
}

function missingDifference({ target }: Compare): number {
  switch (target.kind) {
    case 'version':
    case 'createRevision':
    case 'modRevision':
      return -target.value;
    case 'lease':
      return compareLeases(NO_LEASE, target.value);
    case 'value':
      return 0;
    default:
      return unreachable(target);
  }
}

/** Compares lease ids as signed 64-bit integers, as etcd's API does. */
function compareLeases(a: LeaseId, b: LeaseId): number {
  if (a === b) return 0;
  return leaseNumber(a) < leaseNumber(b) ? -1 : 1;
}

function leaseNumber(id: LeaseId): bigint {
  return id === NO_LEASE ? 0n : BigInt.asIntN(64, BigInt(`0x${id}`));
}
