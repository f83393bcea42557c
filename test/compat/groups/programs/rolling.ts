/** Upgrades three members of the last release to this version one at a time under load, and then downgrades them. */

import path from 'node:path';
import { untilSucceeds } from '../../../support/until.js';
import { type Checks, expectEqual } from '../../checks.js';
import { EtcdLoad } from '../../etcd-load.js';
import type { Play } from '../../group.js';
import { MixedCluster } from '../../mixed-cluster.js';
import { Raw } from '../../raw.js';
import { RollingUpgrade, shortLog } from '../../rolling-upgrade.js';
import { renewZooKeeperSession } from '../../scenario/resume.js';
import { Session } from '../../scenario/session.js';
import { resumeSteps, scenarioMembers, writeRecords } from '../../scenario/stages.js';
import { createMasterKey } from '../../scenario/write.js';
import { ClientLoad, expectUnharmed } from './client-load.js';

export async function rolling({ versions, checks }: Play): Promise<void> {
  const members = await scenarioMembers(versions.release, 3);
  const cluster = new MixedCluster(versions, path.join(versions.work, 'rolling'), members, shortLog);
  // Each version's CLI is used while n1 runs the other version.
  const oldCli = new Session(versions.old.command, cluster, 'n1');
  const newCli = new Session(versions.new.command, cluster, 'n1', oldCli.values);
  await createMasterKey(oldCli);
  await cluster.up('old');
  await cluster.untilLevel(versions.release.level);
  const [old, fresh] = await Promise.all([
    ClientLoad.start(versions, 'old', cluster.endpoints),
    ClientLoad.start(versions, 'new', cluster.endpoints),
  ]);
  const etcd = new EtcdLoad(cluster.members.map(({ client }) => new Raw(versions.methods, client, false)));

  const upgrade = new RollingUpgrade(cluster, checks);
  await upgrade.replace('n1', 'new');
  await expectInterop(cluster, checks, 'one new, two old');
  await checks.check('a new member writes every kind of record for old ones', () => writeRecords(oldCli));
  await renewZooKeeperSession(oldCli);
  await upgrade.lead('n3', 'an old member leads a new one');
  // n2 misses more than the log retains, so an old leader sends it a Raft snapshot. Later, a new leader sends one to an
  // old member.
  await upgrade.replace('n2', 'new', 'n3');
  await upgrade.lead('n1', 'a new member leads an old one');
  await expectInterop(cluster, checks, 'two new, one old, a new one leads');
  await renewZooKeeperSession(oldCli);
  await upgrade.replace('n3', 'old', 'n1');
  await upgrade.replace('n3', 'new');
  await expectInterop(cluster, checks, 'all new');

  await expectUnharmed(checks, 'the old client', await old.end(), cluster.raw('n1'));
  await expectUnharmed(checks, 'the new client', await fresh.end(), cluster.raw('n1'));
  await etcd.end();
  await etcd.expectUnharmed(checks, cluster.raw('n2'));
  await checks.check('all members have the same state', () => cluster.expectSameState());

  await renewZooKeeperSession(oldCli);
  for (const { name } of members) await upgrade.replace(name, 'old');
  await renewZooKeeperSession(oldCli);
  await checks.check('after the downgrade all members have the same state', () => cluster.expectSameState());
  for (const [name, step] of Object.entries(resumeSteps(versions.release)))
    await checks.check(`after the downgrade ${name}`, () => step(newCli));
  await cluster.down();
}

/** Checks the features that need members to interoperate: forwarded writes, follower reads, leases and drains. */
async function expectInterop(cluster: MixedCluster, checks: Checks, what: string): Promise<void> {
  const raws = cluster.everyRaw;
  const id = what.replaceAll(/\W+/g, '-');
  await checks.check(`${what}: a write by any member is read by every other`, async () => {
    for (const [i, writer] of raws.entries()) {
      const name = { namespace: 'across', key: `${id}/${i}` };
      await writer.callWithRetry('quorate.v1.ConfigService/Put', { ...name, value: Buffer.from(`${id}${i}`) });
      for (const reader of raws) {
        const { document } = await reader.callWithRetry<{ document: { value: Buffer } }>(
          'quorate.v1.ConfigService/Get',
          name,
        );
        expectEqual(document.value.toString(), `${id}${i}`);
      }
    }
  });
  await checks.check(`${what}: leases and drains work through every member`, async () => {
    const drainThrough = async (raw: Raw, i: number) => {
      const other = raws[(i + 1) % raws.length] ?? raw;
      const instance = { namespace: 'across', service: `${id}-${i}`, id: 'i1' };
      const { lease } = await raw.callWithRetry<{ lease: string }>('quorate.v1.RegistryService/Register', {
        instance: { ...instance, address: '127.0.0.1', port: 9 },
        ttl_ms: 60_000,
      });
      const keepAlive = 'quorate.v1.RegistryService/KeepAlive';
      const [kept] = await other.stream<{ ttl_ms: string }>(keepAlive, { lease }, (all) => all.length === 1);
      expectEqual(kept?.ttl_ms, '60000', 'ttl');
      // A follower may not have reconnected yet to a member that was just restarted.
      await untilSucceeds('a drain reaches every member', async () => {
        const drained = await other.callWithRetry<{ silent_members: string[] }>('quorate.v1.RegistryService/Drain', {
          ...instance,
          wait_ms: 20_000,
        });
        expectEqual(drained.silent_members, [], 'the list of unreachable members');
        return true;
      });
      await raw.call('quorate.v1.RegistryService/Deregister', { ...instance, lease });
    };
    // Each drain mostly waits.
    await Promise.all(raws.map(drainThrough));
  });
}
