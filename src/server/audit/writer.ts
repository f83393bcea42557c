import { type FileHandle, open, stat } from 'node:fs/promises';
import path from 'node:path';
import { makeDirectory } from '../../base/system/make-directory.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { type AuditHead, emptyHead } from '../../core/model/audit-head.js';
import { blockHash, sealLine } from './chain.js';
import { type AuditDirectory, ifMissing } from './directory.js';

interface OpenFile {
  readonly handle: FileHandle;
  readonly inode: number;
  head: AuditHead;
}

/**
 * Appends blocks of audit entries, each followed by its chained hash. Calls must not overlap. The writer appends only
 * to files that it created, so hashes are computed in memory and never vouch for data that someone else put on disk.
 */
export class AuditWriter {
  /** The hash and length, as of the last fsync, of each audit file that this writer created. */
  readonly synced = new Map<string, AuditHead>();
  private file: OpenFile | undefined;

  constructor(
    private readonly directory: AuditDirectory,
    private readonly onFileCreated: () => void,
  ) {}

  /** Appends one block atomically: a failed write is truncated away. */
  async append(pieces: readonly Buffer[], lines: number): Promise<void> {
    await this.closeIfDone();
    const file = this.file ?? (await this.createFile());
    const { handle, head } = file;
    const hash = pieces.reduce((sum, piece) => sum.update(piece), blockHash(head.hash)).digest('hex');
    const block = [...pieces, Buffer.from(sealLine(hash))];
    const bytes = block.reduce((sum, piece) => sum + piece.length, 0);
    try {
      const { bytesWritten } = await handle.writev(block, head.bytes);
      if (bytesWritten < bytes) throw new Error('short write to the audit log file');
    } catch (error) {
      await handle.truncate(head.bytes);
      throw error;
    }
    file.head = { ...head, hash, lines: head.lines + lines + 1, bytes: head.bytes + bytes };
  }

  async sync(): Promise<void> {
    await this.closeIfDone();
    const { file } = this;
    if (file && this.synced.get(file.head.file) !== file.head) await this.syncAt(file, file.head);
  }

  async close(): Promise<void> {
    const { file } = this;
    if (!file) return;
    this.file = undefined;
    await this.syncAt(file, { ...file.head, closed: true }).finally(() => file.handle.close());
  }

  private async syncAt({ handle }: OpenFile, head: AuditHead): Promise<void> {
    await handle.datasync();
    if (this.synced.get(head.file)?.bytes === 0) {
      const { directory } = this.directory.settings;
      for (const each of [directory, path.dirname(directory)]) await syncDirectory(each).catch(ifMissing);
    }
    this.synced.set(head.file, head);
  }

  /**
   * Closes the file if it is full, or if it was deleted, replaced or truncated, in which case further entries would be
   * lost.
   */
  private async closeIfDone(): Promise<void> {
    if (!this.file) return;
    const { head, inode } = this.file;
    const found = await stat(this.directory.pathOf(head.file)).catch(ifMissing);
    const isOurs = found?.ino === inode && found.size === head.bytes;
    if (!isOurs || head.bytes >= this.directory.settings.fileBytes) await this.close();
  }

  private async createFile(): Promise<OpenFile> {
    const { directory } = this;
    await makeDirectory(directory.settings.directory, 0o700);
    const head = emptyHead(await directory.nextName());
    const handle = await open(directory.pathOf(head.file), 'wx', 0o600);
    this.synced.set(head.file, head);
    this.file = { handle, inode: (await handle.stat()).ino, head };
    this.onFileCreated();
    return this.file;
  }
}
