/**
 * Maintains the sync marker (synced-lengths.ts) while the database runs. It is on the hot path of every batch. The
 * marker is written after a short delay and covers all batches since, because writing it each time would add 5% to the
 * CPU time of a single put.
 */
import { fstatSync } from 'node:fs';
import { type FileHandle, open, readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { Serial } from '../../base/async/serial.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import type { HardLinks } from './hard-links.js';
import { filesByNumber, nameOf } from './names.js';
import { MARKER_BYTES, SYNC_MARKER, type SyncedLog, writeMarker } from './synced-lengths.js';
import { isMissing } from './unreadable.js';

const NONE: SyncedLog = { number: 0, length: 0 };
/** The write delay. If the process is killed, truncation of data synced within this last interval goes undetected. */
const writeDelayMs = 50;

export class SyncMarker {
  private readonly bytes = Buffer.alloc(MARKER_BYTES);
  /** The marker is written in the thread pool, so that a stalled disk does not block the event loop. */
  private readonly writes = new Serial();
  private previous = NONE;
  /** The size of the current log after the last batch. */
  private size = 0;
  /** The size of the current log after the last synced batch. */
  private synced = 0;
  private due: NodeJS.Timeout | undefined;
  private failure: unknown;
  /** True if the current log has unsynced data. */
  private hasUnsynced = false;

  private constructor(
    private readonly directory: string,
    private readonly links: HardLinks,
    private file: FileHandle,
    private log: FileHandle,
    private number: number,
  ) {}

  /** Call this right after LevelDB has opened. The existing marker stays until the first synced batch. */
  static async open(directory: string, links: HardLinks): Promise<SyncMarker> {
    const [[number, name] = [0, '']] = [...(await logsIn(directory))].slice(-1);
    const log = await openLog(path.join(directory, name));
    await links.create(name);
    return new SyncMarker(directory, links, await openMarker(directory), log, number);
  }

  /** The active write-ahead log as of the last batch. */
  get current(): SyncedLog {
    return { number: this.number, length: this.size };
  }

  /**
   * Called after each batch. Returns false if LevelDB has rotated the log, in which case the caller must call follow().
   */
  wrote(synced: boolean): boolean {
    const { size } = fstatSync(this.log.fd);
    if (size === this.size) return false;
    this.size = size;
    this.hasUnsynced = !synced;
    if (synced) this.scheduleWrite();
    return true;
  }

  /** Switches to the log that received the last batch, and makes its name durable. Returns false if there is none. */
  async follow(synced: boolean): Promise<boolean> {
    const newer = [...(await logsIn(this.directory))].filter(([number]) => number > this.number);
    if (newer.length === 0) return false;
    // LevelDB syncs the directory only with the manifest, so a power loss could drop a new log despite its own sync.
    await syncDirectory(this.directory);
    for (const [number, name] of newer) {
      const log = await openLog(path.join(this.directory, name)).catch((error: unknown) => {
        // This log has already been flushed to a table and deleted.
        if (isMissing(error)) return undefined;
        throw error;
      });
      if (!log) continue;
      await this.links.create(name);
      // LevelDB rotates a log without syncing it. A power loss could then drop writes that precede a synced batch.
      if (this.hasUnsynced) await this.log.datasync();
      // Drop the hard link of the oldest of the three logs. LevelDB starts a third only after flushing the first to a
      // table.
      await this.links.remove(nameOf('log', this.previous.number));
      const { size } = await log.stat();
      await this.switchLog(log, { number, length: size }, synced).close();
    }
    if (synced) this.scheduleWrite();
    return true;
  }

  /** Recreates the marker file if it was deleted. */
  async ensureMarker(): Promise<void> {
    const there = await stat(path.join(this.directory, SYNC_MARKER)).catch(() => undefined);
    const { file } = this;
    if (there?.ino === (await file.stat()).ino) return;
    this.file = await openMarker(this.directory);
    // Write the last sync marker contents, which are still valid, to the new file.
    await this.writes.run(() => this.file.write(this.bytes, 0, MARKER_BYTES, 0));
    await file.close();
  }

  async close(): Promise<void> {
    // Also waits for a write in flight.
    await (this.due ? this.writeNow() : this.writes.run(async () => {}));
    await this.log.close();
    await this.file.close();
  }

  /**
   * Switches logs synchronously, so that no reader sees one log's length with another's number. Returns the old handle.
   */
  private switchLog(log: FileHandle, { number, length }: SyncedLog, synced: boolean): FileHandle {
    const old = this.log;
    this.previous = this.current;
    this.log = log;
    this.number = number;
    this.size = length;
    this.synced = 0;
    this.hasUnsynced = !synced;
    return old;
  }

  private scheduleWrite(): void {
    if (this.failure !== undefined) throw this.failure;
    this.synced = this.size;
    this.due ??= setTimeout(() => {
      this.writeNow().catch((error: unknown) => {
        this.failure = error;
      });
    }, writeDelayMs);
  }

  private writeNow(): Promise<void> {
    clearTimeout(this.due);
    this.due = undefined;
    return this.writes.runShared(async () => {
      writeMarker(this.bytes, { number: this.number, length: this.synced }, this.previous);
      await this.file.write(this.bytes, 0, MARKER_BYTES, 0);
    });
  }
}

/** Nothing is written through this handle, but fsync needs write access on Windows. */
function openLog(file: string): Promise<FileHandle> {
  return open(file, 'r+');
}

async function logsIn(directory: string): Promise<ReadonlyMap<number, string>> {
  return filesByNumber('log', await readdir(directory));
}

/** Opens the marker file. A new file is synced once, so that later in-place writes are sufficient. */
async function openMarker(directory: string): Promise<FileHandle> {
  const file = path.join(directory, SYNC_MARKER);
  try {
    return await open(file, 'r+');
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  const note = await open(file, 'w+', 0o600);
  const bytes = Buffer.alloc(MARKER_BYTES);
  writeMarker(bytes, NONE, NONE);
  await note.write(bytes, 0, MARKER_BYTES, 0);
  await note.sync();
  return note;
}
