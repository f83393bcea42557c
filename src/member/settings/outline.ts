/** What a client needs of a settings file. To parse and check one takes longer than a call to the cluster, so that is done only when it has changed. */

import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { readCache, writeCache } from '../../base/cache-file.js';
import { fnv1a } from '../../base/hash.js';

export interface Outline {
  /** Client addresses. */
  readonly endpoints: readonly string[];
  /** The file of the CA that the members trust. */
  readonly ca?: string | undefined;
}

const cacheName = 'settings.json';
const mostKept = 8;

/** @throws FatalError SETTINGS */
export async function outlineOf(file: string): Promise<Outline> {
  const key = keyOf(file);
  const kept = readCache(cacheName, (text) => new Map<string, Outline>(JSON.parse(text)));
  const known = key && kept?.get(key);
  if (known) return known;
  const { members, tls } = (await import('./settings.js')).loadSettings(file);
  const outline = { endpoints: members.map(({ clientAddress }) => clientAddress), ca: tls?.caFile };
  if (key && key === keyOf(file))
    writeCache(cacheName, () => JSON.stringify([...(kept ?? []), [key, outline]].slice(-mostKept)));
  return outline;
}

/** All that an outline depends on. Undefined for a pipe, which can be read only once, and for what loadSettings will complain of. */
function keyOf(file: string): string | undefined {
  try {
    const stats = statSync(file);
    if (!stats.isFile()) return undefined;
    // Not the text itself, which may hold passwords. Its hash tells apart two writes within one tick of the clock.
    return [path.resolve(file), process.env.HOME, stats.ino, stats.ctimeMs, fnv1a(readFileSync(file, 'latin1'))].join(
      '\0',
    );
  } catch {
    return undefined;
  }
}
