/**
 * A release at the minimum feature level cannot be told from the last one, so its members are not refused. A rolling
 * upgrade from it is unsupported, but no member may crash or diverge.
 */
import path from 'node:path';
import { EtcdLoad } from '../../etcd-load.js';
import type { Play } from '../../group.js';
import { MixedCluster } from '../../mixed-cluster.js';
import { Raw } from '../../raw.js';
import { RollingUpgrade, shortLog } from '../../rolling-upgrade.js';
import { Session } from '../../scenario/session.js';
import { scenarioMembers, writeRecords } from '../../scenario/stages.js';
import { createMasterKey } from '../../scenario/write.js';

export async function unsupportedRolling({ versions, checks }: Play): Promise<void> {
  const members = await scenarioMembers(versions.release, 3);
  const cluster = new MixedCluster(versions, path.join(versions.work, 'rolling'), members, shortLog);
  const session = new Session(versions.old.command, cluster, 'n3');
  await createMasterKey(session);
  await cluster.up('old');
  const etcd = new EtcdLoad(members.map(({ client }) => new Raw(versions.methods, client, false)));
  const upgrade = new RollingUpgrade(cluster, checks);
  try {
    await upgrade.replace('n1', 'new');
    await upgrade.lead('n3', 'an old member leads a new one');
    await checks.check('both versions apply every kind of record', () => writeRecords(session));
    // A Raft snapshot goes from an old leader to n2, and then from a new leader to n3. Only n1 keeps what it has applied.
    await upgrade.replace('n2', 'new', 'n3');
    await upgrade.lead('n2', 'a new member leads an old one');
    await upgrade.replace('n3', 'old', 'n2');
    await upgrade.replace('n3', 'new');
  } finally {
    await etcd.end();
  }
  await etcd.expectUnharmed(checks, cluster.raw('n1'));
  await checks.check('all members have the same state', () => cluster.expectSameState());
  await cluster.down();
}
