/**
 * LevelDB's log files: the write-ahead logs and the manifest. 32 KiB blocks hold fragments: masked CRC-32C, length, type, data; a record is one
 * fragment or several.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { crc32c, unmask } from './crc32c.js';

export const BLOCK_BYTES = 32_768;
/** Before the data of a fragment. */
export const HEADER_BYTES = 7;
/** Types of fragments; one in the middle of a record has another. */
export const FULL = 1;
export const FIRST = 2;
export const LAST = 4;
/** What a file system leaves zero of what was not written before a power loss comes in these. */
const SECTOR_BYTES = 512;
/** Blocks read at once; the event loop turns in between. */
const READ_BLOCKS = 16;

/** How a log file was found: whole records up to `end`, and after that nothing that can be used. */
export interface LogExtent {
  readonly end: number;
  /** Where the last whole record begins. */
  readonly last: number;
  readonly size: number;
  /** Undefined: the file ends there, or with the begin of a record. */
  readonly fault: LogFault | undefined;
}

/** Something that is not what was written. */
export interface LogFault {
  readonly at: number;
  /** It looks like what a loss of power leaves: it ends with the file, or a sector of it was never written. */
  readonly torn: boolean;
  /** More was written after it. */
  readonly followed: boolean;
}

/** Called with the first bytes of every record. False: it is not the one that belongs there, and ends the reading. */
export type RecordVisitor = (record: Buffer) => boolean;

export interface ReadOptions {
  /** How many bytes of each record are wanted. */
  readonly keep: number;
  /** Where a record begins, or the last one ended, when the file was read before. */
  readonly from?: number;
  /** Trusts a fragment whose last byte is not zero: what was cut from a file to which somebody still writes is zero up to where that one went on. */
  readonly cutsOnly?: boolean;
}

/** Reads up to the first fault. */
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
  // One more than there are, so that the end is seen.
  const blocks = 1 + Math.ceil(((await handle.stat()).size - position) / BLOCK_BYTES);
  const buffer = Buffer.allocUnsafe(BLOCK_BYTES * Math.max(1, Math.min(READ_BLOCKS, blocks)));
  for (; ; position += buffer.length) {
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position);
    for (let at = 0; at < bytesRead; at += BLOCK_BYTES)
      reader.block(buffer.subarray(at, Math.min(at + BLOCK_BYTES, bytesRead)), position + at);
    // One that was read before may have become shorter.
    if (bytesRead < buffer.length)
      return reader.extent(bytesRead > 0 ? position + bytesRead : (await handle.stat()).size);
  }
}

class BlockReader {
  end: number;
  private last: number;
  private fault: LogFault | undefined;
  private readonly keep: number;
  private readonly cutsOnly: boolean;
  /** Fragments of the record that has begun; put together once, for a batch may have hundreds. */
  private parts: Buffer[] | undefined;
  private bytes = 0;

  constructor(
    { keep, from = 0, cutsOnly = false }: ReadOptions,
    private readonly visit: RecordVisitor,
  ) {
    this.end = this.last = from;
    this.keep = keep;
    this.cutsOnly = cutsOnly;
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
      const trusted = this.cutsOnly && block[end - 1] !== 0;
      if (end > block.length || (!trusted && crc32c(block, at + 6, end) !== checksum)) {
        this.fault = { at: position + at, ...tear(block, at, end, checksum) };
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

  /** False: it does not follow what came before. */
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
 * What a crash tore ends with the file, or has a sector, or the rest of one, that is still zero. Anything else that does not fit its checksum was changed
 * after it was written; so was the length of what ends with the file but would fit if it were shorter.
 */
function tear(block: Buffer, at: number, end: number, checksum: number): Omit<LogFault, 'at'> {
  if (block.length < BLOCK_BYTES && end > block.length && !fitsShorter(block, at + 6, checksum))
    return { torn: true, followed: false };
  // Blocks begin with a sector.
  for (let from = at; from < block.length; ) {
    const to = Math.min(block.length, from - (from % SECTOR_BYTES) + SECTOR_BYTES);
    if (isZero(block, from, to)) return { torn: true, followed: !isZero(block, to, block.length) };
    from = to;
  }
  return { torn: false, followed: true };
}

/** Whether a fragment that begins at `from` and ends anywhere in the block has the checksum. */
function fitsShorter(block: Buffer, from: number, checksum: number): boolean {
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
