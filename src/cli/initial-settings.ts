/** Generates the initial settings from the package's cluster.yml, and keeps its comments. */

import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { parseDocument } from 'yaml';
import { packageFile } from '../base/package.js';
import { describeFileError } from '../base/system/file-errors.js';
import { loadSettings } from '../member/settings/settings.js';
import { CommandError, CommandExit } from '../terminal/exit-codes.js';

export interface InitialSettings {
  readonly cluster: string;
  readonly members: number;
  /** The client port of the first member. */
  readonly port: number;
}

export const defaultSettings: InitialSettings = { cluster: 'quorate', members: 3, port: 7101 };
export const peerPortOffset = 100;

export function settingsText({ cluster, members, port }: InitialSettings, data?: string): string {
  const document = parseDocument(readFileSync(packageFile('cluster.yml'), 'utf8'));
  const member = (i: number) => ({
    name: `n${i + 1}`,
    client: `127.0.0.1:${port + i}`,
    peer: `127.0.0.1:${port + peerPortOffset + i}`,
  });
  document.set('cluster', cluster);
  if (data !== undefined) document.set('data', data);
  document.set(
    'members',
    Array.from({ length: members }, (_, i) => member(i)),
  );
  return document.toString();
}

/** Larger YAML files, such as a package manager's lock file, take seconds to parse and describe no cluster. */
const maxSettingsBytes = 64 * 1024;

/**
 * Returns a data directory named after the file, if another cluster in its folder uses the default one. A file with the
 * same ports describes the same cluster, whose data must stay in use.
 */
export async function separateDataFor(file: string, { port }: InitialSettings): Promise<string | undefined> {
  const { dir: folder, name } = path.parse(path.resolve(file));
  const usesDefault = (other: string): boolean => {
    try {
      const stats = statSync(path.join(folder, other));
      if (!stats.isFile() || stats.size > maxSettingsBytes) return false;
      const { directory, members } = loadSettings(path.join(folder, other));
      const isSameCluster = members.some(({ clientAddress }) => clientAddress.endsWith(`:${port}`));
      return directory === path.join(folder, 'data') && !isSameCluster;
    } catch {
      return false;
    }
  };
  // Writing the file reports an unusable folder.
  const names = await readdir(folder).catch(() => []);
  return names.some((each) => /\.ya?ml$/.test(each) && usesDefault(each)) ? `data-${name}` : undefined;
}

/** Never overwrites an existing settings file, because its members may have data. */
export function writeSettings(file: string, text: string): void {
  try {
    writeFileSync(file, text, { flag: 'wx' });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const exists = code === 'EEXIST';
    throw new CommandError(
      `${file} ${exists ? 'already exists' : `cannot be written (${describeFileError(error)})`}; use "quorate init --settings FILE" to write another file`,
      exists ? CommandExit.PRECONDITION : CommandExit.FAILED,
    );
  }
}
