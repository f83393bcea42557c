/** The settings that a new cluster begins with: the package's own cluster.yml, whose comments explain every field. */
import { readFileSync, writeFileSync } from 'node:fs';
import { parseDocument } from 'yaml';
import { packageFile } from '../base/package.js';
import { CommandError, CommandExit } from './exit-codes.js';

export interface FirstSettings {
  readonly cluster: string;
  readonly members: number;
  /** For clients of the first member. */
  readonly port: number;
}

export const usualSettings: FirstSettings = { cluster: 'quorate', members: 3, port: 7101 };
export const peerPortOffset = 100;

export function settingsText({ cluster, members, port }: FirstSettings): string {
  const document = parseDocument(readFileSync(packageFile('cluster.yml'), 'utf8'));
  const member = (i: number) => ({
    name: `n${i + 1}`,
    client: `127.0.0.1:${port + i}`,
    peer: `127.0.0.1:${port + peerPortOffset + i}`,
  });
  document.set('cluster', cluster);
  document.set(
    'members',
    Array.from({ length: members }, (_, i) => member(i)),
  );
  return document.toString();
}

/** Never over another file: its members may have data. */
export function writeSettings(file: string, text: string): void {
  try {
    writeFileSync(file, text, { flag: 'wx' });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const isThere = code === 'EEXIST';
    throw new CommandError(
      `${file} ${isThere ? 'is there already' : `cannot be written (${code})`}; "quorate init --settings FILE" writes another`,
      isThere ? CommandExit.PRECONDITION : CommandExit.FAILED,
    );
  }
}
