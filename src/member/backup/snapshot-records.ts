/** Splits a Raft snapshot into records. The framing is defined by the snapshot writer in src/storage. */
import { limits } from '../../base/limits.js';
import { FRAME_BYTES } from '../../storage/snapshot-stream.js';
import { DecodeError } from '../../wire/proto/decode-error.js';

export interface RawRecord {
  /** The key without its generation prefix. The first byte is the record kind (src/storage/schema.ts). */
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Yields the records of each chunk, in order. @throws DecodeError */
export async function* snapshotRecords(chunks: AsyncIterable<Buffer>): AsyncGenerator<RawRecord[]> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    const records: RawRecord[] = [];
    let at = 0;
    while (bytes.length - at >= FRAME_BYTES) {
      const keyLength = bytes.readUInt32BE(at);
      const valueLength = bytes.readUInt32BE(at + 4);
      if (keyLength + valueLength > limits.peerMessageBytes) throw new DecodeError('a record has an invalid length');
      const valueStart = at + FRAME_BYTES + keyLength;
      const end = valueStart + valueLength;
      if (end > bytes.length) break;
      records.push({ key: bytes.subarray(at + FRAME_BYTES, valueStart), value: bytes.subarray(valueStart, end) });
      at = end;
    }
    rest = bytes.subarray(at);
    yield records;
  }
  if (rest.length > 0) throw new DecodeError('the last record is truncated');
}

/** Encodes a record with the framing of a Raft snapshot. */
export function frameRecord({ key, value }: RawRecord): Buffer {
  const frame = Buffer.allocUnsafe(FRAME_BYTES);
  frame.writeUInt32BE(key.length, 0);
  frame.writeUInt32BE(value.length, 4);
  return Buffer.concat([frame, key, value]);
}

/** Inserts records, which must be in key order, in place of any with the same keys. */
export async function* withRecords(
  batches: AsyncIterable<readonly RawRecord[]>,
  added: readonly RawRecord[],
): AsyncGenerator<readonly RawRecord[]> {
  let next = 0;
  for await (const records of batches) {
    if (next === added.length) {
      yield records;
      continue;
    }
    const merged: RawRecord[] = [];
    for (const record of records) {
      for (let due = added[next]; due && due.key.compare(record.key) <= 0; due = added[++next]) merged.push(due);
      if (!merged.at(-1)?.key.equals(record.key)) merged.push(record);
    }
    yield merged;
  }
  yield added.slice(next);
}
