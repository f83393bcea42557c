/**
 * Reads a write-ahead log, skipping corrupt parts. A running member must never do this, because records after a gap may
 * depend on the lost ones.
 */
import { readFile } from 'node:fs/promises';
import { crc32c, unmask } from '../../storage/leveldb-files/crc32c.js';
import { BLOCK_BYTES, FIRST, FULL, HEADER_BYTES, LAST } from '../../storage/leveldb-files/log-file.js';
import { type LogRecord, recordsOf } from '../../storage/leveldb-files/log-run.js';
import { UnreadableFile } from '../../storage/leveldb-files/unreadable.js';

export interface SalvagedLog {
  readonly records: readonly LogRecord[];
  /** The sequence numbers of the readable records span [from, to). */
  readonly from: number;
  readonly to: number;
  /** Number of records missing between `from` and `to`. */
  readonly lost: number;
  /** The log has an unreadable tail: an interrupted write, or corruption. */
  readonly torn: boolean;
}

export async function salvageLog(file: string): Promise<SalvagedLog> {
  const records: LogRecord[] = [];
  let from: number | undefined;
  let to = 0;
  let lost = 0;
  const { torn } = readFragments(await readFile(file), (batch) => {
    const found = tryDecodeBatch(batch);
    const first = found?.[0];
    if (!found || !first || first.sequence < to) return;
    from ??= first.sequence;
    if (to > 0) lost += first.sequence - to;
    to = first.sequence + found.length;
    for (const record of found) records.push(record);
  });
  return { records, from: from ?? 0, to, lost, torn };
}

/** Returns undefined if the data passed its checksum but is not a valid write batch. */
function tryDecodeBatch(batch: Buffer): LogRecord[] | undefined {
  try {
    return [...recordsOf(batch)];
  } catch (error) {
    if (error instanceof UnreadableFile) return undefined;
    throw error;
  }
}

function readFragments(bytes: Buffer, visit: (batch: Buffer) => void): { readonly torn: boolean } {
  let parts: Buffer[] | undefined;
  let torn = false;
  for (let position = 0; position < bytes.length; position += BLOCK_BYTES) {
    const block = bytes.subarray(position, position + BLOCK_BYTES);
    let at = 0;
    while (block.length - at >= HEADER_BYTES) {
      const end = endOf(block, at);
      if (!isIntact(block, at)) {
        parts = undefined;
        torn = true;
        // If only the payload is corrupt, the length field still locates the next fragment.
        if (!isIntact(block, end)) break;
        at = end;
        continue;
      }
      const type = block.readUInt8(at + 6);
      const data = block.subarray(at + HEADER_BYTES, end);
      at = end;
      if (type === FULL || type === FIRST) parts = [];
      parts?.push(data);
      if (type !== FULL && type !== LAST) continue;
      if (parts) {
        torn = false;
        visit(Buffer.concat(parts));
      }
      parts = undefined;
    }
  }
  return { torn: torn || parts !== undefined };
}

function endOf(block: Buffer, at: number): number {
  return at + HEADER_BYTES + block.readUInt16LE(at + 4);
}

function isIntact(block: Buffer, at: number): boolean {
  if (block.length - at < HEADER_BYTES) return false;
  const end = endOf(block, at);
  return end <= block.length && crc32c(block, at + 6, end) === unmask(block.readUInt32LE(at));
}
