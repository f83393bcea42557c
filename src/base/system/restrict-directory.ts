import { chmod, stat } from 'node:fs/promises';
import { errorMessage } from '../thrown.js';
import { platform } from './platform.js';

const groupAndOthers = 0o077;
const sticky = 0o1000;

/** Takes all access to a directory from everyone but its owner. Never rejects, and returns the reason if it fails. */
export async function restrictDirectory(directory: string): Promise<string | undefined> {
  if (!platform.hasFileModes) return undefined;
  try {
    const { mode } = await stat(directory);
    if ((mode & groupAndOthers) === 0) return undefined;
    // Other programs depend on a directory such as /tmp.
    if (mode & sticky) return 'it is a shared directory, with the sticky bit';
    await chmod(directory, mode & 0o7700);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
