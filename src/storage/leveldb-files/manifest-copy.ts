/**
 * A copy of the manifest: the database keeps only one, and without it nobody knows which tables count. It is behind by what the database has done since the
 * last look, which its tables and logs then show.
 */
import { appendFile, type FileHandle, open, readFile, rm } from 'node:fs/promises';

/** So much of what was copied is compared at each look: what is cut from a file to which somebody writes on is zero up to where that one went on. */
const TAIL_BYTES = 64;

export class ManifestCopy {
  /** So much of the manifest is copied. */
  length = 0;
  private tail = Buffer.alloc(0);

  constructor(
    private readonly manifest: string,
    private readonly copy: string,
  ) {}

  /** Copies what is new, or writes back what was cut. Returns whether it had to do that. */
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
      // It is a help only: begun anew when there is room.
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
