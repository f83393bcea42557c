import { open } from 'node:fs/promises';

/** Fsyncs a directory to make renames within it durable. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
