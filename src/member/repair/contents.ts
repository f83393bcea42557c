/** Summarizes a data directory by visiting each readable record once. */
import { asBuffer } from '../../base/bytes.js';
import type { LeaseId } from '../../base/ids.js';
import type { LeaseState } from '../../core/machine/types.js';
import { SKIPPED_REVISIONS_RECORD } from '../../core/model/skipped-revisions.js';
import type { Entry, HardState, SnapshotMeta } from '../../core/raft/types.js';
import {
  checkedValue,
  decodeEntry,
  decodeHardState,
  decodeIdentity,
  decodeLogStart,
  decodeSnapshotRecord,
  decodeStoredMeta,
  type StoredMeta,
} from '../../storage/records.js';
import {
  describeKey,
  GENERATION_BYTES,
  generationKey,
  indexOf,
  keys,
  Prefix,
  RecordKind,
} from '../../storage/schema.js';
import type { Identity, SnapshotRecord } from '../../storage/store.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { LiveKeys } from '../backup/live-keys.js';
import { InconsistentDocuments } from './documents.js';
import type { ReadableFiles } from './readable-files.js';

const FIRST_REVISION = 1;

/** An inclusive range. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

export interface Contents {
  readonly identity: (Identity & { readonly format: number }) | undefined;
  readonly hardState: HardState | undefined;
  /** The current generation of the Raft log and state machine records. */
  readonly generation: number;
  /** The snapshot metadata at which the Raft log starts. */
  readonly start: SnapshotMeta | undefined;
  readonly log: LogContents;
  readonly machine: MachineContents;
  /** Records that fail their own checksum although the file that contains them is intact. */
  readonly damaged: readonly string[];
}

/** Visits the records in a key range in order. Corrupt records are added to `damaged`. */
export async function forEachRecord(
  files: ReadableFiles,
  from: Buffer,
  to: Buffer,
  damaged: string[],
  visit: (key: Buffer, value: Buffer) => void | Promise<void>,
): Promise<void> {
  const records = files.scan(from, to);
  for (;;) {
    const page = await records.next();
    if (page.length === 0) return;
    for (const [key, stored] of page) {
      try {
        await visit(key, checkedValue(key, stored));
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error;
        damaged.push(describeKey(key));
      }
    }
  }
}

export async function readContents(files: ReadableFiles): Promise<Contents> {
  const damaged: string[] = [];
  const singles = new Map<string, Buffer>();
  await forEachRecord(files, Buffer.of(Prefix.start), Buffer.of(0xff), damaged, (key, value) => {
    singles.set(key.toString('latin1'), Buffer.from(value));
  });
  const single = <T>(key: Buffer, decode: (value: Buffer) => T): T | undefined => {
    const value = singles.get(key.toString('latin1'));
    return value && decode(value);
  };
  const starts = [...singles.keys()]
    .map((key) => Buffer.from(key, 'latin1'))
    .filter(([first]) => first === Prefix.start);
  // The fallback if the generation record is lost: the newest generation that has a log start record. A Raft snapshot
  // that was still being installed has none yet.
  const newest = starts.at(-1)?.readUInt32BE(1) ?? 1;
  const generation = single(keys.generation, (value) => wire.Generation.decode(value).number) ?? newest;
  const log = new LogContents();
  const machine = new MachineContents();
  const ofGeneration = (prefix: number): [Buffer, Buffer] => [
    generationKey(prefix, generation),
    generationKey(prefix, generation + 1),
  ];
  const start = single(generationKey(Prefix.start, generation), decodeLogStart);
  const entries: string[] = [];
  await forEachRecord(files, ...ofGeneration(Prefix.log), entries, (key, value) => {
    if ((indexOf(key) ?? 0) > (start?.index ?? 0)) log.add(decodeEntry(key, value));
  });
  log.missing = Math.max(log.missing, entries.length);
  await forEachRecord(files, ...ofGeneration(Prefix.machine), damaged, (key, value) => machine.add(key, value));
  machine.end();
  return {
    identity: single(keys.identity, decodeIdentity),
    hardState: single(keys.hardState, decodeHardState),
    generation,
    start,
    log,
    machine,
    damaged: [...entries, ...damaged],
  };
}

