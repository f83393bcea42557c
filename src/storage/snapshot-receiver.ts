/**
 * Receives a Raft snapshot. Its records are verified and staged under a new generation that is invisible until commit.
 */
import { createHash } from 'node:crypto';
import { assert } from '../base/assert.js';
import { limits } from '../base/limits.js';
import { noEra } from '../core/model/era.js';
import type { HardState, SnapshotMeta } from '../core/raft/types.js';
import { DecodeError } from '../wire/proto/decode-error.js';
import type { Disk, DiskBatch } from './disk.js';
import { RecordBuffer } from './record-buffer.js';
import { decodeSnapshotRecord, decodeStoredMeta, eraIn, type StoredMeta } from './records.js';
import { beginRecord, GENERATION_BYTES, RecordKind } from './schema.js';
import { FRAME_BYTES } from './snapshot-stream.js';
import { SnapshotError, type StagedSnapshot, type StoredState } from './store.js';
import type { Writer } from './writer.js';

/** The maximum size of a record. A larger length is corrupt and must not cause an allocation. */
const MAX_RECORD_BYTES = limits.peerMessageBytes;

/** The store operations that install or discard a staged snapshot. */
export interface InstallTarget {
  readonly knownLevel: number;
  install(generation: number, state: StoredMeta, start: SnapshotMeta, hardState: HardState): Promise<StoredState>;
  /** Deletes the staged records of an abandoned snapshot. */
  discard(generation: number): Promise<void>;
}

export class SnapshotReceiver implements StagedSnapshot {
  era = noEra;
  private readonly hash = createHash('sha256');
  private readonly out = new RecordBuffer();
  private rest: Buffer = Buffer.alloc(0);
  private state: StoredMeta | undefined;
  private versions = 0;
  private previous: Buffer | undefined;
  private closed = false;
  private pending: Promise<void> = Promise.resolve();

  constructor(
    private readonly generation: number,
    private readonly disk: Disk,
    private readonly writer: Writer,
    private readonly installer: InstallTarget,
  ) {}

  write(chunk: Uint8Array): Promise<void> {
    this.pending = this.stage(chunk);
    return this.pending;
  }

  private async stage(chunk: Uint8Array): Promise<void> {
    this.assertOpen();
    this.hash.update(chunk);
    const bytes = this.rest.length === 0 ? Buffer.from(chunk) : Buffer.concat([this.rest, chunk]);
    let batch: DiskBatch | undefined;
    let at = 0;
    while (bytes.length - at >= FRAME_BYTES) {
      const keyLength = bytes.readUInt32BE(at);
      const valueLength = bytes.readUInt32BE(at + 4);
      if (keyLength + valueLength > MAX_RECORD_BYTES)
        throw new SnapshotError('invalid snapshot: a record has an impossible length');
      const end = at + FRAME_BYTES + keyLength + valueLength;
      if (end > bytes.length) break;
      const valueStart = at + FRAME_BYTES + keyLength;
      this.encodeRecord(bytes.subarray(at + FRAME_BYTES, valueStart), bytes.subarray(valueStart, end));
      // Create the batch lazily: a chunk may complete no record, and an unwritten batch would leak memory.
      batch ??= this.disk.batch();
      batch.put(this.out.key, this.out.value);
      at = end;
    }
    this.rest = bytes.subarray(at);
    if (batch) await this.writer.write(batch, false);
  }

  async commit(start: SnapshotMeta, sha256: string, hardState: HardState): Promise<StoredState> {
    this.assertOpen();
    this.closed = true;
    await this.settled();
    const problem = this.problem(start, sha256);
    if (problem !== undefined || this.state === undefined) {
      await this.installer.discard(this.generation);
      throw new SnapshotError(`invalid snapshot: ${problem ?? 'it is empty'}`);
    }
    return this.installer.install(this.generation, this.state, start, hardState);
  }

  async abort(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    await this.settled();
    await this.installer.discard(this.generation);
  }

  /**
   * Waits for the in-flight write, which could otherwise land after the records are cleared. Its caller handles errors.
   */
  private async settled(): Promise<void> {
    await this.pending.catch(() => undefined);
  }

  private problem(start: SnapshotMeta, sha256: string): string | undefined {
    const found = this.hash.digest('hex');
    if (found !== sha256) return `its SHA-256 is ${found}, not ${sha256}`;
    if (this.rest.length > 0) return 'it ends in the middle of a record';
    if (!this.state) return 'it has no state machine metadata';
    if (this.state.appliedIndex !== start.index || this.state.appliedTerm !== start.term)
      return `its applied index is ${this.state.appliedIndex}, not ${start.index}`;
    if (this.state.versions !== this.versions) return `it has ${this.versions} versions, not ${this.state.versions}`;
    return undefined;
  }

  /** Validates one record and encodes it with its checksum. */
  private encodeRecord(suffix: Buffer, value: Buffer): void {
    if (this.previous && Buffer.compare(this.previous, suffix) >= 0)
      throw new SnapshotError('invalid snapshot: its records are out of order');
    this.previous = suffix;
    beginRecord.machine(this.out, this.generation, suffix);
    this.out.bytes(value);
    this.out.finish();
    try {
      if (suffix.length === 1 && suffix[0] === RecordKind.state) this.state = this.checkLevel(decodeStoredMeta(value));
      else this.era = eraIn(decodeSnapshotRecord(Buffer.concat([ZEROS, suffix]), value)) ?? this.era;
    } catch (error) {
      if (error instanceof DecodeError) throw new SnapshotError(`invalid snapshot: ${error.message}`);
      throw error;
    }
    if (suffix[0] === RecordKind.version) this.versions++;
  }

  private checkLevel(state: StoredMeta): StoredMeta {
    const { knownLevel } = this.installer;
    if (state.level <= knownLevel) return state;
    throw new SnapshotError(
      `the cluster is at feature level ${state.level}, but this version of Quorate supports only up to ${knownLevel}: upgrade this member`,
    );
  }

  private assertOpen(): void {
    if (this.closed) throw new SnapshotError('the snapshot was superseded by another one');
    assert(this.generation > 0, 'a staged snapshot must have a generation');
  }
}

const ZEROS = Buffer.alloc(GENERATION_BYTES);
