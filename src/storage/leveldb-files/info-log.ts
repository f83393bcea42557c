/**
 * Bounds LevelDB's diagnostic log, which LevelDB rotates only when it opens. This is best effort: no data depends on
 * the log, so errors are ignored.
 */
import { type FileHandle, open, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { allocatedBytes } from '../../base/system/volume.js';
import { INFO_LOG, OLD_INFO_LOG } from './names.js';

export const maxInfoLogBytes = 2 ** 20;

export class InfoLog {
  /** Stays with LevelDB's file even if that is renamed, as any attempt by a second process to open the database does. */
  private file: FileHandle | undefined;

  constructor(private readonly directory: string) {}

  /** Cuts the logs of earlier runs down to their last lines. They may be what has filled the disk. */
  async beforeOpen(): Promise<void> {
    for (const name of [INFO_LOG, OLD_INFO_LOG]) {
      const file = await this.open(name);
      try {
        if (file && (await file.stat()).size > maxInfoLogBytes) await file.writeFile(await takeTail(file));
      } catch {}
      await file?.close().catch(() => undefined);
    }
  }

  async opened(): Promise<void> {
    this.file = await this.open(INFO_LOG);
  }

  /**
   * Moves the last lines to LOG.old, and empties the log, if it is over the limit. LevelDB continues at its old offset,
   * so the file then starts with a hole, and only its allocated size is meaningful.
   */
  async rotate(): Promise<void> {
    const old = path.join(this.directory, OLD_INFO_LOG);
    try {
      if (!this.file || allocatedBytes(await this.file.stat()) <= maxInfoLogBytes) return;
      const tail = await takeTail(this.file);
      await rm(old, { force: true });
      await writeFile(old, tail);
    } catch {}
  }

  async close(): Promise<void> {
    await this.file?.close().catch(() => undefined);
  }

  private open(name: string): Promise<FileHandle | undefined> {
    return open(path.join(this.directory, name), 'r+').catch(() => undefined);
  }
}

/** Empties the file, and returns the last complete lines that fit the limit. */
async function takeTail(file: FileHandle): Promise<Buffer> {
  const { size } = await file.stat();
  const { buffer, bytesRead } = await file.read({
    buffer: Buffer.alloc(maxInfoLogBytes),
    position: Math.max(0, size - maxInfoLogBytes),
  });
  await file.truncate();
  return buffer.subarray(buffer.indexOf('\n') + 1, bytesRead);
}
