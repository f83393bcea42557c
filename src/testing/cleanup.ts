/** Temporary directories that do not outlive this process. */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { forgetLeftover, noteLeftover } from '../base/system/leftovers.js';

/** Creates a directory that is removed when this process exits, at the latest. */
export function temporaryDirectory(prefix = 'quorate-', parent = tmpdir()): string {
  const directory = mkdtempSync(path.resolve(parent, prefix));
  noteLeftover(directory);
  return directory;
}

export async function removeDirectory(directory: string): Promise<void> {
  await rm(directory, { recursive: true, force: true, maxRetries: 3 });
  forgetLeftover(directory);
}
