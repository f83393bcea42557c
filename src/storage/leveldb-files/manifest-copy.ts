/**
 * Maintains a backup copy of the manifest. LevelDB keeps only one, and without it the set of live tables is unknown.
 * The copy lags by whatever LevelDB has done since the last check. Such a lag can be detected from the table and log
 * files.
 */
import { appendFile, type FileHandle, open, readFile, rm } from 'node:fs/promises';

/**
 * How many trailing bytes of the manifest are compared with its copy. Size alone is not enough, because truncating a
 * file that is still being written leaves a hole of zeros.
 */
const TAIL_BYTES = 64;

export class ManifestCopy {
  /** The number of manifest bytes copied so far. */
  length = 0;
  private tail = Buffer.alloc(0);

  constructor(
    private readonly manifest: string,
    private readonly copy: string,
  ) {}

  /** Copies new manifest data, or restores the manifest if it was truncated. Returns true if it had to be restored. */
  async follow(): Promise<boolean> {
    const handle = await open(this.manifest, 'r+');
    try {
      const from = this.length - this.tail.length;
      const found = await readFrom(handle, from);
      if (!found.subarray(0, this.tail.length).equals(this.tail)) {
        await handle.write(await readFile(this.copy), 0, this.length, 0);
        await handle.datasync();
        return true;
      }
      await this.append(found.subarray(this.tail.length));
      return false;
    } finally {
      await handle.close();
    }
  }

  private async append(added: Buffer): Promise<void> {
    if (added.length === 0) return;
    try {
      if (this.length === 0) await rm(this.copy, { force: true });
      await appendFile(this.copy, added, { mode: 0o600 });
      this.length += added.length;
      this.tail = Buffer.from(Buffer.concat([this.tail, added]).subarray(-TAIL_BYTES));
    } catch {
      // The copy is best effort. Start over on the next call.
      this.length = 0;
      this.tail = Buffer.alloc(0);
    }
  }
}

async function readFrom(handle: FileHandle, from: number): Promise<Buffer> {
  const { size } = await handle.stat();
  const buffer = Buffer.alloc(Math.max(0, size - from));
  const { bytesRead } = await handle.read(buffer, 0, buffer.length, from);
  return buffer.subarray(0, bytesRead);
}
