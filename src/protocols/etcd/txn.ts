/** Converts etcd's Txn requests to commands. */
import { limits } from '../../base/limits.js';
import { validateTxn } from '../../core/machine/commands/txn-validation.js';
import type { Operation, TxnCommand } from '../../core/machine/types.js';
import type { RequestOp, TxnRequest } from '../../wire/proto/gen/etcd.js';
import { etcdError } from './errors.js';
import { deleteCommandOf, putCommandOf } from './put.js';
import { rangeQueryOf } from './range.js';
import { compareOf } from './txn-compare.js';

/**
 * Converts and validates a request.
 * @throws QuorateError for the first invalid operation, then TooManyOps, and finally DuplicateKey
 */
export function txnCommandOf(request: TxnRequest): TxnCommand {
  const txn = checkedTxn(request, limits.changesPerPublish);
  if (validateTxn(txn) !== undefined) throw etcdError('DuplicateKey');
  return txn;
}

/**
 * @param maxOps the maximum length of each list. A nested txn's limit is reduced by the longest list of the enclosing
 * txn.
 */
function checkedTxn({ compare, success, failure }: TxnRequest, maxOps: number): TxnCommand {
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > maxOps) throw etcdError('TooManyOps');
  return {
    kind: 'txn',
    compares: compare.map(compareOf),
    success: success.map((operation) => operationOf(operation, maxOps - longest)),
    failure: failure.map((operation) => operationOf(operation, maxOps - longest)),
  };
}

function operationOf(operation: RequestOp, maxOps: number): Operation {
  if (operation.request_range) return rangeQueryOf(operation.request_range);
  if (operation.request_put) return putCommandOf(operation.request_put);
  if (operation.request_delete_range) return deleteCommandOf(operation.request_delete_range);
  if (operation.request_txn) return checkedTxn(operation.request_txn, maxOps);
  // etcd returns this error for an empty operation.
  throw etcdError('KeyNotFound');
}

/**
 * Whether a read-only txn may be served from local state. It must have at least one range, and all its ranges must be
 * serializable.
 */
export function isSerializable(request: TxnRequest): boolean {
  const ranges = rangesOf(request);
  return ranges.length > 0 && ranges.every((serializable) => serializable);
}

/** Returns the `serializable` flag of every range, including those in nested txns. */
function rangesOf({ success, failure }: TxnRequest): boolean[] {
  return [...success, ...failure].flatMap(({ request_range, request_txn }) => {
    if (request_range) return [request_range.serializable];
    return request_txn ? rangesOf(request_txn) : [];
  });
}
