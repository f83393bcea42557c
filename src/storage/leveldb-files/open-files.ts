/** Opens a database's files before the database does: verifies them, and can read the machine's records from them. */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import type { FoundPage, Scan } from '../disk.js';
import { machineRange } from '../schema.js';
import { FoundFiles } from './found-records.js';
import { hasThreads, ThreadReader } from './thread-reader.js';
import { UnreadableFile } from './unreadable.js';
import { verifyFiles } from './verify.js';

/** Fewer files are verified sooner than threads have started. */
const FILES_FOR_THREADS = 32;
/** So often a directory may change while it is read, by the process of a member that is started while it still runs. */
const TRIES = 5;

/** They are read once. */
export interface Files {
  scan(from: Buffer, to: Buffer): Scan<FoundPage>;
  close(): Promise<void>;
}

/** The files of a database that were verified before it is opened. */
export interface Verified {
  /** Hands them over, as they are now. Once. Undefined: only the database itself can read the records. */
  take(): Promise<Files | undefined>;
}

export class VerifiedFiles implements Verified {
  private constructor(
    private readonly directory: string,
    private readonly state: string,
    private files: Files | undefined,
  ) {}

  /** @throws UnreadableFile when something was changed after it was written */
  static async open(directory: string): Promise<VerifiedFiles> {
    const { state, found } = await readUnchanged(
      () => stateOf(directory),
      () => openFiles(directory),
    );
    return new VerifiedFiles(directory, state, found);
  }

  async take(): Promise<Files | undefined> {
    const { files } = this;
    // They hold much, and whoever has this object may keep it.
    this.files = undefined;
    if ((await stateOf(this.directory)) === this.state) return files;
    await files?.close();
    return (await VerifiedFiles.open(this.directory)).files;
  }
}

/** Reads again when that failed while the state changed: files that are deleted or half written meanwhile are no damage. */
export async function readUnchanged<T>(
  stateNow: () => Promise<string>,
  read: () => Promise<T>,
): Promise<{ readonly state: string; readonly found: T }> {
  for (let tries = 1; ; tries++) {
    const state = await stateNow();
    try {
      return { state, found: await read() };
    } catch (error) {
      if (tries === TRIES || (await stateNow()) === state) throw error;
    }
  }
}

async function openFiles(directory: string): Promise<Files | undefined> {
  if (hasThreads && (await namesIn(directory)).length >= FILES_FOR_THREADS) {
    try {
      return await ThreadReader.open(directory, machineRange);
    } catch (error) {
      // What kept the threads from it may not keep this one, and if it does it says so.
      if (error instanceof UnreadableFile) throw error;
    }
  }
  return FoundFiles.open(await verifyFiles(directory), ...machineRange);
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch(() => []);
}

/** Whatever a database writes changes the names of its files, or the sizes of its logs and of the manifest. */
async function stateOf(directory: string): Promise<string> {
  const names = (await namesIn(directory)).filter((name) => /\.(?:ldb|log)$|^MANIFEST/.test(name)).sort();
  const sizes = names.map(async (name) => {
    if (name.endsWith('.ldb')) return name;
    const found = await stat(path.join(directory, name)).catch(() => undefined);
    return `${name} ${found?.size}`;
  });
  return (await Promise.all(sizes)).join();
}
