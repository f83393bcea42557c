/** Stateless txn validation. The protocol adapters also call it before proposing a txn. */

import type { Key } from '../../../base/ids.js';
import { FIRST_LEVEL } from '../../../base/levels.js';
import { limits } from '../../../base/limits.js';
import { upperBound } from '../../../base/ranges.js';
import { message } from '../../model/messages/message.js';
import { failure } from '../failure.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult, Operation, TxnCommand } from '../types.js';

/**
 * Validates a txn by etcd's rules:
 * - Each list has at most 128 elements. A nested txn gets 128 minus the length of the longest enclosing list.
 * - No execution path puts a key twice, or both puts and deletes a key.
 * - Deletes may overlap, and the two branches may share keys because only one of them runs.
 * Unlike etcd, this also detects a put followed by a delete in sibling nested txns.
 * @returns undefined if the txn is valid
 */
export function validateTxn(txn: TxnCommand, level: number = FIRST_LEVEL): ErrorResult | undefined {
  const maxRecords = maxRecordsAt(level);
  if (!fits(txn, txn.ownsRecords ? maxRecords : limits.changesPerPublish)) {
    return failure(
      'TOO_MANY_CHANGES',
      txn.ownsRecords ? message('tooManyRecords', maxRecords) : message('tooManyOperations', limits.changesPerPublish),
    );
  }
  if (isTriviallyValid(txn.success) && isTriviallyValid(txn.failure)) return undefined;
  const footprint = footprintOf(txn);
  return footprint === undefined ? failure('DUPLICATE_KEY', message('duplicateKey')) : undefined;
}

/** The size limit for a txn with `ownsRecords`, in which a protocol adapter changes its own records. */
function maxRecordsAt(level: number): number {
  return level >= replaySince.registryTxn ? limits.recordsPerRegistryTxn : limits.recordsPerTxn;
}

/**
 * Allocation-free fast path. A branch is valid if, ignoring ranges, it is one delete or puts in ascending key order.
 */
function isTriviallyValid(operations: readonly Operation[]): boolean {
  let last: Operation | undefined;
  for (const operation of operations) {
    if (operation.kind === 'range') continue;
    if (operation.kind === 'txn') return false;
    if (last && !(last.kind === 'put' && operation.kind === 'put' && last.key < operation.key)) return false;
    last = operation;
  }
  return true;
}

function fits(txn: TxnCommand, max: number): boolean {
  const longest = Math.max(txn.compares.length, txn.success.length, txn.failure.length);
  if (longest > max) return false;
  const nestedFit = (operations: readonly Operation[]) =>
    operations.every((operation) => operation.kind !== 'txn' || fits(operation, max - longest));
  return nestedFit(txn.success) && nestedFit(txn.failure);
}

/** Keys that an operation may put, and ranges that it may delete. */
interface Footprint {
  readonly puts: readonly Key[];
  readonly deletes: readonly Span[];
}
interface Span {
  readonly start: Key;
  /** The exclusive upper bound. */
  readonly bound: Key;
}

/** Returns the combined footprint of both branches, or undefined if either branch has a conflict. */
function footprintOf(txn: TxnCommand): Footprint | undefined {
  const success = branchFootprint(txn.success);
  const failed = branchFootprint(txn.failure);
  if (success === undefined || failed === undefined) return undefined;
  if (failed.puts.length === 0 && failed.deletes.length === 0) return success;
  return {
    puts: [...new Set([...success.puts, ...failed.puts])],
    deletes: [...success.deletes, ...failed.deletes],
  };
}

function branchFootprint(operations: readonly Operation[]): Footprint | undefined {
  const putBy = new Map<Key, Operation>();
  const deletes: { readonly span: Span; readonly by: Operation }[] = [];
  for (const by of operations) {
    if (by.kind === 'put') {
      if (putBy.has(by.key)) return undefined;
      putBy.set(by.key, by);
    } else if (by.kind === 'deleteRange') {
      deletes.push({ span: { start: by.key, bound: upperBound(by.key, by.end) }, by });
    } else if (by.kind === 'txn') {
      const nested = footprintOf(by);
      if (nested === undefined) return undefined;
      for (const key of nested.puts) {
        if (putBy.has(key)) return undefined;
        putBy.set(key, by);
      }
      for (const span of nested.deletes) deletes.push({ span, by });
    }
  }
  if (deletes.length > 0 && deletesAPut(putBy, deletes)) return undefined;
  return { puts: [...putBy.keys()], deletes: deletes.map(({ span }) => span) };
}

/**
 * Returns true if one operation deletes a key that another operation puts. Sweeps the keys in order and tracks two
 * bounds: the furthest end of any delete range started so far, and the furthest end from a different operation.
 */
function deletesAPut(
  putBy: ReadonlyMap<Key, Operation>,
  deletes: { readonly span: Span; readonly by: Operation }[],
): boolean {
  const puts = [...putBy].sort(([a], [b]) => (a < b ? -1 : 1));
  deletes.sort((a, b) => (a.span.start < b.span.start ? -1 : a.span.start === b.span.start ? 0 : 1));
  let next = 0;
  let furthest: { bound: Key; by: Operation } | undefined;
  let furthestOther: Key | undefined;
  for (const [key, by] of puts) {
    for (let started = deletes[next]; started !== undefined && started.span.start <= key; started = deletes[++next]) {
      const { bound } = started.span;
      if (furthest === undefined || furthest.by === started.by) {
        if (furthest === undefined || bound > furthest.bound) furthest = { bound, by: started.by };
      } else if (bound > furthest.bound) {
        furthestOther = furthest.bound;
        furthest = { bound, by: started.by };
      } else if (furthestOther === undefined || bound > furthestOther) furthestOther = bound;
    }
    const reach = furthest !== undefined && furthest.by !== by ? furthest.bound : furthestOther;
    if (reach !== undefined && reach > key) return true;
  }
  return false;
}
