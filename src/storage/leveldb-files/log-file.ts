/**
 * LevelDB's log format, used by the write-ahead logs and the manifest. A file consists of 32 KiB blocks of fragments,
 * each with a masked CRC-32C, a length, a type and data. A record spans one or more fragments.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { crc32c, unmask } from './crc32c.js';

export const BLOCK_BYTES = 32_768;
/** The size of a fragment's header. */
export const HEADER_BYTES = 7;
/** Fragment types. Any other type is treated as MIDDLE. */
export const FULL = 1;
export const FIRST = 2;
export const LAST = 4;
/** After a power loss, unwritten data reads as zeros in sectors of this size. */
const SECTOR_BYTES = 512;
/** The number of blocks per read. The event loop runs between reads. */
const READ_BLOCKS = 16;

/** The result of reading a log file. It has complete records up to `end`, and nothing usable after that. */
export interface LogExtent {
  readonly end: number;
  /** The offset of the last complete record. */
  readonly last: number;
  readonly size: number;
  /** The first corruption, or undefined if the file ends cleanly or with an incomplete record. */
  readonly fault: LogFault | undefined;
}

/** A corrupt region of a log file. */
export interface LogFault {
  readonly at: number;
  /**
   * True if it looks like a torn write from a power loss: it reaches the end of the file or has an unwritten sector.
   */
  readonly torn: boolean;
  /** True if more data follows the corrupt region. */
  readonly followed: boolean;
}

/** Called with the first bytes of each record. Returns false if the record is out of sequence, which stops the read. */
export type RecordVisitor = (record: Buffer) => boolean;

export interface ReadOptions {
  /** How many leading bytes of each record to pass to the visitor. */
  readonly keep: number;
  /** The offset to resume from. It must be a record boundary from an earlier read. */
  readonly from?: number;
  /**
   * Only detect truncation, and skip the checksum of fragments with a nonzero last byte. Truncating a file that is
   * still being written leaves a hole of zeros.
   */
  readonly truncationOnly?: boolean;
}

/** Reads records up to the first corruption. */
export async function readLogFile(file: string, options: ReadOptions, visit: RecordVisitor): Promise<LogExtent> {
  const handle = await open(file);
  try {
    return await readBlocks(handle, new BlockReader(options, visit));
  } finally {
    await handle.close();
  }
}

async function readBlocks(handle: FileHandle, reader: BlockReader): Promise<LogExtent> {
  let position = reader.end - (reader.end % BLOCK_BYTES);
  // Read one extra block, so that the end of the file is detected.
  const blocks = 1 + Math.ceil(((await handle.stat()).size - position) / BLOCK_BYTES);
  const buffer = Buffer.allocUnsafe(BLOCK_BYTES * Math.max(1, Math.min(READ_BLOCKS, blocks)));
  for (; ; position += buffer.length) {
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position);
    for (let at = 0; at < bytesRead; at += BLOCK_BYTES)
      reader.block(buffer.subarray(at, Math.min(at + BLOCK_BYTES, bytesRead)), position + at);
    // The file may have been truncated to before the resume offset, so get its real size.
    if (bytesRead < buffer.length)
      return reader.extent(bytesRead > 0 ? position + bytesRead : (await handle.stat()).size);
  }
}

class BlockReader {
  end: number;
  private last: number;
  private fault: LogFault | undefined;
  private readonly keep: number;
  private readonly truncationOnly: boolean;
  /** The fragments of the current record. They are concatenated only once, because a batch may have hundreds. */
  private parts: Buffer[] | undefined;
  private bytes = 0;

  constructor(
    { keep, from = 0, truncationOnly = false }: ReadOptions,
    private readonly visit: RecordVisitor,
  ) {
    this.end = this.last = from;
    this.keep = keep;
    this.truncationOnly = truncationOnly;
  }

  extent(size: number): LogExtent {
    return { end: this.end, last: this.last, size, fault: this.fault };
  }

  block(block: Buffer, position: number): void {
    if (this.fault) {
      if (!this.fault.followed && !isZero(block, 0, block.length)) this.fault = { ...this.fault, followed: true };
      return;
    }
    let at = Math.max(0, this.end - position);
    while (block.length - at >= HEADER_BYTES) {
      const end = at + HEADER_BYTES + block.readUInt16LE(at + 4);
      const checksum = unmask(block.readUInt32LE(at));
      const trusted = this.truncationOnly && block[end - 1] !== 0;
      if (end > block.length || (!trusted && crc32c(block, at + 6, end) !== checksum)) {
        this.fault = { at: position + at, ...classifyFault(block, at, end, checksum) };
        return;
      }
      if (!this.fragment(block.readUInt8(at + 6), block.subarray(at + HEADER_BYTES, end))) {
        this.fault = { at: this.end, torn: false, followed: true };
        return;
      }
      at = end;
      if (this.parts) continue;
      this.last = this.end;
      this.end = position + at;
    }
  }

  /** Returns false if the fragment or its record is out of sequence. */
  private fragment(type: number, data: Buffer): boolean {
    const begins = type === FULL || type === FIRST;
    if (begins === (this.parts !== undefined)) return false;
    if (begins) {
      this.parts = [];
      this.bytes = 0;
    }
    if (this.parts && this.bytes < this.keep) {
      const part = Buffer.from(data.subarray(0, this.keep - this.bytes));
      this.parts.push(part);
      this.bytes += part.length;
    }
    if (type !== FULL && type !== LAST) return true;
    const parts = this.parts ?? [];
    this.parts = undefined;
    return this.visit(parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts));
  }
}

/**
 * Distinguishes a torn write from corruption. A torn write reaches the end of the file, or contains a sector (or the
 * rest of one) that is still zero. Any other checksum mismatch is corruption. So is a fragment that overruns the file
 * but whose checksum matches at a shorter length, because then its length field is corrupt.
 */
function classifyFault(block: Buffer, at: number, end: number, checksum: number): Omit<LogFault, 'at'> {
  if (block.length < BLOCK_BYTES && end > block.length && !matchesShorter(block, at + 6, checksum))
    return { torn: true, followed: false };
  // Look for an unwritten (all-zero) disk sector. Log blocks are sector-aligned, so offsets within the block suffice.
  for (let from = at; from < block.length; ) {
    const to = Math.min(block.length, from - (from % SECTOR_BYTES) + SECTOR_BYTES);
    if (isZero(block, from, to)) return { torn: true, followed: !isZero(block, to, block.length) };
    from = to;
  }
  return { torn: false, followed: true };
}

/** Returns true if the checksum matches a fragment that starts at `from` and ends anywhere in the block. */
function matchesShorter(block: Buffer, from: number, checksum: number): boolean {
  let found = 0;
  for (let at = from; at < block.length; at++) {
    found = crc32c(block, at, at + 1, found);
    if (found === checksum) return true;
  }
  return false;
}

function isZero(block: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (block[at] !== 0) return false;
  return true;
}
