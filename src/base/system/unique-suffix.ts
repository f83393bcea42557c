import { randomBytes } from 'node:crypto';

/**
 * Returns a suffix for the name of a temporary file. A process ID is not unique: a container's command has the same one
 * after a restart, and so do the other containers that share its volume.
 */
export function uniqueSuffix(): string {
  return randomBytes(6).toString('hex');
}
