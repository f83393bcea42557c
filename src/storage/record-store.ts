/** Implements Store on top of a Disk (disk.ts): LevelDB in production, or memory in tests. */
import { assert } from '../base/assert.js';
import type { FatalError } from '../base/errors.js';
import { type Index, index, type Revision } from '../base/ids.js';
import { KNOWN_LEVEL } from '../base/levels.js';
import type { VersionRef } from '../core/machine/types.js';
import type { KeyVersion } from '../core/model/key-version.js';
import type { Entry, HardState, SnapshotMeta } from '../core/raft/types.js';
import { BatchEncoder } from './batch-encoder.js';
import { EMPTY_CHAIN } from './chain.js';
import { clearRange } from './clear-range.js';
import type { Disk, DiskBatch, DiskUsage, Scan, StartupPage } from './disk.js';
import {
  type DirectoryOwner,
  NEVER_VOTED,
  type OpenedState,
  openDirectory,
  putGeneration,
  putLogStart,
  putOwner,
} from './opening.js';
import { RecordVerifier } from './record-verifier.js';
import { decodeStoredMeta, type StoredMeta } from './records.js';
import { hashRecords, loadMachine, readEntries, scanVersions } from './scans.js';
import { generationKey, keyAfter, keys, logKey, machineRange, Prefix, stateKey, versionKey } from './schema.js';
import { type InstallTarget, SnapshotReceiver } from './snapshot-receiver.js';
import { SnapshotStream } from './snapshot-stream.js';
import type {
  DataLoss,
  Identity,
  IdentityChoice,
  SliceHash,
  Snapshot,
  SnapshotRecord,
  StagedSnapshot,
  Store,
  StoreBatch,
  StoredState,
  StoreOptions,
} from './store.js';
import { decodeVersion } from './version-record.js';
import { Writer } from './writer.js';

const TRIM_BATCH = 500;

export class RecordStore implements Store {
  bulkDeletions = 0;
  private readonly writer: Writer;
  private readonly verifier: RecordVerifier;
  private readonly encoder = new BatchEncoder();
  /** The state as of the last submitted write. Undefined until open(). */
  private at: Pick<OpenedState, 'owner' | 'generation' | 'boots' | 'incarnation' | 'start' | 'lastIndex'> | undefined;
  /** The state machine's metadata as of the last completed write. */
  private machine: StoredMeta | undefined;
  private synced = index(0);
  private writing = false;
  private nextGeneration = 0;
  private replaced: number | undefined;
  /** Resolves when the last replaced generation has been deleted. */
  private clearing: Promise<void> | undefined;
  private isClosing = false;
  private staged: SnapshotReceiver | undefined;
  /** The open snapshots, oldest first. */
  private readonly snapshots = new Set<SnapshotStream>();
  /** True if nothing has been written since open(). */
  private untouched = true;

  private readonly now: () => number;
  private readonly knownLevel: number;
  private readonly lost: DataLoss | undefined;

  constructor(
    private readonly disk: Disk,
    { onFatal, now = Date.now, knownLevel = KNOWN_LEVEL, lost }: StoreOptions,
  ) {
    this.now = now;
    this.knownLevel = knownLevel;
    this.lost = lost;
    let reported = false;
    const fatal = (error: FatalError): void => {
      if (!reported) onFatal(error);
      reported = true;
    };
    this.writer = new Writer(disk, fatal);
    // During open(), the caller gets the exception. After that, corruption is always fatal, even if the reader catches
    // it.
    this.verifier = new RecordVerifier(disk.directory, (error) => {
      if (this.at) fatal(error);
    });
  }

  get format(): number {
    return this.opened().owner.format;
  }
  get syncedApplied(): Index {
    return this.synced;
  }
  get chainHash(): string {
    return this.machine?.chainHash ?? EMPTY_CHAIN;
  }
  get chainIndex(): Index {
    return this.machine?.appliedIndex ?? index(0);
  }

  chainAt(at: Index): string | undefined {
    return this.encoder.chains.get(at);
  }

  async open(identity: Identity | IdentityChoice): Promise<StoredState> {
    assert(this.at === undefined, 'a store must be opened only once');
    const loss = await this.disk.open();
    try {
      const found = await openDirectory(this.disk, this.writer, this.verifier, identity, {
        nowMs: this.now(),
        loss,
        lostBefore: this.lost,
        knownLevel: this.knownLevel,
      });
      const state = this.adopt(found);
      if (!loss && !state.hardState.recovering) await this.disk.deleteQuarantined();
      // An empty state machine is never loaded, so close the files opened for loading it. There may be some if an
      // aborted snapshot left records behind.
      if (!state.machine) await this.disk.scanAtStartup(...machineRange).close();
      return state;
    } catch (error) {
      await this.disk.close().catch(() => undefined);
      throw error;
    }
  }

