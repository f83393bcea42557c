/** Lays operations of bulk writes out as they go over the wire (`quorate.v1.BulkOperation`), one after the other into one piece of memory. */
import { limits } from '../../base/limits.js';
import { bulkActions, operationsTag } from '../../wire/proto/bulk-fields.js';
import { sectionSize, varintLength } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';

/** A packet that has reached this is full. */
const fullBytes = 128 * 1024;
/** What the numbers and short texts of an operation need at most beside its key, value and texts. */
const otherBytes = 64;

/** Fields of an operation. */
const fields = { action: 1, key: 2, value: 3, lease: 4, namespace: 5, contentType: 6, ifVersion: 7 } as const;

export type Bytes = string | Uint8Array;

/** What an operation has beside key and value. */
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

  /** Operations since the last take(). */
  get count(): number {
    return this.operations;
  }

  get isFull(): boolean {
    return this.length >= fullBytes || this.operations === limits.bulkOperations;
  }

  /** Bytes that an operation takes, at most. */
  static bytesOf(key: Bytes, value: Bytes, { namespace, contentType }: OperationLabels): number {
    return byteLength(key) + byteLength(value) + 3 * (namespace.length + contentType.length) + otherBytes;
  }

  /** Whether an operation of so many bytes can go into the same message as what is here. */
  hasRoomFor(bytes: number): boolean {
    return this.length + bytes <= limits.bulkBytes;
  }

  /** @returns how many bytes it took */
  add(key: Bytes, value: Bytes, labels: OperationLabels): number {
    const keyBytes = byteLength(key);
    const valueBytes = byteLength(value);
    const start = this.length;
    this.reserve(keyBytes + valueBytes + 3 * (labels.namespace.length + labels.contentType.length) + otherBytes);
    // A plain put is nearly all there is: key and value, each with tag and length.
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

  /** Hands out what was added, and begins anew. */
  take(): Buffer {
    const { memory, length } = this;
    this.length = 0;
    this.operations = 0;
    // A short packet is copied, so that it does not hold the memory of a long one.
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
    // 0 means something here: that there is none.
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
