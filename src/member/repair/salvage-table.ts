/** Finds the readable blocks of a LevelDB table, even if its index is corrupt. */
import { readFile } from 'node:fs/promises';
import { intactValue } from '../../storage/checksum.js';
import { ByteReader } from '../../storage/leveldb-files/bytes.js';
import { crc32c, unmask } from '../../storage/leveldb-files/crc32c.js';
import { KEY_TRAILER_BYTES } from '../../storage/leveldb-files/manifest.js';
import {
  BLOCK_TRAILER_BYTES,
  type BlockHandle,
  recordBlocks,
  UNCOMPRESSED,
} from '../../storage/leveldb-files/table.js';
import { TableRun } from '../../storage/leveldb-files/table-run.js';
import { UnreadableFile } from '../../storage/leveldb-files/unreadable.js';
import { Prefix } from '../../storage/schema.js';

const RECORDS_PER_RESTART = 16;
const prefixes: ReadonlySet<number> = new Set(Object.values(Prefix));

export interface SalvagedTable {
  readonly blocks: readonly BlockHandle[];
  /** The first and last key of the readable blocks. Undefined if no block is readable. */
  readonly range: { readonly smallest: Buffer; readonly largest: Buffer } | undefined;
  /** Bytes that should hold records and cannot be read. */
  readonly lostBytes: number;
}

export async function salvageTable(file: string): Promise<SalvagedTable> {
  const table = await readFile(file);
  const indexed = indexedBlocks(table);
  const blocks = indexed?.filter((block) => isIntact(table, block)) ?? findBlocks(table);
  const all = indexed ? bytesOf(indexed) : table.length;
  return { blocks, range: rangeOf(table, blocks), lostBytes: indexed ? all - bytesOf(blocks) : lostIn(table, blocks) };
}

function bytesOf(blocks: readonly BlockHandle[]): number {
  return blocks.reduce((sum, { size }) => sum + size, 0);
}

/**
 * Estimates lost bytes without an index. Bytes after the last readable block are not counted, because they may be the
 * index and footer.
 */
function lostIn(table: Buffer, blocks: readonly BlockHandle[]): number {
  const last = blocks.at(-1);
  if (!last) return table.length;
  return last.offset + last.size - bytesOf(blocks) - BLOCK_TRAILER_BYTES * (blocks.length - 1);
}

/** Returns the blocks that the index lists, or undefined if the index is corrupt. Valid blocks are contiguous. */
function indexedBlocks(table: Buffer): readonly BlockHandle[] | undefined {
  try {
    const blocks = recordBlocks(table);
    let at = 0;
    for (const { offset, size } of blocks) {
      if (offset !== at) return undefined;
      at += size + BLOCK_TRAILER_BYTES;
    }
    return blocks.length > 0 && at <= table.length ? blocks : undefined;
  } catch (error) {
    if (error instanceof UnreadableFile || error instanceof RangeError) return undefined;
    throw error;
  }
}

function isIntact(table: Buffer, { offset, size }: BlockHandle): boolean {
  const type = offset + size;
  return table[type] === UNCOMPRESSED && crc32c(table, offset, type + 1) === unmask(table.readUInt32LE(type + 1));
}

/** Scans the file for byte sequences that form valid blocks. */
function findBlocks(table: Buffer): BlockHandle[] {
  const blocks: BlockHandle[] = [];
  for (let at = 0; at < table.length; ) {
    const block = blockAt(table, at);
    if (block && holdsRecords(table, block)) blocks.push(block);
    at += block ? block.size + BLOCK_TRAILER_BYTES : 1;
  }
  return blocks;
}

/** Parses the block at `offset`: records, then one restart point per 16 records, then the restart count. */
function blockAt(table: Buffer, offset: number): BlockHandle | undefined {
  let end = recordEnd(table, offset, true);
  for (let records = 1; end !== undefined; records++) {
    const restarts = Math.ceil(records / RECORDS_PER_RESTART);
    const size = end + 4 * restarts + 4 - offset;
    if (offset + size + BLOCK_TRAILER_BYTES > table.length) return undefined;
    if (table.readUInt32LE(offset + size - 4) === restarts && isIntact(table, { offset, size }))
      return { offset, size };
    end = recordEnd(table, end, false);
  }
  return undefined;
}

/**
 * Returns the end offset of the record at `at`, or undefined if there is no valid record. The first record of a block
 * has no shared key prefix, and its key must start with one of our prefixes.
 */
function recordEnd(table: Buffer, at: number, isFirst: boolean): number | undefined {
  if (isFirst && table[at] !== 0) return undefined;
  try {
    const record = new ByteReader(table.subarray(at));
    record.varint();
    const keyBytes = record.varint();
    const valueBytes = record.varint();
    const key = record.take(keyBytes);
    if (isFirst && (keyBytes <= KEY_TRAILER_BYTES || !prefixes.has(key[0] ?? 0))) return undefined;
    record.skip(valueBytes);
    return at + record.position;
  } catch (error) {
    if (error instanceof UnreadableFile) return undefined;
    throw error;
  }
}

/** Distinguishes data blocks from index blocks: only the values that Quorate writes carry their own checksum. */
function holdsRecords(table: Buffer, block: BlockHandle): boolean {
  const run = new TableRun(table, [block]);
  while (run.next()) if (!run.deleted) return intactValue(run.key, run.value) !== undefined;
  return true;
}

function rangeOf(table: Buffer, blocks: readonly BlockHandle[]): SalvagedTable['range'] {
  const first = blocks[0];
  const last = blocks.at(-1);
  if (!first || !last) return undefined;
  const begin = new TableRun(table, [first]);
  begin.next();
  const end = new TableRun(table, [last]);
  while (end.next());
  return { smallest: begin.key, largest: end.key };
}
