/** Who makes a token draws its secret, and tells the cluster only the hash: so asking twice makes one token. */
import { createHash, randomBytes } from 'node:crypto';

/** The prefix lets scanners for secrets find it. */
export function newTokenSecret(): string {
  return `qt_${randomBytes(32).toString('base64url')}`;
}

export function isTokenSecret(text: string): boolean {
  return /^qt_[\w-]{43}$/.test(text);
}

export function tokenHash(secret: string): string {
  return createHash('sha256').update(secret).digest('hex');
}
