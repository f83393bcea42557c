/** The files of a data directory around its database: before that opens them, while it writes, and when something happened to them. */
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { present } from '../../base/assert.js';
import { withLock } from './lock.js';
import { currentManifest } from './manifest.js';
import { forgetAside, forgetLoss, mend, readLoss } from './mend.js';
import { CURRENT } from './names.js';
import { type Files, type Verified, VerifiedFiles } from './open-files.js';
import { RunningFiles } from './running-files.js';
import { hasCode, UnreadableFile } from './unreadable.js';

export class DataFiles {
  private running: RunningFiles | undefined;
  /** A loss is noted on disk, of which the store does not know yet. */
  private lost = false;
  private mended = false;
  private checking = false;

  /** @param writeOut makes the database write to tables all that it has in memory */
  constructor(
    private readonly directory: string,
    private readonly writeOut: () => Promise<void>,
  ) {}

  /**
   * Leaves files that the database can open without losing anything but what is told.
   * @param verified somebody has begun with that
   * @returns the files of the database for reading; undefined: only itself can read them
   * @throws UnreadableFile when that is not possible, and nothing was changed
   */
  async prepare(verified: Promise<Verified> | undefined): Promise<Files | undefined> {
    await mkdir(path.dirname(this.directory), { recursive: true });
    // Not recursive: then an existing file would be no error.
    await mkdir(this.directory, { mode: 0o700 }).catch((error: unknown) => {
      if (!hasCode(error, 'EEXIST')) throw error;
    });
    try {
      return await (await (verified ?? VerifiedFiles.open(this.directory))).take();
    } catch (error) {
      if (!(error instanceof UnreadableFile)) throw error;
    }
    await withLock(this.directory, () => mend(this.directory));
    this.mended = true;
    return (await VerifiedFiles.open(this.directory)).take();
  }

  /** The database may make new files only where there are none: it deletes whatever it does not know. */
  async isNew(): Promise<boolean> {
    return (await currentManifest(path.join(this.directory, CURRENT))) === undefined;
  }

  /** The database is open. Returns what was lost before, as the beginning of a sentence. */
  async opened(): Promise<string | undefined> {
    this.running = await RunningFiles.open(this.directory);
    const loss = await readLoss(this.directory);
    this.lost = loss !== undefined;
    return loss;
  }

  /** After each batch, before anybody hears that it is written. Hot: it seldom has something to wait for. */
  wrote(synced: boolean): Promise<void> | undefined {
    const isFollowed = present(this.running, 'the database is open').note.wrote(synced);
    return isFollowed && !(synced && this.lost) ? undefined : this.settle(isFollowed, synced);
  }

  /**
   * Looks whether all files are there, and puts right what it can.
   * @returns what happened to files that are whole again, as a sentence
   * @throws UnreadableFile when something is lost
   */
  async check(): Promise<string | undefined> {
    if (this.checking) return undefined;
    this.checking = true;
    try {
      return await this.checkNow(present(this.running, 'the database is open'));
    } finally {
      this.checking = false;
    }
  }

  private async checkNow(running: RunningFiles): Promise<string | undefined> {
    const { restored, cut } = await running.look();
    if (cut !== undefined) {
      await this.writeOut();
      if ((await running.look()).cut === cut) throw new UnreadableFile(`the database's file ${cut} was cut`);
    }
    const names = [...restored, ...(cut === undefined ? [] : [cut])].join(', ');
    if (names === '') return undefined;
    return `another program deleted or changed files in data directory ${this.directory} (${names}): nothing is lost, but keep it away from there`;
  }

  /** The store has all that it ever had: what an earlier start put aside may go. */
  async forgetAside(): Promise<void> {
    if (!this.mended) await forgetAside(this.directory);
  }

  async close(): Promise<void> {
    await this.running?.close();
  }

  private async settle(isFollowed: boolean, synced: boolean): Promise<void> {
    const { note } = present(this.running, 'the database is open');
    if (!isFollowed && !(await note.follow(synced))) {
      // The name of the new log was deleted before it was seen.
      await this.writeOut();
      if (!(await note.follow(synced))) throw new UnreadableFile("the database's newest log was deleted");
    }
    if (!synced || !this.lost) return;
    this.lost = false;
    await forgetLoss(this.directory);
  }
}
