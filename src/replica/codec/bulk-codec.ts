/** Encodes and decodes bulk commands. Decoding is hand-written, because each command has hundreds of operations. */
import { asBuffer } from '../../base/bytes.js';
import { type Reason, reasons } from '../../base/errors.js';
import { type Key, keyBytes, type LeaseId, type Principal, type Revision } from '../../base/ids.js';
import type { CommandRequest } from '../../core/machine/batch.js';
import type { BulkCommand, BulkOperation } from '../../core/machine/commands/bulk.js';
import type { ErrorResult } from '../../core/machine/types.js';
import type { Publication, VersionLabel } from '../../core/model/publication.js';
import { BulkFields, bulkActions, operationsTag } from '../../wire/proto/bulk-fields.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { reading } from '../../wire/proto/reader.js';
import { varintLength } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';
import { principalTag } from './principal-codec.js';

/** The fields of a bulk command other than its operations. */
export interface BulkHead {
  readonly stream: string;
  readonly first: number;
  readonly acknowledged: number;
  readonly author: string;
  readonly comment: string;
  readonly publishedAtMs: number;
  readonly commit?: string | undefined;
}

/** The field number and tag of Command.bulk, and the tag of Bulk.count. */
const BULK = 16;
const bulkTag = Buffer.of(0x82, 0x01);
const countTag = (1 << 3) | 5;

/**
 * Builds a bulk command from encoded operations.
 * @param pieces encoded `operations` fields, including their tags
 */
export function packBulk(head: BulkHead, count: number, pieces: readonly Uint8Array[]): Buffer {
  const start = wire.Bulk.encode({ count, ...head });
  let bytes = start.length;
  for (const piece of pieces) bytes += piece.length;
  const writer = new WireWriter(bulkTag.length + varintLength(bytes) + bytes);
  writer.section(BULK, bytes);
  writer.bytes(start);
  for (const piece of pieces) writer.bytes(piece);
  return writer.written;
}

/** Encodes one operation, including its tag, for packBulk(). */
export function encodeOperation(operation: wire.BulkOperationIn): Buffer {
  return wire.Bulk.encode({ operations: [operation] });
}

/** The tag of Command field 41 (a znode write), which starts with a count just as Bulk does. */
const znodeWriteTag = [0xca, 0x02];

/** Returns the number of writes in an encoded command, reading only its first bytes. */
export function writesOf(command: Uint8Array): number {
  if (!isBulk(command) && (command[0] !== znodeWriteTag[0] || command[1] !== znodeWriteTag[1])) return 1;
  let at = bulkTag.length;
  while ((command[at] ?? 0) >= 0x80) at++;
  at++;
  if (command[at] !== countTag) return 1;
  const [a = 0, b = 0] = command.subarray(at + 1, at + 3);
  return Math.max(1, a + b * 256);
}

export function isBulk(command: Uint8Array): boolean {
  return command[0] === bulkTag[0] && command[1] === bulkTag[1];
}

export function encodeBulk(command: BulkCommand): Buffer {
  const label: VersionLabel = command.operations.find((operation) => operation.kind === 'configPublish') ?? noLabel;
  const { author, comment, publishedAtMs, commit } = label;
  const { stream, first, acknowledged, operations } = command;
  const head = { stream, first, acknowledged, author, comment, publishedAtMs, commit };
  return packBulk(
    head,
    operations.length,
    operations.map((operation) => encodeOperation(operationToWire(operation))),
  );
}
const noLabel = { author: '', comment: '', publishedAtMs: 0 };

function operationToWire(operation: BulkOperation): wire.BulkOperationIn {
  switch (operation.kind) {
    case 'put':
      return { key: keyBytes(operation.key), value: asBuffer(operation.value), lease: operation.lease };
    case 'deleteRange':
      return { action: bulkActions.delete, key: keyBytes(operation.key) };
    case 'error':
      return { refused: rejectionToWire(operation) };
    case 'configPublish':
      return publicationToWire(operation);
  }
}

