/** Measures file systems, and the files on them. */
import type { Stats, StatsFs } from 'node:fs';
import { lstat, readdir, stat, statfs } from 'node:fs/promises';
import path from 'node:path';

export interface Space {
  readonly totalBytes: number;
  readonly usedBytes: number;
  /** The space available to this process, which excludes any that is reserved for root. */
  readonly freeBytes: number;
}

export interface Volume extends Space {
  readonly device: number;
}

/** Measures the file system of an existing directory. Returns undefined if it does not report its size. */
export async function spaceOf(directory: string): Promise<Space | undefined> {
  const { blocks, bfree, bavail, bsize, frsize }: StatsFs & { frsize?: number } = await statfs(directory);
  // Blocks are counted in frsize, which older versions of Node.js omit. bsize is the preferred size of a transfer. It is
  // usually the same, but can be 256 times as large on virtiofs.
  const unit = frsize || bsize;
  if (blocks === 0) return undefined;
  return { totalBytes: blocks * unit, usedBytes: (blocks - bfree) * unit, freeBytes: bavail * unit };
}

/** Returns the volume on which a directory is, or would be created. Returns undefined if its size is unknown. */
export async function volumeOf(directory: string): Promise<Volume | undefined> {
  try {
    const { dev: device } = await stat(directory);
    const space = await spaceOf(directory);
    return space && { device, ...space };
  } catch (error) {
    const parent = path.dirname(directory);
    return (error as NodeJS.ErrnoException).code === 'ENOENT' && parent !== directory ? volumeOf(parent) : undefined;
  }
}

/** Returns a file's size without its holes. */
export function allocatedBytes({ size, blocks }: Stats): number {
  return Math.min(size, blocks * 512);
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
      bytes += found.isDirectory() ? await this.add(await pathsIn(each), lstat) : allocatedBytes(found);
    }
    return bytes;
  }
}

/** Returns the paths of a directory's entries, or none if it cannot be read. */
export async function pathsIn(directory: string): Promise<string[]> {
  return (await readdir(directory).catch(() => [])).map((name) => path.join(directory, name));
}