  write(batch: StoreBatch, done: () => void): void {
    const at = this.opened();
    assert(!this.writing, 'only one batch may be written at a time');
    this.writing = true;
    this.untouched = false;
    const { entries, hardState } = batch;
    const ops = this.disk.batch();
    const first = entries[0];
    if (first) {
      assert(
        first.index > at.start.index && first.index <= at.lastIndex + 1,
        'new entries must be contiguous with the log',
      );
      const level = this.encoder.entries(ops, entries, at.lastIndex);
      const owner = this.raiseFormat(ops, level);
      this.at = { ...at, owner, lastIndex: index(first.index + entries.length - 1) };
    }
    if (hardState) this.encoder.hardState(ops, hardState);
    const machine = this.encoder.applied(ops, batch.applied);
    const synced = first !== undefined || batch.syncHardState;
    this.writer.submit(ops, synced, () => {
      this.writing = false;
      if (machine) this.machine = machine;
      if (synced) this.synced = this.chainIndex;
      done();
    });
  }

  readEntries(first: Index, last: Index, maxBytes: number): Promise<Entry[]> {
    const { generation, start } = this.opened();
    assert(first > start.index, "entries to read must be after the log's start");
    return readEntries(this.disk, this.verifier, generation, first, last, maxBytes);
  }

  read(ref: VersionRef): KeyVersion {
    const { generation } = this.opened();
    let key = versionKey(generation, ref.revision, ref.sub);
    let stored = this.disk.get(key);
    if (stored === undefined && this.replaced !== undefined) {
      key = versionKey(this.replaced, ref.revision, ref.sub);
      stored = this.disk.get(key);
    }
    assert(stored !== undefined, 'the requested version must exist on disk');
    const value = this.verifier.value(key, stored);
    try {
      return decodeVersion(value, ref);
    } catch (error) {
      throw this.verifier.corrupt(key, error);
    }
  }

  scanVersions(after: Revision, upTo: Revision, maxBytes: number): Promise<KeyVersion[]> {
    return scanVersions(this.disk, this.verifier, this.opened().generation, after, upTo, maxBytes);
  }

  async loadMachine(visit: (record: SnapshotRecord) => void): Promise<void> {
    const { generation } = this.opened();
    if (!this.machine) return;
    const { appliedIndex } = this.machine;
    const from = generationKey(Prefix.machine, generation);
    const to = machineRange[1];
    const load = (scan: Scan<StartupPage>) => loadMachine(scan, this.verifier, generation, appliedIndex, visit);
    // Try the files opened at startup first, and fall back to LevelDB. Those files may be stale, because the member's
    // previous process could write until it released the lock.
    if (this.untouched && (await load(this.disk.scanAtStartup(from, to)))) return;
    if (!(await load(this.disk.snapshot(from, to))))
      throw this.verifier.inconsistent("the state machine's first record is not its latest metadata");
  }

  async trimLog(start: SnapshotMeta): Promise<void> {
    const { generation, start: old } = this.opened();
    if (start.index <= old.index) return;
    assert(start.index <= this.synced, 'the log must not be compacted beyond the synced applied index');
    const batch = this.disk.batch();
    putLogStart(batch, generation, start);
    await this.writer.write(batch, false);
    const at = this.opened();
    if (at.generation !== generation) return;
    this.at = { ...at, start };
    for (let from = old.index + 1; from <= start.index; from += TRIM_BATCH) {
      const trimmed = this.disk.batch();
      for (let i = from; i < from + TRIM_BATCH && i <= start.index; i++) trimmed.del(logKey(generation, i));
      await this.writer.write(trimmed, false);
    }
    this.bulkDeletions++;
  }

  async sync(): Promise<void> {
    const batch = this.disk.batch();
    // LevelDB ignores an empty batch, so force the sync by deleting a key that never exists.
    batch.del(keyAfter(keys.identity));
    await this.writer.write(batch, true);
    this.synced = this.chainIndex;
  }

  async openSnapshot(): Promise<Snapshot> {
    const { generation } = this.opened();
    const { appliedIndex, appliedTerm, membership } = this.storedMeta();
    const scan = this.disk.snapshot(
      generationKey(Prefix.machine, generation),
      generationKey(Prefix.machine, generation + 1),
    );
    if (this.storedMeta().appliedIndex !== appliedIndex) {
      // The write in flight has just landed, and the scan may include it.
      await scan.close();
      return this.openSnapshot();
    }
    const snapshot: SnapshotStream = new SnapshotStream(
      { index: appliedIndex, term: appliedTerm, membership },
      generation,
      scan,
      (record) => this.verifier.value(record[0], record[1]),
      () => this.snapshots.delete(snapshot),
    );
    this.snapshots.add(snapshot);
    return snapshot;
  }

  pinnedBytes(): number | undefined {
    if (this.snapshots.size === 0) return undefined;
    return Math.round([...this.snapshots].reduce((sum, snapshot) => sum + snapshot.pinnedBytes(), 0));
  }

  async cancelLargestSnapshot(error: Error): Promise<void> {
    const snapshots = [...this.snapshots];
    const sizes = snapshots.map((snapshot) => snapshot.pinnedBytes());
    await snapshots[sizes.indexOf(Math.max(...sizes))]?.cancel(error);
  }

  freed(): Promise<void> {
    return this.disk.freed();
  }

