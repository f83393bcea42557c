/** Iterates over the records of an uncompressed table. It does not verify block checksums. */
import { KEY_TRAILER_BYTES } from './manifest.js';
import type { SortedRun } from './sorted-run.js';
import { type BlockHandle, recordBlocks, recordsEnd, UNCOMPRESSED } from './table.js';
import { UnreadableFile } from './unreadable.js';

const DELETED = 0;

export class TableRun implements SortedRun {
  key: Buffer = Buffer.alloc(0);
  deleted = false;
  private nextBlock = 0;
  private at = 0;
  private end = 0;
  private valueAt = 0;
  private valueEnd = 0;
  /** The current internal key. Keys are prefix-compressed, so the next key is decoded from this one. */
  private internalKey: Buffer = Buffer.alloc(64);

  /**
   * @param table the whole file. Keys are copied, and values are views of it.
   * @param blocks the data blocks to read. Defaults to all of them; pass a subset to skip corrupt blocks.
   */
  constructor(
    private readonly table: Buffer,
    private readonly blocks: readonly BlockHandle[] = recordBlocks(table),
  ) {}

  /** Decoded on demand, like `sequence`, because a merge skips most records of a busy database. */
  get value(): Buffer {
    return this.table.subarray(this.valueAt, this.valueEnd);
  }

  get sequence(): number {
    const { internalKey, key } = this;
    return internalKey.readUInt32LE(key.length + 4) * 2 ** 24 + internalKey.readUIntLE(key.length + 1, 3);
  }

  next(): boolean {
    while (this.at >= this.end) {
      const block = this.blocks[this.nextBlock++];
      if (block === undefined) return false;
      if (this.table[block.offset + block.size] !== UNCOMPRESSED) throw new UnreadableFile('a block is compressed');
      this.at = block.offset;
      this.end = recordsEnd(this.table, block);
    }
    const shared = this.varint();
    const unshared = this.varint();
    const valueBytes = this.varint();
    const valueAt = this.at + unshared;
    const keyBytes = shared + unshared - KEY_TRAILER_BYTES;
    if (keyBytes < 0 || valueAt + valueBytes > this.end) throw new UnreadableFile('a table has a truncated record');
    this.readKey(shared, unshared, keyBytes);
    this.valueAt = valueAt;
    this.at = this.valueEnd = valueAt + valueBytes;
    return true;
  }

  private readKey(shared: number, unshared: number, keyBytes: number): void {
    const { table, at } = this;
    if (shared + unshared > this.internalKey.length)
      this.internalKey = Buffer.concat([this.internalKey], 2 * (shared + unshared));
    const { internalKey } = this;
    for (let i = 0; i < unshared; i++) internalKey[shared + i] = table[at + i] as number;
    const key = Buffer.allocUnsafe(keyBytes);
    for (let i = 0; i < keyBytes; i++) key[i] = internalKey[i] as number;
    this.key = key;
    this.deleted = internalKey[keyBytes] === DELETED;
  }

  private varint(): number {
    let byte = this.table[this.at++] as number;
    let result = byte & 0x7f;
    for (let scale = 128; byte >= 0x80; scale *= 128) {
      byte = this.table[this.at++] as number;
      result += (byte & 0x7f) * scale;
    }
    return result;
  }
}
