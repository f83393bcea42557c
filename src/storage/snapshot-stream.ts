/** Streams a Raft snapshot: the state machine's records in key order, without anything that differs between members. */
import { createHash, type Hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { assert } from '../base/assert.js';
import { limits } from '../base/limits.js';
import { SIGNING_KEY_RECORD } from '../core/machine/auth/table.js';
import type { SnapshotMeta } from '../core/raft/types.js';
import { CHECKSUM_BYTES } from './checksum.js';
import type { DiskRecord, DiskSnapshot } from './disk.js';
import { isSameKey } from './leveldb-files/sorted-run.js';
import { GENERATION_BYTES, generationKey, Prefix, RecordKind } from './schema.js';
import type { Snapshot } from './store.js';

/** The size of a record's header in the stream: the key length and the value length, four bytes each. */
export const FRAME_BYTES = 8;

/**
 * The stream is a sequence of records, each with a key length, a value length, the key without its generation, and the
 * value without its checksum. It is split into fixed-size chunks regardless of record boundaries.
 */
export class SnapshotStream implements Snapshot {
  /** The hash of the whole stream. Set once all chunks have been read. */
  private sha256: Hash | undefined;
  private isStarted = false;
  private canceled: Error | undefined;

  /**
   * @param scan the state machine's records in `generation`
   * @param check verifies a record and returns its value. Throws a FatalError if the record is corrupt.
   * @param onClose called when the snapshot stops using the disk
   */
  constructor(
    readonly start: SnapshotMeta,
    private readonly generation: number,
    private readonly scan: DiskSnapshot,
    private readonly check: (record: DiskRecord) => Buffer,
    private readonly onClose: () => void,
  ) {}

  async *chunks(use: 'member' | 'file' = 'member'): AsyncGenerator<Uint8Array> {
    assert(!this.isStarted, 'a snapshot can be read only once');
    this.isStarted = true;
    const hash = createHash('sha256');
    const chunker = new Chunker(this.check);
    const from = generationKey(Prefix.machine, this.generation);
    const secret = Buffer.concat([from, Buffer.of(RecordKind.named), Buffer.from(SIGNING_KEY_RECORD)]);
    try {
      for (;;) {
        if (this.canceled) throw this.canceled;
        const page = await this.scan.next();
        for (const record of page) if (use === 'member' || !isSameKey(secret, record[0])) chunker.add(record);
        for (const chunk of page.length === 0 ? chunker.rest() : chunker.cut()) {
          hash.update(chunk);
          yield chunk;
        }
        if (page.length === 0) break;
      }
    } finally {
      await this.close();
    }
    this.sha256 = hash;
  }

  async hash(following: Uint8Array = new Uint8Array(0)): Promise<string> {
    if (this.sha256 === undefined) for await (const _ of this.chunks());
    assert(this.sha256 !== undefined, 'a fully read snapshot must have a hash');
    return this.sha256.copy().update(following).digest('hex');
  }

  pinnedBytes(): number {
    return this.scan.pinnedBytes();
  }

  /** Releases the disk without waiting for the reader, which gets `error` when it continues. */
  cancel(error: Error): Promise<void> {
    this.canceled = error;
    return this.close();
  }

  close(): Promise<void> {
    this.onClose();
    return this.scan.close();
  }
}

/** Packs framed records into fixed-size chunks. */
class Chunker {
  private chunk = Buffer.allocUnsafe(limits.snapshotChunkBytes);
  private filled = 0;
  private full: Buffer[] = [];
  private readonly frame = Buffer.allocUnsafe(FRAME_BYTES);

  constructor(private readonly check: (record: DiskRecord) => Buffer) {}

  add(record: DiskRecord): void {
    if (!this.addIntact(record[0], record[1])) this.addAcross(record[0], this.check(record));
  }

  /**
   * Fast path. Returns false if the record does not fit in the chunk or fails its checksum. The key and value are
   * adjacent in the chunk, so a single CRC call verifies them.
   */
  private addIntact(key: Buffer, stored: Buffer): boolean {
    const { chunk, filled } = this;
    const keyBytes = key.length - GENERATION_BYTES;
    const valueBytes = stored.length - CHECKSUM_BYTES;
    const keyAt = filled + FRAME_BYTES;
    const end = keyAt + keyBytes + valueBytes;
    if (valueBytes < 0 || end + CHECKSUM_BYTES > limits.snapshotChunkBytes) return false;
    // To avoid extra copies, the record's header overwrites the key's generation prefix, and the next record's header
    // overwrites the checksum.
    chunk.set(key, keyAt - GENERATION_BYTES);
    chunk.writeUInt32BE(keyBytes, filled);
    chunk.writeUInt32BE(valueBytes, filled + 4);
    chunk.set(stored, keyAt + keyBytes);
    if (crc32(chunk.subarray(keyAt, end)) !== chunk.readUInt32BE(end)) return false;
    this.filled = end;
    return true;
  }

  private addAcross(key: Buffer, value: Buffer): void {
    this.frame.writeUInt32BE(key.length - GENERATION_BYTES, 0);
    this.frame.writeUInt32BE(value.length, 4);
    this.append(this.frame, 0);
    this.append(key, GENERATION_BYTES);
    this.append(value, 0);
  }

  cut(): Buffer[] {
    const full = this.full;
    this.full = [];
    return full;
  }

  rest(): Buffer[] {
    const all = this.cut();
    if (this.filled > 0) all.push(this.chunk.subarray(0, this.filled));
    return all;
  }

  private append(bytes: Buffer, from: number): void {
    let at = from;
    while (at < bytes.length) {
      const copied = bytes.copy(this.chunk, this.filled, at);
      at += copied;
      this.filled += copied;
      if (this.filled < this.chunk.length) continue;
      this.full.push(this.chunk);
      this.chunk = Buffer.allocUnsafe(limits.snapshotChunkBytes);
      this.filled = 0;
    }
  }
}
