/** Reads snapshot files. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import {
  HASH_BYTES,
  MAGIC,
  MAX_METADATA_BYTES,
  parseMetadata,
  type SnapshotFileMetadata,
  TAIL_BYTES,
} from '../../storage/snapshot-file-layout.js';
import { fileFailure, invalidSnapshot } from './snapshot-error.js';

const CHUNK_BYTES = 256 * 1024;
/** The magic number of an etcd (bbolt) database, at offset 16 of the file. */
const ETCD_MAGIC = Buffer.of(0xed, 0xda, 0x0c, 0xed);
const ETCD_MAGIC_AT = 16;

export class SnapshotFile {
  private constructor(
    readonly path: string,
    /** File size. */
    readonly bytes: number,
    readonly dataBytes: number,
    /** The snapshot file's metadata. Undefined if etcdctl saved the file. */
    readonly metadata: SnapshotFileMetadata | undefined,
    /** SHA-256 of everything before the trailing hash, in lowercase hex. */
    readonly sha256: string,
  ) {}

  /**
   * Opens a snapshot file and verifies its hash, which reads the whole file.
   * @throws FatalError if the file is unreadable, corrupt, truncated or not a Quorate snapshot
   */
  static async verified(path: string, signal?: AbortSignal): Promise<SnapshotFile> {
    const file = await SnapshotFile.open(path);
    const hash = createHash('sha256');
    for await (const chunk of file.read(file.bytes - HASH_BYTES)) {
      signal?.throwIfAborted();
      hash.update(chunk);
    }
    const found = hash.digest('hex');
    if (found === file.sha256) return file;
    throw invalidSnapshot(path, `is corrupt: its SHA-256 is ${found}, but its footer says ${file.sha256}`);
  }

  /** Streams the Raft snapshot inside the file. @throws FatalError if the file cannot be read */
  chunks(): AsyncIterable<Buffer> {
    return this.read(this.dataBytes);
  }

  private static async open(path: string): Promise<SnapshotFile> {
    try {
      const handle = await open(path);
      try {
        const stats = await handle.stat();
        if (!stats.isFile()) throw invalidSnapshot(path, 'is not a file');
        return await SnapshotFile.readFooter(path, stats.size, handle);
      } finally {
        await handle.close();
      }
    } catch (error) {
      throw fileFailure(path, 'read', error);
    }
  }

  private static async readFooter(path: string, bytes: number, handle: FileHandle): Promise<SnapshotFile> {
    const tail = await readRange(handle, bytes - TAIL_BYTES, TAIL_BYTES);
    if (!tail?.subarray(0, MAGIC.length).equals(MAGIC)) {
      const head = await readRange(handle, ETCD_MAGIC_AT, ETCD_MAGIC.length);
      if (head?.equals(ETCD_MAGIC))
        throw invalidSnapshot(
          path,
          'is an etcd snapshot: restore it into etcd, then copy the data with "quorate import --from-etcd"',
        );
      throw invalidSnapshot(path, 'is truncated or is not a snapshot: the footer is missing');
    }
    const dataBytes = Number(tail.readBigUInt64BE(MAGIC.length));
    const gap = bytes - TAIL_BYTES - dataBytes;
    const between = gap > MAX_METADATA_BYTES ? undefined : await readRange(handle, dataBytes, gap);
    if (!between)
      throw invalidSnapshot(path, `is corrupt: its footer gives an invalid data size of ${dataBytes} bytes`);
    return new SnapshotFile(path, bytes, dataBytes, metadataOf(path, between), tail.toString('hex', MAGIC.length + 8));
  }

  private async *read(bytes: number): AsyncGenerator<Buffer> {
    if (bytes === 0) return;
    try {
      for await (const chunk of createReadStream(this.path, { end: bytes - 1, highWaterMark: CHUNK_BYTES }))
        yield chunk;
    } catch (error) {
      throw fileFailure(this.path, 'read', error);
    }
  }
}

/** Returns undefined if the range is outside the file. */
async function readRange(handle: FileHandle, from: number, length: number): Promise<Buffer | undefined> {
  if (!(from >= 0 && length >= 0)) return undefined;
  const bytes = Buffer.alloc(length);
  const { bytesRead } = await handle.read(bytes, 0, length, from);
  return bytesRead === length ? bytes : undefined;
}

function metadataOf(path: string, bytes: Buffer): SnapshotFileMetadata | undefined {
  try {
    return parseMetadata(bytes);
  } catch (error) {
    throw invalidSnapshot(path, 'is corrupt: its metadata cannot be parsed', error);
  }
}
