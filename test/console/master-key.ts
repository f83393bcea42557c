import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { withNewKey } from '../../src/server/secrets/key-file.js';
import type { TestCluster } from '../support/cluster.js';

export async function giveMasterKey(cluster: TestCluster): Promise<void> {
  await writeFile(path.join(cluster.directory, 'secrets.keys'), withNewKey('', 'k1'), { mode: 0o600 });
  await cluster.client().secrets.use('k1');
}
