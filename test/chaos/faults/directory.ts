import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';

/** Deletes a directory's contents but not the directory, which may be a mount point. */
export async function empty(directory: string): Promise<void> {
  for (const name of await readdir(directory)) await rm(path.join(directory, name), { recursive: true });
}
