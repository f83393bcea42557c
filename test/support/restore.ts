/** Replaces a cluster at its addresses, under its running clients. */
import { assert } from '../../src/base/assert.js';
import type { BootOptions, TestCluster } from './cluster.js';
import { quorate } from './command.js';

export async function saveBackup(cluster: TestCluster, file: string): Promise<void> {
  const { code, errors } = await quorate(cluster, 'backup', 'save', file);
  assert(code === 0, errors);
}

/** Restores a backup with the cluster's own settings. */
export async function restoreInPlace(cluster: TestCluster, file: string, options?: BootOptions): Promise<void> {
  const restore = async () => {
    const { code, errors } = await quorate(cluster, 'backup', 'restore', file);
    assert(code === 0, errors);
  };
  await replace(cluster, restore, options);
}

/** Starts the cluster again under its name, with no data. */
export function recreate(cluster: TestCluster): Promise<void> {
  return replace(cluster, async () => {});
}

async function replace(cluster: TestCluster, prepare: () => Promise<void>, options?: BootOptions): Promise<void> {
  for (const { name } of cluster.members) {
    await cluster.kill(name);
    await cluster.removeData(name);
  }
  await prepare();
  for (const { name } of cluster.members) cluster.boot(name, options);
  await cluster.leader();
}
