/** The file of master keys: a name and 32 bytes in base64 on each line. No message repeats anything that stands in it. */
import { readFileSync, statSync } from 'node:fs';
import { limits } from '../../base/limits.js';
import { readPeopleText } from '../../base/people-text.js';
import { MasterKey, newKey } from './cipher.js';

/** Too short for a key that has got into its place: names are shown. */
export const masterKeyName = /^[A-Za-z0-9][\w.-]{0,31}$/;
export const masterKeyNameRule = 'up to 32 letters, digits, ".", "_" and "-", the first a letter or digit';
const base64Key = /^[A-Za-z0-9+/]{43}=$/;
/** Its group may read it: that is how Kubernetes hands a file to a process. */
const forbiddenModes = 0o026;

export interface KeyFile {
  readonly text: string;
  readonly keys: readonly MasterKey[];
  /** Why there are no keys, as a sentence; empty: the file was read. */
  readonly problem: string;
}

export function readKeyFile(file: string): KeyFile {
  try {
    const text = textOf(file);
    return { text, keys: keysIn(text), problem: '' };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const unread = code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`;
    return { text: '', keys: [], problem: `${file} ${code ? unread : message}` };
  }
}

export function withNewKey(text: string, name: string): string {
  const before =
    text.trimEnd() || '# Master keys of Quorate. Without them its secrets are lost, also those in snapshots.';
  return `${before}\n${name} ${newKey().toString('base64')}\n`;
}

function textOf(file: string): string {
  const stats = statSync(file);
  if (!stats.isFile()) throw new Error('is no file');
  if (stats.size > limits.keyFileBytes) throw new Error(`has more than ${limits.keyFileBytes} bytes`);
  if (process.platform !== 'win32' && stats.mode & forbiddenModes)
    throw new Error('is open to other users: run "chmod 600" on it');
  const { text, problem } = readPeopleText(readFileSync(file));
  if (problem !== undefined) throw new Error(problem);
  return text;
}

function keysIn(text: string): MasterKey[] {
  const keys = new Map<string, MasterKey>();
  for (const [i, line] of text.split(/\r\n?|\n/).entries()) {
    const [name = '', key = '', more] = line.replace(/#.*/, '').trim().split(/\s+/);
    if (name === '') continue;
    if (!masterKeyName.test(name) || !base64Key.test(key) || more !== undefined)
      throw new Error(`must have a name (${masterKeyNameRule}) and 32 bytes in base64 on line ${i + 1}`);
    if (keys.has(name)) throw new Error(`repeats the name of an earlier key on line ${i + 1}`);
    keys.set(name, new MasterKey(name, Buffer.from(key, 'base64')));
  }
  return [...keys.values()];
}
