/**
 * Encodes and decodes the Put message by hand, because txn-codec.ts needs that for the puts in a txn. Single puts use
 * the same code, which saves 1.9 µs of their 54 µs of CPU time.
 */
import { asBuffer } from '../../base/bytes.js';
import { ANONYMOUS, type Key, type LeaseId } from '../../base/ids.js';
import type { PutCommand } from '../../core/machine/types.js';
import type { Reader } from '../../wire/proto/reader.js';
import { sectionSize, varintLength } from '../../wire/proto/varint.js';
import { BYTES, WireWriter } from '../../wire/proto/wire-writer.js';
import { principalBytes, writePrincipal } from './principal-codec.js';

/** Protobuf field numbers of Command. */
const PUT = 1;
export const REQUEST_ID = 15;
export const FINGERPRINT = 99;
/** Protobuf field numbers of Put. */
const field = { key: 1, value: 2, lease: 3, prevKv: 4, ignoreValue: 5, ignoreLease: 6 } as const;
const flagBytes = 2;

/** First byte of a Command that is a put. */
export const putTag = (PUT << 3) | BYTES;
const keyTag = (field.key << 3) | BYTES;
const valueTag = (field.value << 3) | BYTES;
const leaseTag = (field.lease << 3) | BYTES;
const prevKvTag = field.prevKv << 3;
const ignoreValueTag = field.ignoreValue << 3;
const ignoreLeaseTag = field.ignoreLease << 3;

export function encodePut(put: PutCommand, requestId: string, principal = ANONYMOUS, fingerprint = 0): Buffer {
  const inner = putLength(put);
  const idBytes = requestId === '' ? 0 : Buffer.byteLength(requestId);
  const fingerprintBytes = fingerprint === 0 ? 0 : varintLength(FINGERPRINT << 3) + varintLength(fingerprint);
  const writer = new WireWriter(
    sectionSize(inner) + (idBytes === 0 ? 0 : sectionSize(idBytes)) + fingerprintBytes + principalBytes(principal),
  );
  writer.section(PUT, inner);
  writePut(writer, put);
  if (idBytes > 0) {
    writer.section(REQUEST_ID, idBytes);
    writer.utf8(requestId, idBytes);
  }
  writer.numberField(FINGERPRINT, fingerprint);
  writePrincipal(writer, principal);
  return writer.written;
}

export function putLength({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutCommand): number {
  return (
    sectionSize(key.length) +
    sectionSize(value.length) +
    (lease === '' ? 0 : sectionSize(lease.length)) +
    flagBytes * (Number(prevKv) + Number(ignoreValue) + Number(ignoreLease))
  );
}

export function writePut(
  writer: WireWriter,
  { key, value, lease, prevKv, ignoreValue, ignoreLease }: PutCommand,
): void {
  writer.section(field.key, key.length);
  writer.latin1(key);
  writer.section(field.value, value.length);
  writer.bytes(value);
  writer.latin1Field(field.lease, lease);
  writer.flagField(field.prevKv, prevKv);
  writer.flagField(field.ignoreValue, ignoreValue);
  writer.flagField(field.ignoreLease, ignoreLease);
}

/** Reads a Put; the reader must be at its length prefix. @throws DecodeError or RangeError if it is malformed */
export function readPut(reader: Reader): PutCommand {
  let key = '';
  let value: Uint8Array = nothing;
  let lease = '';
  let prevKv = false;
  let ignoreValue = false;
  let ignoreLease = false;
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    switch (tag) {
      case keyTag:
        key = readKey(reader);
        break;
      case valueTag:
        value = reader.bytes();
        break;
      case leaseTag:
        lease = reader.string();
        break;
      case prevKvTag:
        prevKv = reader.bool();
        break;
      case ignoreValueTag:
        ignoreValue = reader.bool();
        break;
      case ignoreLeaseTag:
        ignoreLease = reader.bool();
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return {
    kind: 'put',
    key: key as PutCommand['key'],
    value,
    lease: lease as LeaseId,
    prevKv,
    ignoreValue,
    ignoreLease,
  };
}

const nothing = new Uint8Array(0);
let lastKey = '' as Key;

/** A txn often names one key several times. Reusing the string means that it is allocated and hashed once. */
export function readKey(reader: Reader): Key {
  const end = reader.enter();
  const { buf, pos } = reader;
  if (!isLastKey(buf, pos, end)) lastKey = asBuffer(buf).toString('latin1', pos, end) as Key;
  reader.pos = end;
  return lastKey;
}

function isLastKey(bytes: Uint8Array, start: number, end: number): boolean {
  if (lastKey.length !== end - start) return false;
  for (let i = lastKey.length - 1; i >= 0; i--) if (bytes[start + i] !== lastKey.charCodeAt(i)) return false;
  return true;
}
