/** Encodes bulk operations (`quorate.v1.BulkOperation`) back to back into one buffer. */
import { limits } from '../../base/limits.js';
import { bulkActions, operationsTag } from '../../wire/proto/bulk-fields.js';
import { sectionSize, varintLength } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';

/** The size at which a packet counts as full. */
const fullBytes = 128 * 1024;
/** An upper bound on an operation's encoding overhead, beyond its key, value, namespace and content type. */
const otherBytes = 64;

/** The protobuf field numbers of BulkOperation. */
const fields = { action: 1, key: 2, value: 3, lease: 4, namespace: 5, contentType: 6, ifVersion: 7 } as const;

export type Bytes = string | Uint8Array;

/** The fields of an operation other than its key and value. */
export interface OperationLabels {
  readonly action: (typeof bulkActions)[keyof typeof bulkActions];
  readonly lease: string;
  readonly namespace: string;
  readonly contentType: string;
  readonly ifVersion: number | undefined;
}

export const plainPut: OperationLabels = {
  action: bulkActions.put,
  lease: '',
  namespace: '',
  contentType: '',
  ifVersion: undefined,
};
export const plainDelete: OperationLabels = { ...plainPut, action: bulkActions.delete };

export class PacketWriter extends WireWriter {
  private operations = 0;

  constructor() {
    super(2 * fullBytes);
  }

  /** The number of operations added since the last take(). */
  get count(): number {
    return this.operations;
  }

  get isFull(): boolean {
    return this.length >= fullBytes || this.operations === limits.bulkOperations;
  }

  /** Returns an upper bound on an operation's encoded size. */
  static bytesOf(key: Bytes, value: Bytes, { namespace, contentType }: OperationLabels): number {
    return byteLength(key) + byteLength(value) + 3 * (namespace.length + contentType.length) + otherBytes;
  }

  /** Returns true if an operation of this size fits into the current packet. */
  hasRoomFor(bytes: number): boolean {
    return this.length + bytes <= limits.bulkBytes;
  }

  /** Appends an operation and returns its encoded size. */
  add(key: Bytes, value: Bytes, labels: OperationLabels): number {
    const keyBytes = byteLength(key);
    const valueBytes = byteLength(value);
    const start = this.length;
    this.reserve(keyBytes + valueBytes + 3 * (labels.namespace.length + labels.contentType.length) + otherBytes);
    // Fast path for a plain put, the most common operation, which has only a key and a value.
    const body =
      labels === plainPut
        ? sectionSize(keyBytes) + (valueBytes === 0 ? 0 : sectionSize(valueBytes))
        : bodyBytes(keyBytes, valueBytes, labels);
    this.byte(operationsTag);
    this.varint(body);
    if (labels !== plainPut) this.labels(labels);
    this.field(fields.key, key, keyBytes);
    if (valueBytes > 0) this.field(fields.value, value, valueBytes);
    this.operations++;
    return this.length - start;
  }

  /** Returns the encoded operations and resets the writer. */
  take(): Buffer {
    const { memory, length } = this;
    this.length = 0;
    this.operations = 0;
    // Copy a small packet so that it does not retain the large buffer.
    if (length < fullBytes / 2) return Buffer.from(memory.subarray(0, length));
    this.renew(2 * fullBytes);
    return memory.subarray(0, length);
  }

  private labels({ action, lease, namespace, contentType, ifVersion }: OperationLabels): void {
    this.numberField(fields.action, action);
    if (lease !== '') this.field(fields.lease, lease, byteLength(lease));
    if (namespace !== '') this.field(fields.namespace, namespace, byteLength(namespace));
    if (contentType !== '') this.field(fields.contentType, contentType, byteLength(contentType));
    if (ifVersion === undefined) return;
    // Encode `ifVersion` even if it is 0, which means that the document must not exist.
    this.byte(fields.ifVersion << 3);
    this.varint(ifVersion);
  }

  private field(field: number, content: Bytes, bytes: number): void {
    this.section(field, bytes);
    if (typeof content === 'string') this.utf8(content, bytes);
    else this.bytes(content);
  }
}

export function byteLength(content: Bytes): number {
  return typeof content === 'string' ? Buffer.byteLength(content) : content.length;
}

function bodyBytes(
  keyBytes: number,
  valueBytes: number,
  { action, lease, namespace, contentType, ifVersion }: OperationLabels,
): number {
  let bytes = sectionSize(keyBytes) + (valueBytes === 0 ? 0 : sectionSize(valueBytes));
  if (action !== 0) bytes += 2;
  for (const text of [lease, namespace, contentType]) if (text !== '') bytes += sectionSize(byteLength(text));
  return ifVersion === undefined ? bytes : bytes + 1 + varintLength(ifVersion);
}
