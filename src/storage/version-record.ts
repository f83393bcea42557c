/** A hand-written codec for the KeyVersion protobuf message. Key versions are by far the most numerous records. */
import { type Key, type LeaseId, NO_LEASE, type Revision, revision } from '../base/ids.js';
import type { VersionRef } from '../core/machine/types.js';
import type { KeyVersion } from '../core/model/key-version.js';
import { DecodeError } from '../wire/proto/decode-error.js';
import type { RecordBuffer } from './record-buffer.js';

export function writeVersion(out: RecordBuffer, version: KeyVersion): void {
  out.latin1Field(1, version.key);
  out.bytesField(2, version.value);
  out.numberField(3, version.createRevision);
  out.numberField(4, version.version);
  out.latin1Field(5, version.lease);
  out.numberField(6, version.deleted ? 1 : 0);
}

/**
 * The offsets of a version's fields; one object is reused for all records. It does not use src/wire/proto/reader.ts, so that
 * the threads that read the database at startup need not load protobufjs.
 */
export class VersionFields {
  keyFrom = 0;
  keyTo = 0;
  valueFrom = 0;
  valueTo = 0;
  leaseFrom = 0;
  leaseTo = 0;
  createRevision = 0;
  version = 0;
  deleted = false;

  /**
   * Unknown fields count as corruption, because nothing writes any.
   * @throws DecodeError
   */
  read(bytes: Uint8Array): this {
    this.keyFrom = this.keyTo = this.valueFrom = this.valueTo = this.leaseFrom = this.leaseTo = 0;
    this.createRevision = this.version = 0;
    this.deleted = false;
    let at = 0;
    while (at < bytes.length) {
      const tag = bytes[at++];
      let number = 0;
      let scale = 1;
      for (;;) {
        const byte = bytes[at++];
        if (byte === undefined) throw new DecodeError('a version is truncated');
        number += (byte & 0x7f) * scale;
        if (byte < 0x80) break;
        scale *= 128;
      }
      switch (tag) {
        case 0x0a:
          this.keyFrom = at;
          at = this.keyTo = at + number;
          break;
        case 0x12:
          this.valueFrom = at;
          at = this.valueTo = at + number;
          break;
        case 0x18:
          this.createRevision = number;
          break;
        case 0x20:
          this.version = number;
          break;
        case 0x2a:
          this.leaseFrom = at;
          at = this.leaseTo = at + number;
          break;
        case 0x30:
          this.deleted = number !== 0;
          break;
        default:
          throw new DecodeError(`a version has an unknown field ${tag}`);
      }
    }
    if (at !== bytes.length) throw new DecodeError('a version is truncated');
    return this;
  }
}

const fields = new VersionFields();
const NOTHING = Buffer.alloc(0);

/**
 * Decodes a version. Its value is a view of `bytes`.
 * @throws DecodeError
 */
export function decodeVersion(bytes: Buffer, { revision, sub }: VersionRef): KeyVersion {
  return versionOf(bytes, fields.read(bytes), revision, sub);
}

/** Builds a version from parsed field offsets. Its value is a view of `bytes`. */
export function versionOf(bytes: Buffer, fields: VersionFields, modRevision: Revision, sub: number): KeyVersion {
  const { keyFrom, keyTo, valueFrom, valueTo, leaseFrom, leaseTo, createRevision, version, deleted } = fields;
  return {
    key: bytes.toString('latin1', keyFrom, keyTo) as Key,
    value: valueTo === valueFrom ? NOTHING : bytes.subarray(valueFrom, valueTo),
    createRevision: revision(createRevision),
    modRevision,
    sub,
    version,
    lease: leaseTo === leaseFrom ? NO_LEASE : (bytes.toString('latin1', leaseFrom, leaseTo) as LeaseId),
    deleted,
  };
}
