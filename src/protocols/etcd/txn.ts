/** etcd's Txn: what it asks for. */
import { limits } from '../../base/limits.js';
import { validateTxn } from '../../core/machine/commands/txn-validation.js';
import type { Operation, TxnCommand } from '../../core/machine/types.js';
import type { RequestOp, TxnRequest } from '../../wire/proto/gen/etcd.js';
import { etcdError } from './errors.js';
import { deleteCommandOf, putCommandOf } from './put.js';
import { rangeQueryOf } from './range.js';
import { compareOf } from './txn-compare.js';

/**
 * The command of a request.
 * @throws QuorateError what the operations are refused with, in the order of the request; then TooManyOps; DuplicateKey at last
 */
export function txnCommandOf(request: TxnRequest): TxnCommand {
  const txn = checkedTxn(request, limits.changesPerPublish);
  if (validateTxn(txn) !== undefined) throw etcdError('DuplicateKey');
  return txn;
}

/** @param most elements that each list may have; lists of a nested txn have less by the longest list around them */
function checkedTxn({ compare, success, failure }: TxnRequest, most: number): TxnCommand {
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > most) throw etcdError('TooManyOps');
  return {
    kind: 'txn',
    compares: compare.map(compareOf),
    success: success.map((operation) => operationOf(operation, most - longest)),
    failure: failure.map((operation) => operationOf(operation, most - longest)),
  };
}

function operationOf(operation: RequestOp, most: number): Operation {
  if (operation.request_range) return rangeQueryOf(operation.request_range);
  if (operation.request_put) return putCommandOf(operation.request_put);
  if (operation.request_delete_range) return deleteCommandOf(operation.request_delete_range);
  if (operation.request_txn) return checkedTxn(operation.request_txn, most);
  // So does etcd call an operation that is none.
  throw etcdError('KeyNotFound');
}

/** Whether a txn that changes nothing may be answered from the state of any member: when all of its ranges may, and it has some. */
export function isSerializable(request: TxnRequest): boolean {
  const ranges = rangesOf(request);
  return ranges.length > 0 && ranges.every((serializable) => serializable);
}

/** Of each range on any level whether it is serializable. */
function rangesOf({ success, failure }: TxnRequest): boolean[] {
  return [...success, ...failure].flatMap(({ request_range, request_txn }) => {
    if (request_range) return [request_range.serializable];
    return request_txn ? rangesOf(request_txn) : [];
  });
}
