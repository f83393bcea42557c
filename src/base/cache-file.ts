/** What one run of the command keeps for the next. Whatever goes wrong here costs time and nothing else. */
import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { packageFile } from './package.js';

/** In the package, with which it is removed; where that is read-only, in the user's own folder. */
function pathOf(name: string): string {
  const dist = packageFile('dist');
  try {
    accessSync(dist, constants.W_OK);
    return `${dist}/.cache/${name}`;
  } catch (error) {
    const { XDG_CACHE_HOME, HOME } = process.env;
    const caches = XDG_CACHE_HOME || (HOME && path.join(HOME, '.cache'));
    if (!caches || !path.isAbsolute(caches)) throw error;
    return path.join(caches, 'quorate', name);
  }
}

/** Only a file of the user's own: it may hold code, or say where a password is sent. @throws when there is none */
export function openCache(name: string): number {
  const file = openSync(pathOf(name), 'r');
  if (!process.geteuid || fstatSync(file).uid === process.geteuid()) return file;
  closeSync(file);
  throw new Error(`the cache ${name} is another user's`);
}

export function readCache<T>(name: string, parse: (text: string) => T): T | undefined {
  let file: number | undefined;
  try {
    file = openCache(name);
    return parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Whole or not at all, and at once: the process may be exiting. */
export function writeCache(name: string, content: () => Buffer | string): void {
  try {
    const file = pathOf(name);
    const temporary = `${file}.${process.pid}`;
    mkdirSync(path.dirname(file), { recursive: true });
    try {
      writeFileSync(temporary, content(), { flag: 'wx', mode: 0o600, flush: true });
      renameSync(temporary, file);
    } finally {
      rmSync(temporary, { force: true });
    }
  } catch {
    // The next run does the work again.
  }
}
