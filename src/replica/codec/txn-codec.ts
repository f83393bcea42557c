/**
 * Encodes and decodes the Txn message by hand, without protobufjs's intermediate objects. A txn is encoded once and
 * decoded by each of three members, and this saves 5.4 µs of its 76 µs of CPU time.
 */

import { unreachable } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import type { Key, LeaseId, Principal, Revision } from '../../base/ids.js';
import { operators, sortOrders, sortTargets } from '../../core/machine/commands/txn-message.js';
import { registryChangesFromMessage, registryChangesToMessage } from '../../core/machine/commands/txn-registry.js';
import type {
  Compare,
  CompareTarget,
  DeleteRangeCommand,
  Operation,
  RangeQuery,
  TxnCommand,
} from '../../core/machine/types.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import { RegistryChanges } from '../../wire/proto/gen/internal.js';
import { NestingWriter } from '../../wire/proto/nesting-writer.js';
import type { Reader } from '../../wire/proto/reader.js';
import { sectionSize } from '../../wire/proto/varint.js';
import { BYTES } from '../../wire/proto/wire-writer.js';
import { writePrincipal } from './principal-codec.js';
import { FINGERPRINT, putLength, REQUEST_ID, readKey, readPut, writePut } from './put-codec.js';

const TXN = 3;
/** First byte of a Command that is a txn. */
export const txnTag = (TXN << 3) | BYTES;

const txnField = { compare: 1, success: 2, failure: 3, ownsRecords: 4, needs: 5, registry: 6 } as const;
const compareField = {
  operator: 1,
  key: 2,
  end: 3,
  version: 4,
  createRevision: 5,
  modRevision: 6,
  value: 7,
  lease: 8,
} as const;
const operationField = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;
const deleteField = { key: 1, end: 2, prevKv: 3 } as const;
const rangeField = {
  key: 1,
  end: 2,
  limit: 3,
  revision: 4,
  sortOrder: 5,
  sortTarget: 6,
  keysOnly: 7,
  countOnly: 8,
  minMod: 9,
  maxMod: 10,
  minCreate: 11,
  maxCreate: 12,
} as const;

const out = new NestingWriter();

export function encodeTxn(txn: TxnCommand, requestId: string, principal: Principal, fingerprint = 0): Buffer {
  out.begin();
  writeTxn(TXN, txn);
  if (requestId !== '') out.textField(REQUEST_ID, requestId);
  out.numberField(FINGERPRINT, fingerprint);
  writePrincipal(out, principal);
  return out.finish();
}

function writeTxn(field: number, txn: TxnCommand): void {
  const start = out.open(field);
  for (const compare of txn.compares) writeCompare(compare);
  for (const operation of txn.success) writeOperation(txnField.success, operation);
  for (const operation of txn.failure) writeOperation(txnField.failure, operation);
  out.flagField(txnField.ownsRecords, txn.ownsRecords === true);
  if (txn.needs) out.textField(txnField.needs, JSON.stringify(txn.needs));
  if (txn.registry) {
    const bytes = RegistryChanges.encode(registryChangesToMessage(txn.registry));
    out.section(txnField.registry, bytes.length);
    out.bytes(bytes);
  }
  out.close(start);
}

function writeCompare({ operator, key, end, target }: Compare): void {
  const start = out.open(txnField.compare);
  out.numberField(compareField.operator, operators.indexOf(operator));
  out.latin1Field(compareField.key, key);
  out.latin1Field(compareField.end, end ?? '');
  // The target is written even if it is empty or 0, because its field number selects what is compared.
  if (target.kind === 'value') {
    out.section(compareField.value, target.value.length);
    out.bytes(target.value);
  } else if (target.kind === 'lease') out.textField(compareField.lease, target.value);
  else out.int64Field(compareField[target.kind], target.value);
  out.close(start);
}

function writeOperation(field: number, operation: Operation): void {
  if (operation.kind === 'put') {
    const length = putLength(operation);
    out.section(field, sectionSize(length));
    out.section(operationField.put, length);
    writePut(out, operation);
    return;
  }
  const start = out.open(field);
  if (operation.kind === 'range') writeRange(operation);
  else if (operation.kind === 'deleteRange') writeDelete(operation);
  else if (operation.kind === 'txn') writeTxn(operationField.txn, operation);
  else unreachable(operation);
  out.close(start);
}

function writeDelete({ key, end, prevKv }: DeleteRangeCommand): void {
  const start = out.open(operationField.deleteRange);
  out.latin1Field(deleteField.key, key);
  out.latin1Field(deleteField.end, end ?? '');
  out.flagField(deleteField.prevKv, prevKv);
  out.close(start);
}

function writeRange(range: RangeQuery): void {
  const start = out.open(operationField.range);
  out.latin1Field(rangeField.key, range.key);
  out.latin1Field(rangeField.end, range.end ?? '');
  writeUnlessZero(rangeField.limit, range.limit);
  writeUnlessZero(rangeField.revision, range.revision);
  out.numberField(rangeField.sortOrder, sortOrders.indexOf(range.sortOrder));
  out.numberField(rangeField.sortTarget, sortTargets.indexOf(range.sortTarget));
  out.flagField(rangeField.keysOnly, range.keysOnly);
  out.flagField(rangeField.countOnly, range.countOnly);
  writeUnlessZero(rangeField.minMod, range.minModRevision);
  writeUnlessZero(rangeField.maxMod, range.maxModRevision);
  writeUnlessZero(rangeField.minCreate, range.minCreateRevision);
  writeUnlessZero(rangeField.maxCreate, range.maxCreateRevision);
  out.close(start);
}

