/**
 * Manages the files in a data directory: verifies and repairs them before LevelDB opens, and monitors them while it
 * runs.
 */
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { present } from '../../base/assert.js';
import { withLock } from '../../base/system/directory-lock.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { InfoLog } from './info-log.js';
import { currentManifest, type TableEntry } from './manifest.js';
import { CURRENT } from './names.js';
import { type OpenFiles, type VerifiedDatabase, VerifiedFiles } from './open-files.js';
import { deleteLossMarker, deleteQuarantined, readLoss, repair } from './repair.js';
import { RunningFiles } from './running-files.js';
import { hasCode, UnreadableFile } from './unreadable.js';

export class DataFiles {
  private running: RunningFiles | undefined;
  /** True while a data loss marker is on disk and the store has not yet persisted the loss itself. */
  private lost = false;
  private repaired = false;
  private checking = false;
  /** True if LevelDB has switched to a new write-ahead log, and the previous one may still have a hard link. */
  private hasOldLogs = false;
  private readonly infoLog: InfoLog;

  /** @param flushMemtable makes LevelDB write its memtable to a table file */
  constructor(
    private readonly directory: string,
    private readonly flushMemtable: () => Promise<void>,
  ) {
    this.infoLog = new InfoLog(directory);
  }

  /**
   * Verifies the directory, and repairs it if necessary, so that LevelDB can open it without silently losing data.
   * @param verified a verification that has already been started
   * @returns the database files for direct reading, or undefined if only LevelDB can read them
   * @throws UnreadableFile if repair is impossible, in which case no data was changed
   */
  async prepare(verified: Promise<VerifiedDatabase> | undefined): Promise<OpenFiles | undefined> {
    await createDirectory(this.directory, 0o700);
    await this.infoLog.beforeOpen();
    try {
      return await (await (verified ?? VerifiedFiles.open(this.directory))).take();
    } catch (error) {
      if (!(error instanceof UnreadableFile)) throw error;
    }
    await withLock(this.directory, () => repair(this.directory));
    this.repaired = true;
    return (await VerifiedFiles.open(this.directory)).take();
  }

  /**
   * Returns true if there is no database yet. Only then may LevelDB create one, since it deletes files it does not
   * know.
   */
  async isNew(): Promise<boolean> {
    return (await currentManifest(path.join(this.directory, CURRENT))) === undefined;
  }

  /** Starts monitoring after the database is open. Returns a description of any data loss found at startup. */
  async opened(): Promise<string | undefined> {
    // LevelDB has replaced CURRENT without syncing the directory, and CURRENT leads to the new log.
    await syncDirectory(this.directory);
    this.running = await RunningFiles.open(this.directory);
    await this.infoLog.opened();
    const loss = await readLoss(this.directory);
    this.lost = loss !== undefined;
    return loss;
  }

  /** The live tables as of the last check() or release of logs. */
  get tables(): Iterable<TableEntry> {
    return present(this.running, 'the database must be open').manifest.tables;
  }

  /** Called after each batch, before the write is acknowledged. It is on the hot path and rarely returns a promise. */
  wrote(synced: boolean): Promise<void> | undefined {
    const isFollowed = present(this.running, 'the database must be open').note.wrote(synced);
    return isFollowed && !(synced && this.lost) ? undefined : this.settle(isFollowed, synced);
  }

  /**
   * Checks that all files are present, and repairs what it can.
   * @returns a warning message if files were repaired
   * @throws UnreadableFile if data has been lost
   */
  async check(): Promise<string | undefined> {
    if (this.checking) return undefined;
    this.checking = true;
    try {
      return await this.checkNow(present(this.running, 'the database must be open'));
    } finally {
      this.checking = false;
    }
  }

  /**
   * Removes the hard links of obsolete write-ahead logs. check() does that too, but under heavy writes the links would
   * hold on to hundreds of megabytes in between.
   */
  async releaseObsoleteLogs(): Promise<void> {
    if (!this.hasOldLogs || this.checking || !this.running) return;
    this.checking = true;
    this.hasOldLogs = false;
    try {
      if ((await this.running.releaseObsoleteLogs()) > 1) this.hasOldLogs = true;
    } finally {
      this.checking = false;
    }
  }

  private async checkNow(running: RunningFiles): Promise<string | undefined> {
    await this.infoLog.rotate();
    const { restored, cut } = await running.check();
    if (cut !== undefined) {
      await this.flushMemtable();
      if ((await running.check()).cut === cut) throw new UnreadableFile(`database file ${cut} was truncated`);
    }
    const names = [...restored, ...(cut === undefined ? [] : [cut])].join(', ');
    if (names === '') return undefined;
    return `another program deleted or changed files in data directory ${this.directory} (${names}); no data was lost, but stop that program from touching the directory`;
  }

  /** Deletes the corrupt files that an earlier start set aside. Call this once the member has fully recovered. */
  async deleteQuarantined(): Promise<void> {
    if (!this.repaired) await deleteQuarantined(this.directory);
  }

  async close(): Promise<void> {
    await this.infoLog.close();
    await this.running?.close();
  }

  private async settle(isFollowed: boolean, synced: boolean): Promise<void> {
    const { note } = present(this.running, 'the database must be open');
    if (!isFollowed && !(await note.follow(synced))) {
      // The new write-ahead log was unlinked before it could be opened.
      await this.flushMemtable();
      if (!(await note.follow(synced))) throw new UnreadableFile("the database's newest write-ahead log was deleted");
    }
    if (!isFollowed) this.hasOldLogs = true;
    if (!synced || !this.lost) return;
    this.lost = false;
    await deleteLossMarker(this.directory);
  }
}

/** Creates a directory and its parents durably, unless the name exists. */
async function createDirectory(directory: string, mode = 0o777): Promise<void> {
  const parent = path.dirname(directory);
  try {
    await mkdir(directory, { mode });
  } catch (error) {
    if (hasCode(error, 'EEXIST')) return;
    if (!hasCode(error, 'ENOENT') || parent === directory) throw error;
    await createDirectory(parent);
    await mkdir(directory, { mode });
  }
  await syncDirectory(parent).catch((error: unknown) => {
    // A parent may be writable without being readable.
    if (!hasCode(error, 'EACCES')) throw error;
  });
}
