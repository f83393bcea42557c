/** Measures file systems, and the files on them. */
import { lstat, readdir, stat, statfs } from 'node:fs/promises';
import path from 'node:path';

export interface Volume {
  readonly device: number;
  readonly totalBytes: number;
  readonly usedBytes: number;
  /** The space available to this process, which excludes any that is reserved for root. */
  readonly freeBytes: number;
}

/** Returns the volume on which a directory is, or would be created. Returns undefined if its size is unknown. */
export async function volumeOf(directory: string): Promise<Volume | undefined> {
  try {
    const { dev: device } = await stat(directory);
    const { blocks, bfree, bavail, bsize } = await statfs(directory);
    if (blocks === 0) return undefined;
    return { device, totalBytes: blocks * bsize, usedBytes: (blocks - bfree) * bsize, freeBytes: bavail * bsize };
  } catch (error) {
    const parent = path.dirname(directory);
    return (error as NodeJS.ErrnoException).code === 'ENOENT' && parent !== directory ? volumeOf(parent) : undefined;
  }
}

/**
 * Adds up the sizes of files on one device. Each file is counted once, whatever its number of names. Files that cannot
 * be read are skipped, and only one operation is in flight, so that a hung mount blocks at most one thread.
 */
export class FileSizes {
  private readonly seen = new Set<number>();

  constructor(private readonly device: number) {}

  /** Returns the size of the files at or below these paths that no earlier call has counted. */
  async add(paths: readonly string[], inspect = stat): Promise<number> {
    let bytes = 0;
    for (const each of paths) {
      const found = await inspect(each).catch(() => undefined);
      if (found?.dev !== this.device || this.seen.has(found.ino)) continue;
      this.seen.add(found.ino);
      bytes += found.isDirectory() ? await this.add(await pathsIn(each), lstat) : found.size;
    }
    return bytes;
  }
}

/** Returns the paths of a directory's entries, or none if it cannot be read. */
export async function pathsIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(() => [])).map((name) => path.join(directory, name));
}