/** The readable Raft log entries. */
export class LogContents {
  /** Index of the first entry, or 0 if there are none. */
  first = 0;
  last = 0;
  lastTerm = 0;
  /** Number of entries missing between `first` and `last`. */
  missing = 0;

  add({ index, term }: Entry): void {
    if (this.first === 0) this.first = index;
    else this.missing += index - this.last - 1;
    this.last = index;
    this.lastTerm = term;
  }
}

/** The readable state machine records. */
export class MachineContents {
  state: StoredMeta | undefined;
  versions = 0;
  /** Revision of the newest key version. */
  revision = 0;
  /** Revisions that have no records although they were not compacted. */
  readonly missing: Span[] = [];
  readonly leases = new Map<LeaseId, LeaseState>();
  readonly live = new LiveKeys();
  readonly documents = new InconsistentDocuments();
  /** Lower bounds for the applied index and the cluster clock, inferred from other records. */
  appliedIndex = 0;
  clock = 0;

  /** True if the state machine's metadata record is at least as new as the newest key version. */
  get isCurrent(): boolean {
    return this.state !== undefined && this.state.revision >= this.revision;
  }

  get isIntact(): boolean {
    return this.isCurrent && this.missing.length === 0 && this.versions >= (this.state?.versions ?? 0);
  }

  /** The number of key versions that are stored although they had been deleted. */
  get surplus(): number {
    return this.isCurrent ? Math.max(0, this.versions - (this.state?.versions ?? 0)) : 0;
  }

  /**
   * Adds a state machine record. Records must arrive in key order: the metadata record first, and key versions last, by
   * revision. @throws DecodeError
   */
  add(key: Buffer, value: Buffer): void {
    if (key.length === GENERATION_BYTES + 1 && key[GENERATION_BYTES] === RecordKind.state) {
      this.state = decodeStoredMeta(value);
      return;
    }
    this.addRecord(decodeSnapshotRecord(key, value));
  }

  private addRecord(record: SnapshotRecord): void {
    switch (record.kind) {
      case 'lease':
        if (!record.lease) return;
        this.leases.set(record.id, record.lease);
        this.clock = Math.max(this.clock, record.lease.deadline - record.lease.ttlMs);
        return;
      case 'request':
        if (record.record) this.advanceTo(record.record.index, record.record.appliedAt);
        return;
      case 'bulk':
        if (record.state) this.advanceTo(record.state.index, record.state.appliedAt);
        return;
      case 'version': {
        const { key, value, modRevision } = record.version;
        this.versions++;
        this.documents.add(record.version);
        // Revisions that an import skipped are not missing.
        this.recordGapBefore(key === SKIPPED_REVISIONS_RECORD ? Number(asBuffer(value).toString()) + 1 : modRevision);
        this.revision = modRevision;
        this.live.add(record.version);
        return;
      }
      default:
    }
  }

  /**
   * Finishes the search for missing revisions. If the metadata record is stale, the gaps found are discarded, because a
   * later compaction could explain them.
   */
  end(): void {
    if (this.isCurrent && this.state) this.recordGapBefore(this.state.revision + 1);
    else this.missing.length = 0;
  }

  private advanceTo(index: number, clock: number): void {
    this.appliedIndex = Math.max(this.appliedIndex, index);
    this.clock = Math.max(this.clock, clock);
  }

  private recordGapBefore(next: number): void {
    const last = Math.max(this.revision, this.state?.compactedRevision ?? 0, FIRST_REVISION);
    if (next > last + 1) this.missing.push({ first: last + 1, last: next - 1 });
  }
}
