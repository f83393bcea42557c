/** A member of 0.2.0 does not check its own key file, so upgraded members raise the alarm for it. */

import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { withNewKey } from '../../../src/server/secrets/key-file.js';
import { untilSucceeds } from '../../support/until.js';
import type { Play } from '../group.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';

interface Status {
  readonly alarms: readonly { readonly kind: string; readonly member: string }[];
}

export async function masterKey({ versions, checks }: Play): Promise<void> {
  const directory = path.join(versions.work, 'master-key');
  const cluster = new MixedCluster(versions, directory, await membersOnFreePorts());
  const file = (name: string) => path.join(directory, name);
  const keys = withNewKey('', 'k1');
  const untilAlarms = (expected: string) =>
    untilSucceeds(`n1 reports "${expected}"`, async () => {
      const { alarms } = await cluster.raw('n1').callWithRetry<Status>('quorate.v1.ClusterService/Status');
      return alarms.map(({ kind, member }) => `${kind} ${member}`).join() === expected;
    });

  writeFileSync(file('secrets.keys'), keys, { mode: 0o600 });
  await cluster.up('old');
  await cluster.raw('n1').callWithRetry('quorate.v1.SecretService/UseMasterKey', { name: 'k1' });
  const settings = JSON.parse(readFileSync(file('cluster.yml'), 'utf8'));
  writeFileSync(file('other.yml'), JSON.stringify({ ...settings, secrets: { keys: 'other.keys' } }));
  await cluster.stop('n1');
  cluster.start('n1', 'new');
  await cluster.ready('n1');
  await cluster.stop('n3');
  cluster.start('n3', 'old', ['--settings', file('other.yml')]);

  await checks.check('an upgraded member reports an old one that lacks the master key', async () => {
    await untilAlarms('masterkey n3');
    writeFileSync(file('other.keys'), keys, { mode: 0o600 });
    await untilAlarms('');
  });
  await cluster.down();
}
