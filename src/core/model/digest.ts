/** The only use of node:crypto in the core. Unlike most of that module, hashing is deterministic. */
import { createHash } from 'node:crypto';

/** Returns the hash in hex. */
export function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
