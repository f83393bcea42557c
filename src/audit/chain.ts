/** The chain of hashes in a file. A block of lines ends with a seal: the SHA-256 of the seal before it (hex; nothing for the first) and of its lines. */
import { createHash, type Hash } from 'node:crypto';

export function blockHash(previous: string): Hash {
  return createHash('sha256').update(previous);
}

export function sealLine(hash: string): string {
  return `{"seal":"${hash}"}\n`;
}
