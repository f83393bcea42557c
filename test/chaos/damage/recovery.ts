/** Follows the instructions in a member's startup error literally, as an operator would. */
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';

/** The data lost by a recovery. */
export type Loss =
  /** No loss: the other members have all the data. */
  | 'none'
  /** The end of the history is lost. */
  | 'accepted'
  /** The unreadable records are lost. */
  | 'unreadable';

interface Recovery {
  /** Matches the instructions in the error message. */
  readonly says: RegExp;
  follow(cluster: TestCluster, victim: string, directory: string): Promise<Loss>;
}

const recoveries: readonly Recovery[] = [
  {
    says: /quorate data accept-loss (\S+)/,
    async follow(cluster, _victim, directory) {
      await command(cluster, 'data', 'accept-loss', directory);
      return 'accepted';
    },
  },
  { says: /"quorate data rescue (\S+) FILE"/, follow: rescue },
  {
    says: /remove (\S+) and restart n\d/,
    async follow(_cluster, _victim, directory) {
      await rm(directory, { recursive: true });
      return 'none';
    },
  },
  {
    says: /data directory (\S+?):? .*move (?:it|its data directory) aside and restart (?:it|n\d)/,
    async follow(_cluster, _victim, directory) {
      await rename(directory, `${directory}.away-${Date.now()}`);
      return 'none';
    },
  },
];

/** @throws Error if the message has no recovery instructions, or they do not work */
export async function followInstructions(cluster: TestCluster, victim: string, message: string): Promise<Loss> {
  for (const { says, follow } of recoveries) {
    const directory = says.exec(message)?.[1];
    if (directory !== undefined) return follow(cluster, victim, directory);
  }
  throw new Error('the error message has no recovery instructions');
}

/** Rescues the readable data and restores it as a new cluster. */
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
  if (code !== 0) throw new Error(`quorate ${line.join(' ')} exited with code ${code}: ${errors.trim()}`);
  return output;
}
