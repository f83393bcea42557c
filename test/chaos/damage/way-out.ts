/** Does what a member says when it refuses to start, word by word, as an operator would. */
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';

/** What was given up by that. */
export type Loss =
  /** Nothing: the others have it all. */
  | 'none'
  /** The end of the history. */
  | 'accepted'
  /** Whatever could not be read. */
  | 'unreadable';

interface Way {
  /** How a sentence names it. */
  readonly says: RegExp;
  follow(cluster: TestCluster, victim: string, directory: string): Promise<Loss>;
}

const ways: readonly Way[] = [
  {
    says: /quorate data accept-loss (\S+)/,
    async follow(cluster, _victim, directory) {
      await command(cluster, 'data', 'accept-loss', directory);
      return 'accepted';
    },
  },
  { says: /"quorate data rescue (\S+) FILE"/, follow: rescue },
  {
    says: /remove (\S+) and restart this member/,
    async follow(_cluster, _victim, directory) {
      await rm(directory, { recursive: true });
      return 'none';
    },
  },
  {
    says: /data directory (\S+?):? .*move (?:it|its data directory) aside and restart (?:it|this member)/,
    async follow(_cluster, _victim, directory) {
      await rename(directory, `${directory}.away-${Date.now()}`);
      return 'none';
    },
  },
];

/** @throws Error when the sentence names no way, or one that does not work */
export async function followWayOut(cluster: TestCluster, victim: string, sentence: string): Promise<Loss> {
  for (const { says, follow } of ways) {
    const directory = says.exec(sentence)?.[1];
    if (directory !== undefined) return follow(cluster, victim, directory);
  }
  throw new Error('it names no way out');
}

/** Saves what can be read and makes a new cluster of it, of another name as that of the lost one is known to clients. */
async function rescue(cluster: TestCluster, victim: string, directory: string): Promise<Loss> {
  const file = path.join(cluster.directory, 'rescued.snapshot');
  const rescued: { readonly complete: boolean } = JSON.parse(
    await command(cluster, 'data', 'rescue', directory, file, '--json'),
  );
  await rename(directory, `${directory}.rescued`);
  const settings = await readFile(cluster.settingsPath, 'utf8');
  await writeFile(cluster.settingsPath, settings.replace(/^cluster: .*$/m, 'cluster: rescued'));
  await command(cluster, 'snapshot', 'restore', file, '--settings', cluster.settingsPath, '--name', victim);
  return rescued.complete ? 'none' : 'unreadable';
}

async function command(cluster: TestCluster, ...line: string[]): Promise<string> {
  const { code, output, errors } = await quorate(cluster, ...line);
  if (code !== 0) throw new Error(`quorate ${line.join(' ')} ended with ${code}: ${errors.trim()}`);
  return output;
}
