import { open, rm } from 'node:fs/promises';
import { renamePath } from './platform.js';
import { uniqueSuffix } from './unique-suffix.js';

/**
 * Atomically creates or replaces a file. Only the owner can read it, because files written for users may contain
 * secrets.
 */
export async function replaceFile(target: string, content: string | Uint8Array): Promise<void> {
  const temporary = `${target}.${uniqueSuffix()}.tmp`;
  try {
    const file = await open(temporary, 'wx', 0o600);
    try {
      await file.writeFile(content);
      await file.sync();
    } finally {
      await file.close();
    }
    await renamePath(temporary, target);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    throw error;
  }
}