function writeUnlessZero(field: number, value: number): void {
  if (value !== 0) out.int64Field(field, value);
}

type Draft<T> = { -readonly [Field in keyof T]: T[Field] };

const noKey = '' as Key;
const zero = 0 as Revision;
const none: readonly never[] = [];
const missing: CompareTarget = { kind: 'version', value: 0 };
export const emptyTxn: TxnCommand = { kind: 'txn', compares: none, success: none, failure: none };

/** Reads a Txn; the reader must be at its length prefix. @throws DecodeError or RangeError if it is malformed */
export function readTxn(reader: Reader): TxnCommand {
  let compares: Compare[] | undefined;
  let success: Operation[] | undefined;
  let failure: Operation[] | undefined;
  let rare: Pick<TxnCommand, 'ownsRecords' | 'needs' | 'registry'> | undefined;
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if (field === txnField.compare) compares = appended(compares, readCompare(reader));
    else if (field === txnField.success) success = appended(success, readOperation(reader));
    else if (field === txnField.failure) failure = appended(failure, readOperation(reader));
    else if (field === txnField.ownsRecords) rare = reader.bool() ? { ...rare, ownsRecords: true } : rare;
    else if (field === txnField.needs) rare = { ...rare, needs: JSON.parse(reader.string()) as RequiredPermission[] };
    else if (field === txnField.registry)
      rare = { ...rare, registry: registryChangesFromMessage(RegistryChanges.decode(asBuffer(reader.bytes()))) };
    else reader.skipType(tag & 7);
  }
  const txn: TxnCommand = {
    kind: 'txn',
    compares: compares ?? none,
    success: success ?? none,
    failure: failure ?? none,
  };
  return rare ? { ...txn, ...rare } : txn;
}

/** Most lists have one element, and pushing to an empty array allocates seventeen slots. */
function appended<T>(list: T[] | undefined, element: T): T[] {
  if (!list) return [element];
  list.push(element);
  return list;
}

function readCompare(reader: Reader): Compare {
  const compare: Draft<Compare> = { operator: 'equal', key: noKey, end: undefined, target: missing };
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if (field === compareField.operator) compare.operator = operators[reader.int32()] ?? 'equal';
    else if (field === compareField.key) compare.key = readKey(reader);
    else if (field === compareField.end) compare.end = readKey(reader) || undefined;
    else if (field === compareField.version) compare.target = { kind: 'version', value: reader.int64() };
    else if (field === compareField.createRevision) compare.target = { kind: 'createRevision', value: reader.int64() };
    else if (field === compareField.modRevision) compare.target = { kind: 'modRevision', value: reader.int64() };
    else if (field === compareField.value) compare.target = { kind: 'value', value: reader.bytes() };
    else if (field === compareField.lease) compare.target = { kind: 'lease', value: reader.string() as LeaseId };
    else reader.skipType(tag & 7);
  }
  return compare;
}

function readOperation(reader: Reader): Operation {
  let operation: Operation = emptyTxn;
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if (field === operationField.put) operation = readPut(reader);
    else if (field === operationField.range) operation = readRange(reader);
    else if (field === operationField.deleteRange) operation = readDelete(reader);
    else if (field === operationField.txn) operation = readTxn(reader);
    else reader.skipType(tag & 7);
  }
  return operation;
}

function readDelete(reader: Reader): DeleteRangeCommand {
  const command: Draft<DeleteRangeCommand> = { kind: 'deleteRange', key: noKey, end: undefined, prevKv: false };
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if (field === deleteField.key) command.key = readKey(reader);
    else if (field === deleteField.end) command.end = readKey(reader) || undefined;
    else if (field === deleteField.prevKv) command.prevKv = reader.bool();
    else reader.skipType(tag & 7);
  }
  return command;
}

function readRange(reader: Reader): RangeQuery {
  const range: Draft<RangeQuery> = {
    kind: 'range',
    key: noKey,
    end: undefined,
    limit: 0,
    revision: zero,
    sortOrder: 'none',
    sortTarget: 'key',
    keysOnly: false,
    countOnly: false,
    minModRevision: zero,
    maxModRevision: zero,
    minCreateRevision: zero,
    maxCreateRevision: zero,
  };
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    switch (tag >>> 3) {
      case rangeField.key:
        range.key = readKey(reader);
        break;
      case rangeField.end:
        range.end = readKey(reader) || undefined;
        break;
      case rangeField.limit:
        range.limit = reader.int64();
        break;
      case rangeField.revision:
        range.revision = reader.int64();
        break;
      case rangeField.sortOrder:
        range.sortOrder = sortOrders[reader.int32()] ?? 'none';
        break;
      case rangeField.sortTarget:
        range.sortTarget = sortTargets[reader.int32()] ?? 'key';
        break;
      case rangeField.keysOnly:
        range.keysOnly = reader.bool();
        break;
      case rangeField.countOnly:
        range.countOnly = reader.bool();
        break;
      case rangeField.minMod:
        range.minModRevision = reader.int64();
        break;
      case rangeField.maxMod:
        range.maxModRevision = reader.int64();
        break;
      case rangeField.minCreate:
        range.minCreateRevision = reader.int64();
        break;
      case rangeField.maxCreate:
        range.maxCreateRevision = reader.int64();
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return range;
}
