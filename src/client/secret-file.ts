/** A password or token in a file. No error shows anything of what is in it. */

import { closeSync, fstatSync, openSync, readSync, type Stats } from 'node:fs';
import { QuorateError } from '../base/errors.js';
import { readPeopleText } from '../base/people-text.js';
import { shellWord } from '../base/shell-word.js';
import { isTokenSecret } from '../base/token-secret.js';
import { messageOf } from './errors.js';

export const mostSecretBytes = 16_384;

/**
 * @returns `lasts`: it can be read again, which a pipe cannot
 * @throws QuorateError INVALID_FIELD
 */
export function readSecretFile(file: string): { readonly secret: string; readonly lasts: boolean } {
  if (isTokenSecret(file)) throw refusal('a token', 'was given where the name of its file belongs');
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, 'r');
    const stats = fstatSync(descriptor);
    if (isExposed(stats))
      throw refusal(
        file,
        `is open to other users: run chmod 600 ${shellWord(file)} (for a secret that Kubernetes mounts: defaultMode 0440, and fsGroup)`,
      );
    return { secret: secretIn(beginningOf(descriptor), file), lasts: stats.isFile() };
  } catch (error) {
    throw error instanceof QuorateError ? error : refusal(file, `cannot be read: ${messageOf(error)}`);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** The one line, without its end. Spaces may be a part of a password. @throws QuorateError INVALID_FIELD */
export function secretIn(bytes: Uint8Array, source: string): string {
  if (bytes.length > mostSecretBytes) throw refusal(source, 'is too long for a password or token');
  const { text, problem } = readPeopleText(bytes);
  if (problem !== undefined) throw refusal(source, problem);
  const [secret, ...more] = text.split(/[\r\n]/).filter((line) => line.trim() !== '');
  if (secret === undefined) throw refusal(source, 'is empty');
  if (more.length > 0) throw refusal(source, 'must have one line: the password or token');
  return secret;
}

/** Root may hand a file to a group, as Kubernetes and systemd do. Windows has no such modes. */
function isExposed(stats: Stats): boolean {
  if (process.platform === 'win32' || !stats.isFile()) return false;
  return (stats.mode & (stats.uid === 0 ? 0o027 : 0o077)) !== 0;
}

function beginningOf(descriptor: number): Buffer {
  const bytes = Buffer.alloc(mostSecretBytes + 1);
  let length = 0;
  for (let read = -1; read !== 0 && length < bytes.length; length += read)
    read = readSync(descriptor, bytes, length, bytes.length - length, null);
  return bytes.subarray(0, length);
}

function refusal(source: string, problem: string): QuorateError {
  return new QuorateError('INVALID_FIELD', `${source} ${problem}`);
}
