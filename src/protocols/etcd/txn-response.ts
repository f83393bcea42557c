/** A hand-written encoder for TxnResponse, like those in fast-responses.ts. */
import { unreachable } from '../../base/assert.js';
import type { Revision } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import type { OperationResult, TxnResult } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Member } from '../../server/call/access.js';
import { checkResponseSize } from '../../server/call/response-size.js';
import { fieldSize, sectionSize } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';
import {
  HEADER,
  headerFields,
  headerOf,
  keyValueLength,
  rangeFields,
  writeHeader,
  writeItem,
} from './fast-responses.js';

const txnFields = { succeeded: 2, response: 3 } as const;
const responseFields = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;
const putFields = { previous: 2 } as const;
const deleteFields = { deleted: 2, previous: 3 } as const;

/** One operation's response and its encoded length. */
interface Response {
  readonly result: OperationResult;
  readonly revision: number;
  readonly inner: readonly Response[];
  readonly length: number;
}

const none: readonly Response[] = [];

/**
 * @param after the store's revision after the txn
 * @throws QuorateError ANSWER_TOO_LARGE
 */
export function encodeTxnResponse(result: TxnResult, replica: Member, after: Revision): Buffer {
  const header = headerOf(replica, after);
  const responses = measure(result, { now: changes(result) ? after - 1 : after, after });
  const length = sectionSize(header.length) + bodyLength(result, responses);
  checkResponseSize(length, processMemory.budget('etcdResponseBytes'));
  const writer = new WireWriter(length);
  writeHeader(writer, header);
  writeBody(writer, result, responses);
  return writer.written;
}

/**
 * Computes the length and header of each operation's response. As in etcd, the header holds only a revision: the old
 * one before the txn's first change, and the new one from then on. A nested txn has an empty header.
 */
function measure({ responses }: TxnResult, revisions: { now: number; readonly after: number }): Response[] {
  return responses.map((result) => {
    const isNested = result.kind === 'txn';
    if (!isNested && changes(result)) revisions.now = revisions.after;
    const revision = isNested ? 0 : revisions.now;
    const inner = isNested ? measure(result, revisions) : none;
    return { result, revision, inner, length: sectionSize(fieldSize(revision)) + bodyLength(result, inner) };
  });
}

function changes(result: OperationResult): boolean {
  if (result.kind === 'txn') return result.responses.some(changes);
  return result.kind === 'put' || (result.kind === 'deleteRange' && result.deleted > 0);
}

function bodyLength(result: OperationResult, inner: readonly Response[]): number {
  switch (result.kind) {
    case 'range':
      return itemsLength(result.items) + fieldSize(Number(result.more)) + fieldSize(result.count);
    case 'put':
      return result.previous ? itemsLength([result.previous]) : 0;
    case 'deleteRange':
      return fieldSize(result.deleted) + itemsLength(result.previous);
    case 'txn':
      return inner.reduce(
        (sum, { length }) => sum + sectionSize(sectionSize(length)),
        fieldSize(Number(result.succeeded)),
      );
    default:
      return unreachable(result);
  }
}

function writeBody(writer: WireWriter, result: OperationResult, inner: readonly Response[]): void {
  switch (result.kind) {
    case 'range':
      writeItems(writer, rangeFields.kvs, result.items);
      writer.flagField(rangeFields.more, result.more);
      writer.numberField(rangeFields.count, result.count);
      return;
    case 'put':
      if (result.previous) writeItems(writer, putFields.previous, [result.previous]);
      return;
    case 'deleteRange':
      writer.numberField(deleteFields.deleted, result.deleted);
      writeItems(writer, deleteFields.previous, result.previous);
      return;
    case 'txn':
      writer.flagField(txnFields.succeeded, result.succeeded);
      for (const response of inner) writeResponse(writer, response);
      return;
    default:
      unreachable(result);
  }
}

function writeResponse(writer: WireWriter, { result, revision, inner, length }: Response): void {
  writer.section(txnFields.response, sectionSize(length));
  writer.section(responseFields[result.kind], length);
  writer.section(HEADER, fieldSize(revision));
  writer.numberField(headerFields.revision, revision);
  writeBody(writer, result, inner);
}

function itemsLength(items: readonly KeyVersion[]): number {
  return items.reduce((sum, item) => sum + sectionSize(keyValueLength(item)), 0);
}

function writeItems(writer: WireWriter, field: number, items: readonly KeyVersion[]): void {
  for (const item of items) {
    writer.section(field, keyValueLength(item));
    writeItem(writer, item);
  }
}
