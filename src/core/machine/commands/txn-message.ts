/**
 * Reference protobuf codec for txns. Members use the faster src/replica/codec/txn-codec.ts, which is tested against it.
 */

import { unreachable } from '../../../base/assert.js';
import { asBuffer } from '../../../base/bytes.js';
import { keyBytes, keyOf, type LeaseId, type Revision } from '../../../base/ids.js';
import type * as wire from '../../../wire/proto/gen/internal.js';
import type { RequiredPermission } from '../../model/grant.js';
import type { Compare, CompareTarget, Operation, RangeQuery, TxnCommand } from '../types.js';
import { deleteRangeFromMessage, deleteRangeToMessage, endOf } from './delete-range.js';
import { putFromMessage, putToMessage } from './put.js';
import { registryChangesFromMessage, registryChangesToMessage } from './txn-registry.js';

export const operators = ['equal', 'greater', 'less', 'notEqual'] as const;
export const sortOrders = ['none', 'ascend', 'descend'] as const;
export const sortTargets = ['key', 'version', 'create', 'mod', 'value'] as const;

export function txnToMessage(txn: TxnCommand): wire.TxnIn {
  return {
    compares: txn.compares.map(compareToMessage),
    success: txn.success.map(operationToMessage),
    failure: txn.failure.map(operationToMessage),
    ...(txn.ownsRecords && { ownsRecords: true }),
    ...(txn.needs && { needs: JSON.stringify(txn.needs) }),
    ...(txn.registry && { registry: registryChangesToMessage(txn.registry) }),
  };
}

function compareToMessage({ operator, key, end, target }: Compare): wire.CompareIn {
  const value = target.kind === 'value' ? asBuffer(target.value) : target.value;
  const message: wire.CompareIn = { key: keyBytes(key), [target.kind]: value };
  if (operator !== 'equal') message.operator = operators.indexOf(operator);
  if (end !== undefined) message.rangeEnd = keyBytes(end);
  return message;
}

function operationToMessage(operation: Operation): wire.OperationIn {
  switch (operation.kind) {
    case 'put':
      return { put: putToMessage(operation) };
    case 'deleteRange':
      return { deleteRange: deleteRangeToMessage(operation) };
    case 'txn':
      return { txn: txnToMessage(operation) };
    case 'range':
      return { range: rangeToMessage(operation) };
    default:
      return unreachable(operation);
  }
}

function rangeToMessage(range: RangeQuery): wire.RangeIn {
  const message: wire.RangeIn = { key: keyBytes(range.key) };
  if (range.end !== undefined) message.rangeEnd = keyBytes(range.end);
  if (range.limit !== 0) message.limit = range.limit;
  if (range.revision !== 0) message.revision = range.revision;
  if (range.sortOrder !== 'none') message.sortOrder = sortOrders.indexOf(range.sortOrder);
  if (range.sortTarget !== 'key') message.sortTarget = sortTargets.indexOf(range.sortTarget);
  if (range.keysOnly) message.keysOnly = true;
  if (range.countOnly) message.countOnly = true;
  if (range.minModRevision !== 0) message.minModRevision = range.minModRevision;
  if (range.maxModRevision !== 0) message.maxModRevision = range.maxModRevision;
  if (range.minCreateRevision !== 0) message.minCreateRevision = range.minCreateRevision;
  if (range.maxCreateRevision !== 0) message.maxCreateRevision = range.maxCreateRevision;
  return message;
}

export function txnFromMessage(message: wire.Txn): TxnCommand {
  return {
    kind: 'txn',
    compares: message.compares.map((compare) => ({
      operator: operators[compare.operator] ?? 'equal',
      key: keyOf(compare.key),
      end: endOf(compare.rangeEnd),
      target: targetFromMessage(compare),
    })),
    success: message.success.map(operationFromMessage),
    failure: message.failure.map(operationFromMessage),
    ...(message.needs !== '' && { needs: JSON.parse(message.needs) as RequiredPermission[] }),
    ...(message.ownsRecords && { ownsRecords: true }),
    ...(message.registry && { registry: registryChangesFromMessage(message.registry) }),
  };
}

function targetFromMessage(compare: wire.Compare): CompareTarget {
  if (compare.value !== undefined) return { kind: 'value', value: compare.value };
  if (compare.createRevision !== undefined) return { kind: 'createRevision', value: compare.createRevision };
  if (compare.modRevision !== undefined) return { kind: 'modRevision', value: compare.modRevision };
  if (compare.lease !== undefined) return { kind: 'lease', value: compare.lease as LeaseId };
  return { kind: 'version', value: compare.version ?? 0 };
}

function operationFromMessage(message: wire.Operation): Operation {
  if (message.put) return putFromMessage(message.put);
  if (message.deleteRange) return deleteRangeFromMessage(message.deleteRange);
  if (message.range) return rangeFromMessage(message.range);
  return message.txn ? txnFromMessage(message.txn) : { kind: 'txn', compares: [], success: [], failure: [] };
}

function rangeFromMessage(range: wire.Range): RangeQuery {
  return {
    kind: 'range',
    key: keyOf(range.key),
    end: endOf(range.rangeEnd),
    limit: range.limit,
    revision: range.revision as Revision,
    sortOrder: sortOrders[range.sortOrder] ?? 'none',
    sortTarget: sortTargets[range.sortTarget] ?? 'key',
    keysOnly: range.keysOnly,
    countOnly: range.countOnly,
    minModRevision: range.minModRevision as Revision,
    maxModRevision: range.maxModRevision as Revision,
    minCreateRevision: range.minCreateRevision as Revision,
    maxCreateRevision: range.maxCreateRevision as Revision,
  };
}