  async hashSlice(at: Index, from: Uint8Array, to: Uint8Array, maxBytes: number): Promise<SliceHash | undefined> {
    const { generation } = this.opened();
    const begin = generationKey(Prefix.machine, generation);
    const end = to.length === 0 ? generationKey(Prefix.machine, generation + 1) : Buffer.concat([begin, to]);
    const scan = this.disk.scan(Buffer.concat([begin, from]), end);
    // The scan's index is between that of the last completed write and the one that is on disk now.
    if (this.chainIndex !== at || this.storedMeta().appliedIndex !== at) {
      await scan.close();
      return undefined;
    }
    const { hash, to: next } = await hashRecords(scan, this.verifier, maxBytes);
    return { hash, to: next ?? (to.length === 0 ? undefined : to) };
  }

  /** Reads the state machine's metadata from disk, where a write in flight may already have changed it. */
  private storedMeta(): StoredMeta {
    const key = stateKey(this.opened().generation);
    const stored = this.disk.get(key);
    assert(stored !== undefined, 'a snapshot requires at least one applied entry');
    return this.verifier.decode(key, stored, decodeStoredMeta);
  }

  async stageSnapshot(): Promise<StagedSnapshot> {
    this.opened();
    await this.staged?.abort();
    await this.clearReplaced();
    const installer: InstallTarget = {
      knownLevel: this.knownLevel,
      install: (...image) => this.install(...image),
      discard: (generation) => this.clearGeneration(generation),
    };
    this.staged = new SnapshotReceiver(this.nextGeneration++, this.disk, this.writer, installer);
    return this.staged;
  }

  async clearReplaced(): Promise<void> {
    const { replaced } = this;
    if (replaced === undefined) return;
    this.replaced = undefined;
    this.clearing = this.clearGeneration(replaced);
    await this.clearing;
  }

  check(): Promise<string | undefined> {
    return this.disk.check();
  }

  diskBytes(): Promise<number> {
    return this.disk.bytes();
  }

  usage(): Promise<DiskUsage | undefined> {
    return this.disk.usage();
  }

  async reclaim(hasRoom: () => Promise<boolean>): Promise<boolean> {
    // A rewrite would only copy the records that are about to be deleted.
    await this.clearing;
    return this.disk.compact(Buffer.of(Prefix.log), machineRange[1], hasRoom);
  }

  async close(): Promise<void> {
    this.isClosing = true;
    await this.writer.close();
    await this.disk.close();
  }

  private async install(
    generation: number,
    machine: StoredMeta,
    start: SnapshotMeta,
    hardState: HardState,
  ): Promise<StoredState> {
    // The snapshot's staged records were not synced. They must be durable before the write that makes them active.
    await this.disk.flush();
    const { generation: replaced, boots, incarnation } = this.opened();
    assert(!this.writing, 'no write may be in flight while a snapshot is installed');
    this.writing = true;
    this.untouched = false;
    const batch = this.disk.batch();
    const owner = this.raiseFormat(batch, machine.level);
    putGeneration(batch, generation, start);
    this.encoder.hardState(batch, hardState);
    await this.writer.write(batch, true);
    this.writing = false;
    this.replaced = replaced;
    const { index: lastIndex, term: lastTerm } = start;
    return this.adopt({
      owner,
      generation,
      boots,
      incarnation,
      hardState,
      start,
      lastIndex,
      lastTerm,
      tail: [],
      laterMemberships: [],
      machine,
      loss: undefined,
    });
  }

  /** Raises the directory's format to `level` in the same batch, so that older versions can no longer open it. */
  private raiseFormat(batch: DiskBatch, level: number): DirectoryOwner {
    const { owner } = this.opened();
    if (level <= owner.format) return owner;
    const raised = { ...owner, format: level };
    putOwner(batch, raised);
    return raised;
  }

  /** Resets the in-memory state to match what is on disk. */
  private adopt(found: OpenedState): StoredState {
    const { generation, hardState, start, lastIndex, lastTerm, tail, laterMemberships, machine, boots, incarnation } =
      found;
    this.at = found;
    this.machine = machine;
    this.synced = this.chainIndex;
    this.nextGeneration = Math.max(this.nextGeneration, generation + 1);
    this.encoder.reset(generation, machine);
    const fresh = hardState === undefined && lastIndex === 0 && machine === undefined;
    const log = { start, lastIndex, lastTerm, tail, laterMemberships };
    const starts = { boots, incarnation, previousIncarnation: found.previousIncarnation };
    return {
      identity: found.owner,
      fresh,
      hardState: hardState ?? NEVER_VOTED,
      ...log,
      machine,
      ...starts,
      loss: found.loss,
    };
  }

  private async clearGeneration(generation: number): Promise<void> {
    for (const prefix of [Prefix.machine, Prefix.log, Prefix.start])
      await clearRange(
        this.disk,
        this.writer,
        generationKey(prefix, generation),
        generationKey(prefix, generation + 1),
      ).catch((error: unknown) => {
        // Closing interrupts the deletion, and the next start finishes it.
        if (!this.isClosing) throw error;
      });
    this.bulkDeletions++;
  }

  private opened(): NonNullable<typeof this.at> {
    assert(this.at !== undefined, 'the store must be open');
    return this.at;
  }
}