/** Encodes a publication that has a single change. */
export function publicationToWire({ changes: [change], preparedAt }: Publication): wire.BulkOperationIn {
  if (change === undefined) return {};
  const { namespace, key, content, ifVersion, defaultType } = change;
  const name = { namespace, key: Buffer.from(key), preparedAt, ...(ifVersion === undefined ? {} : { ifVersion }) };
  if (content === 'delete') return { action: bulkActions.unpublish, ...name };
  const { value, contentType, sha256 } = content;
  const types = { contentType, ...(contentType === '' && defaultType && { defaultType }) };
  return { action: bulkActions.publish, ...name, value: asBuffer(value), ...types, sha256 };
}

export function rejectionToWire({ reason, message, metadata }: Omit<ErrorResult, 'kind'>): wire.BulkRefusalIn {
  return { reason, message, metadata: { ...metadata } };
}

/** @throws DecodeError if the bytes are not a valid bulk command */
export function decodeBulk(bytes: Buffer): CommandRequest & { readonly command: BulkCommand } {
  return reading('bulk command', () => new Decoder(bytes).request());
}

class Decoder {
  private readonly fields: BulkFields;
  private readonly label: { -readonly [Field in keyof VersionLabel]: VersionLabel[Field] } = {
    author: '',
    comment: '',
    publishedAtMs: 0,
  };

  constructor(private readonly bytes: Buffer) {
    this.fields = new BulkFields(bytes);
  }

  request(): ReturnType<typeof decodeBulk> {
    const { fields, label } = this;
    const { reader } = fields;
    let stream = '';
    let first = 0;
    let acknowledged = 0;
    const operations: BulkOperation[] = [];
    reader.pos = bulkTag.length;
    const end = reader.uint32() + reader.pos;
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case operationsTag:
          fields.next();
          operations.push(this.operation());
          break;
        case 0x12:
          stream = reader.string();
          break;
        case 0x18:
          first = reader.uint64();
          break;
        case 0x20:
          acknowledged = reader.uint64();
          break;
        case 0x2a:
          label.author = reader.string();
          break;
        case 0x32:
          label.comment = reader.string();
          break;
        case 0x40:
          label.publishedAtMs = reader.int64();
          break;
        case 0x4a:
          label.commit = reader.string() || undefined;
          break;
        default:
          reader.skipType(tag & 7);
      }
    }
    const principal =
      reader.pos < reader.len && reader.uint32() === principalTag ? (reader.uint64() as Principal) : undefined;
    return { command: { kind: 'bulk', stream, first, acknowledged, operations }, requestId: '', principal };
  }

  private operation(): BulkOperation {
    const { bytes, fields } = this;
    const { action, rejectedStart } = fields;
    if (rejectedStart !== undefined) return rejectionFromWire(bytes.subarray(rejectedStart, fields.rejectedEnd));
    const key = bytes.toString('latin1', fields.keyStart, fields.keyEnd) as Key;
    if (action === bulkActions.put)
      return {
        kind: 'put',
        key,
        value: bytes.subarray(fields.valueStart, fields.valueEnd),
        lease: fields.lease as LeaseId,
        prevKv: false,
        ignoreValue: false,
        ignoreLease: false,
      };
    if (action === bulkActions.delete) return { kind: 'deleteRange', key, end: undefined, prevKv: false };
    return this.publication(key);
  }

  private publication(key: string): BulkOperation {
    const { bytes, fields, label } = this;
    const { namespace, contentType, sha256, ifVersion } = fields;
    const value = bytes.subarray(fields.valueStart, fields.valueEnd);
    const content = fields.action === bulkActions.publish ? { value, contentType, sha256 } : ('delete' as const);
    // An operation without a content type keeps the document's current type, unless it was validated in advance
    // (`preparedAt`) and so already carries the type that it was validated with.
    const keepsType = content !== 'delete' && contentType === '' && fields.preparedAt === undefined;
    const changes = [{ namespace, key, content, ifVersion, defaultType: keepsType ? fields.defaultType : undefined }];
    return {
      kind: 'configPublish',
      changes,
      preconditions: [],
      preparedAt: fields.preparedAt as Revision | undefined,
      ...label,
    };
  }
}

function rejectionFromWire(bytes: Buffer): ErrorResult {
  const { reason, message, metadata } = wire.BulkRefusal.decode(bytes);
  return { kind: 'error', reason: isReason(reason) ? reason : 'UNKNOWN', message, metadata: { ...metadata } };
}

function isReason(text: string): text is Reason {
  return Object.hasOwn(reasons, text);
}
