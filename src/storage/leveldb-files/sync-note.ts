/**
 * Keeps the note of what was synced (synced-lengths.ts) while the database runs. Hot: it looks after every batch. It writes a moment later, once for all
 * batches until then, since writing a file costs a single put 5 % of its processor time.
 */
import { fstatSync, writeSync } from 'node:fs';
import { type FileHandle, open, readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { nameOf, numbered } from './names.js';
import type { SecondNames } from './second-names.js';
import { NOTE, NOTE_BYTES, type SyncedLog, writeNote } from './synced-lengths.js';
import { isMissing } from './unreadable.js';

const NONE: SyncedLog = { number: 0, length: 0 };
/** What was synced so shortly before a kill is not missed if the log is cut just there. */
const lateByMs = 50;

export class SyncNote {
  private readonly bytes = Buffer.alloc(NOTE_BYTES);
  private previous = NONE;
  /** Of the log, after the last batch. */
  private size = 0;
  /** Of the log, after the last synced batch. */
  private synced = 0;
  private due: NodeJS.Timeout | undefined;
  private failure: unknown;
  /** The log has bytes that are not synced. */
  private behind = false;

  private constructor(
    private readonly directory: string,
    private readonly links: SecondNames,
    private file: FileHandle,
    private log: FileHandle,
    private number: number,
  ) {}

  /** Of a database that has just been opened. The old note stays until the first synced batch. */
  static async open(directory: string, links: SecondNames): Promise<SyncNote> {
    const [[number, name] = [0, '']] = [...(await logsIn(directory))].slice(-1);
    const log = await open(path.join(directory, name));
    await links.give(name);
    return new SyncNote(directory, links, await openNote(directory), log, number);
  }

  /** The log that the database writes, as of the last batch. */
  get current(): SyncedLog {
    return { number: this.number, length: this.size };
  }

  /** A batch was written. False: the database has put the log that is known aside, so follow() must find the new one. */
  wrote(synced: boolean): boolean {
    const { size } = fstatSync(this.log.fd);
    if (size === this.size) return false;
    this.size = size;
    this.behind = !synced;
    if (synced) this.noteSoon();
    return true;
  }

  /** Goes on with the log that the last batch went to. False: there is none. */
  async follow(synced: boolean): Promise<boolean> {
    const newer = [...(await logsIn(this.directory))].filter(([number]) => number > this.number);
    for (const [number, name] of newer) {
      const log = await open(path.join(this.directory, name)).catch((error: unknown) => {
        // This log was made a table and deleted.
        if (isMissing(error)) return undefined;
        throw error;
      });
      if (!log) continue;
      await this.links.give(name);
      // The database closes a full log without syncing it: after a loss of power what came before a synced batch could be missing.
      if (this.behind) await this.log.datasync();
      // The database begins a third log only when the first one is in a table.
      await this.links.forget(nameOf('log', this.previous.number));
      const { size } = await log.stat();
      await this.moveOn(log, { number, length: size }, synced).close();
    }
    if (newer.length === 0) return false;
    if (synced) this.noteSoon();
    return true;
  }

  /** Makes the note anew when its name was deleted. */
  async keepNote(): Promise<void> {
    const there = await stat(path.join(this.directory, NOTE)).catch(() => undefined);
    const { file } = this;
    if (there?.ino === (await file.stat()).ino) return;
    this.file = await openNote(this.directory);
    // What was noted last still holds.
    writeSync(this.file.fd, this.bytes, 0, NOTE_BYTES, 0);
    await file.close();
  }

  async close(): Promise<void> {
    if (this.due) this.note();
    await this.log.close();
    await this.file.close();
  }

  /** In one step: the timer and those who look at the files must not find the length of one log under the number of another. Returns the old one. */
  private moveOn(log: FileHandle, { number, length }: SyncedLog, synced: boolean): FileHandle {
    const old = this.log;
    this.previous = this.current;
    this.log = log;
    this.number = number;
    this.size = length;
    this.synced = 0;
    this.behind = !synced;
    return old;
  }

  private noteSoon(): void {
    if (this.failure !== undefined) throw this.failure;
    this.synced = this.size;
    this.due ??= setTimeout(() => {
      try {
        this.note();
      } catch (error) {
        this.failure = error;
      }
    }, lateByMs);
  }

  private note(): void {
    clearTimeout(this.due);
    this.due = undefined;
    writeNote(this.bytes, { number: this.number, length: this.synced }, this.previous);
    writeSync(this.file.fd, this.bytes, 0, NOTE_BYTES, 0);
  }
}

async function logsIn(directory: string): Promise<ReadonlyMap<number, string>> {
  return numbered('log', await readdir(directory));
}

/** A new one is synced, so that later a write in place is enough. */
async function openNote(directory: string): Promise<FileHandle> {
  const file = path.join(directory, NOTE);
  try {
    return await open(file, 'r+');
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  const note = await open(file, 'w+', 0o600);
  const bytes = Buffer.alloc(NOTE_BYTES);
  writeNote(bytes, NONE, NONE);
  await note.write(bytes, 0, NOTE_BYTES, 0);
  await note.sync();
  return note;
}
