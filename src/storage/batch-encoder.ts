/** Encodes the disk writes of one event loop turn into a batch. This is on the hot path of every command. */
import { assert, unreachable } from '../base/assert.js';
import { type Index, index } from '../base/ids.js';
import { FIRST_LEVEL } from '../base/levels.js';
import type { Write } from '../core/machine/types.js';
import type { Entry, HardState } from '../core/raft/types.js';
import { Level } from '../wire/proto/gen/internal.js';
import { ChainHash } from './chain.js';
import { ChainRing } from './chain-ring.js';
import type { DiskBatch } from './disk.js';
import { RecordBuffer } from './record-buffer.js';
import {
  encodeBulk,
  encodeHardState,
  encodeRequest,
  encodeStoredMeta,
  type StoredMeta,
  writeEntry,
  writeLease,
  writeOrigin,
} from './records.js';
import { beginRecord, keys, logKey } from './schema.js';
import type { AppliedWrites } from './store.js';
import { writeVersion } from './version-record.js';
import { encodeZnode } from './znode-record.js';

export class BatchEncoder {
  private readonly out = new RecordBuffer();
  private readonly chain = new ChainHash();
  /** The chain hash after each recently applied entry. */
  readonly chains = new ChainRing();
  private versions = 0;
  private generation = 0;

  /** Resumes from the state on disk. */
  reset(generation: number, machine: StoredMeta | undefined): void {
    this.generation = generation;
    this.versions = machine?.versions ?? 0;
    this.chain.set(machine?.chainHash);
    this.chains.reset(machine?.appliedIndex ?? index(0), this.chain);
  }

  /**
   * Appends log entries, replacing any existing ones from the first entry's index up to `lastIndex` (Raft §5.3).
   * @returns the highest feature level that any of the entries sets
   */
  entries(batch: DiskBatch, entries: readonly Entry[], lastIndex: Index): number {
    const { out } = this;
    let level: number = FIRST_LEVEL;
    let expected = entries[0]?.index;
    for (const entry of entries) {
      assert(entry.index === expected, 'the entries of a batch must be contiguous');
      beginRecord.entry(out, this.generation, entry.index);
      writeEntry(out, entry);
      out.finish();
      batch.put(out.key, out.value);
      if (entry.kind === 'level') level = Math.max(level, Level.decode(entry.data).level);
      expected = (entry.index + 1) as Index;
    }
    for (let at: number = expected ?? lastIndex + 1; at <= lastIndex; at++) batch.del(logKey(this.generation, at));
    return level;
  }

  hardState(batch: DiskBatch, state: HardState): void {
    beginRecord.single(this.out, keys.hardState);
    this.out.bytes(encodeHardState(state));
    this.out.finish();
    batch.put(this.out.key, this.out.value);
  }

  /** Adds the state machine's writes and the resulting state record to the batch. Returns that state. */
  applied(batch: DiskBatch, applied: readonly AppliedWrites[]): StoredMeta | undefined {
    let last: AppliedWrites | undefined;
    for (const step of applied) {
      for (const write of step.writes) this.write(batch, write);
      this.chain.batchEnds(step);
      this.chains.add(step.meta.appliedIndex, this.chain);
      last = step;
    }
    if (!last) return undefined;
    assert(this.versions >= 0, 'more versions were dropped than written');
    const state: StoredMeta = {
      membership: last.membership,
      chainHash: this.chain.toString(),
      versions: this.versions,
      ...last.meta,
    };
    beginRecord.state(this.out, this.generation);
    this.out.bytes(encodeStoredMeta(state));
    this.out.finish();
    batch.put(this.out.key, this.out.value);
    return state;
  }

  private write(batch: DiskBatch, write: Write): void {
    const { out, generation } = this;
    switch (write.kind) {
      case 'version':
        beginRecord.version(out, generation, write.version.modRevision, write.version.sub);
        writeVersion(out, write.version);
        this.versions++;
        this.put(batch);
        return;
      case 'dropVersion':
        beginRecord.version(out, generation, write.ref.revision, write.ref.sub);
        this.versions--;
        this.del(batch);
        return;
      case 'lease':
        beginRecord.lease(out, generation, write.id);
        if (!write.lease) {
          this.del(batch);
          return;
        }
        writeLease(out, write.lease);
        this.put(batch);
        return;
      case 'znode':
        beginRecord.znode(out, generation, write.path);
        if (!write.record) {
          this.del(batch);
          return;
        }
        out.bytes(encodeZnode(write.record));
        this.put(batch);
        return;
      case 'request':
        beginRecord.request(out, generation, write.id);
        if (!write.record) {
          this.del(batch);
          return;
        }
        out.bytes(encodeRequest(write.record));
        this.put(batch);
        return;
      case 'origin':
        beginRecord.origin(out, generation, write.member);
        writeOrigin(out, write.state);
        this.put(batch);
        return;
      case 'named':
        beginRecord.named(out, generation, write.name);
        if (write.json === undefined) {
          this.del(batch);
          return;
        }
        out.utf8(write.json);
        this.put(batch);
        return;
      case 'bulk':
        beginRecord.bulk(out, generation, write.stream);
        if (!write.state) {
          this.del(batch);
          return;
        }
        out.bytes(encodeBulk(write.state));
        this.put(batch);
        return;
      default:
        unreachable(write);
    }
  }

  private put(batch: DiskBatch): void {
    this.chain.written(this.out.finish());
    batch.put(this.out.key, this.out.value);
  }

  private del(batch: DiskBatch): void {
    this.chain.deleted(this.out.finishKey());
    batch.del(this.out.key);
  }
}
