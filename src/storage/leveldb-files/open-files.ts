/**
 * Verifies the database files before LevelDB opens them, and keeps them open for loading the state machine directly.
 */
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import type { Scan, StartupPage } from '../disk.js';
import { machineRange } from '../schema.js';
import { DirectFiles } from './direct-reader.js';
import { hasThreads, ThreadReader } from './thread-reader.js';
import { UnreadableFile } from './unreadable.js';
import { verifyFiles } from './verify.js';

/** With fewer files than this, verifying on the main thread is faster than starting worker threads. */
const FILES_FOR_THREADS = 32;
/** Read attempts if the directory keeps changing, which happens when the member's previous process is still running. */
const TRIES = 5;

/** Open database files. They can be scanned only once. */
export interface OpenFiles {
  scan(from: Buffer, to: Buffer): Scan<StartupPage>;
  close(): Promise<void>;
}

/** Database files that were verified before LevelDB opened them. */
export interface VerifiedDatabase {
  /**
   * Returns the open files, verifying them again if they have changed, or undefined if only LevelDB can read them. Call
   * it only once.
   */
  take(): Promise<OpenFiles | undefined>;
}

export class VerifiedFiles implements VerifiedDatabase {
  private constructor(
    private readonly directory: string,
    private readonly state: string,
    private files: OpenFiles | undefined,
  ) {}

  /** @throws UnreadableFile if a file is missing or corrupt */
  static async open(directory: string): Promise<VerifiedFiles> {
    const { state, found } = await readUnchanged(
      () => stateOf(directory),
      () => openFiles(directory),
    );
    return new VerifiedFiles(directory, state, found);
  }

  async take(): Promise<OpenFiles | undefined> {
    const { files } = this;
    // Drop the reference: the files use a lot of memory, and the caller may retain this object.
    this.files = undefined;
    if ((await stateOf(this.directory)) === this.state) return files;
    await files?.close();
    return (await VerifiedFiles.open(this.directory)).files;
  }
}

/**
 * Retries a failed read if the directory changed meanwhile. Concurrently deleted or half-written files are not corrupt.
 */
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

async function openFiles(directory: string): Promise<OpenFiles | undefined> {
  if (hasThreads && (await namesIn(directory)).length >= FILES_FOR_THREADS) {
    try {
      return await ThreadReader.open(directory, machineRange);
    } catch (error) {
      // If the worker threads fail for any other reason, read on the main thread, which reports the error if it recurs.
      if (error instanceof UnreadableFile) throw error;
    }
  }
  return DirectFiles.open(await verifyFiles(directory), ...machineRange);
}

function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch(() => []);
}

/**
 * Returns a fingerprint of the directory. Every LevelDB write changes a file name or the size of a log or the manifest.
 */
async function stateOf(directory: string): Promise<string> {
  const names = (await namesIn(directory)).filter((name) => /\.(?:ldb|log)$|^MANIFEST/.test(name)).sort();
  const sizes = names.map(async (name) => {
    if (name.endsWith('.ldb')) return name;
    const found = await stat(path.join(directory, name)).catch(() => undefined);
    return `${name} ${found?.size}`;
  });
  return (await Promise.all(sizes)).join();
}
