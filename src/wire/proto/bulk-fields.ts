/**
 * Reads operations of bulk writes (`quorate.v1.BulkOperation` and its twin of the inside, which share their field numbers) field by field: there are so
 * many of them that an object for each, only to see whether it is well formed, would cost as much as all the rest.
 */
import { DecodeError } from './decode-error.js';
import { Reader } from './reader.js';

/** Kinds of operations, as on the wire. */
export const bulkActions = { put: 0, delete: 1, publish: 2, unpublish: 3 } as const;

/** Tag of the operations, in the requests of clients and in the commands of the log. */
export const operationsTag = (7 << 3) | 2;

/** The fields of the operation that was read last. Offsets are into the bytes that are read. */
export class BulkFields {
  action = 0;
  keyStart = 0;
  keyEnd = 0;
  valueStart = 0;
  valueEnd = 0;
  lease = '';
  namespace = '';
  contentType = '';
  ifVersion: number | undefined = undefined;
  sha256 = '';
  preparedAt: number | undefined = undefined;
  /** The message BulkRefusal; undefined: it was not refused. */
  refusedStart: number | undefined = undefined;
  refusedEnd = 0;
  /** Callers read the fields around the operations with it too. */
  readonly reader: Reader;

  constructor(readonly bytes: Buffer) {
    this.reader = new Reader(bytes);
  }

  /** Reads the operation whose length comes next. @throws DecodeError */
  next(): void {
    const { reader } = this;
    const end = reader.enter();
    this.action = 0;
    this.keyStart = this.keyEnd = this.valueStart = this.valueEnd = 0;
    this.lease = this.namespace = this.contentType = this.sha256 = '';
    this.ifVersion = this.preparedAt = this.refusedStart = undefined;
    while (reader.pos < end) this.field(reader.uint32());
    if (reader.pos !== end) throw new DecodeError('an operation does not end where it should');
  }

  private field(tag: number): void {
    const { reader } = this;
    switch (tag) {
      case 0x08:
        this.action = reader.uint32();
        return;
      case 0x12:
        this.keyEnd = reader.enter();
        this.keyStart = reader.pos;
        reader.pos = this.keyEnd;
        return;
      case 0x1a:
        this.valueEnd = reader.enter();
        this.valueStart = reader.pos;
        reader.pos = this.valueEnd;
        return;
      case 0x22:
        this.lease = reader.string();
        return;
      case 0x2a:
        this.namespace = reader.string();
        return;
      case 0x32:
        this.contentType = reader.string();
        return;
      case 0x38:
        this.ifVersion = reader.int64();
        return;
      case 0x42:
        this.sha256 = reader.string();
        return;
      case 0x4a:
        this.refusedEnd = reader.enter();
        this.refusedStart = reader.pos;
        reader.pos = this.refusedEnd;
        return;
      case 0x50:
        this.preparedAt = reader.int64();
        return;
      default:
        reader.skipType(tag & 7);
    }
  }
}
