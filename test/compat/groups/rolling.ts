/** Upgrades three members of a release to this version one at a time under load, and then downgrades them. */

import path from 'node:path';
import { untilSucceeds } from '../../support/until.js';
import { type Checks, expectEqual } from '../checks.js';
import type { Play } from '../group.js';
import { MixedCluster } from '../mixed-cluster.js';
import { Raw } from '../raw.js';
import { Session } from '../scenario/session.js';
import { resumeSteps, scenarioMembers, writeRecords } from '../scenario/stages.js';
import { createMasterKey } from '../scenario/write.js';
import type { Version } from '../versions.js';
import { ClientLoad, expectUnharmed } from './client-load.js';
import { EtcdLoad } from './etcd-load.js';

/** A member that misses more log than this receives a Raft snapshot. */
const keptLog = '1MiB';

export async function rolling({ versions, checks }: Play): Promise<void> {
  const members = await scenarioMembers(versions.release, 3);
  const settings = { retention: { compaction: 'off', log: keptLog } };
  const cluster = new MixedCluster(versions, path.join(versions.work, 'rolling'), members, settings);
  const session = versions.release.isRecorded ? undefined : new Session(versions.new.command, cluster, 'n1');
  if (session) await createMasterKey(session);
  await cluster.up('old');
  const [old, fresh] = await Promise.all([
    ClientLoad.start(versions, 'old', cluster.endpoints),
    ClientLoad.start(versions, 'new', cluster.endpoints),
  ]);
  const etcd = new EtcdLoad(cluster.members.map(({ client }) => new Raw(versions.methods, client, false)));

  const upgrade = new Upgrade(cluster, checks);
  await upgrade.replace('n1', 'new');
  await upgrade.expectInterop('one new, two old');
  if (session) await checks.check('a new member writes every kind of record for old ones', () => writeRecords(session));
  await upgrade.lead('n3', 'an old member leads a new one');
  // n2 misses more than the log retains, so an old leader sends it a Raft snapshot. Later, a new leader sends one to an
  // old member.
  await upgrade.replace('n2', 'new', 'n3');
  await upgrade.lead('n1', 'a new member leads an old one');
  await upgrade.expectInterop('two new, one old, a new one leads');
  await upgrade.replace('n3', 'old', 'n1');
  await upgrade.replace('n3', 'new');
  await upgrade.expectInterop('all new');

  await expectUnharmed(checks, 'the old client', await old.end(), cluster.raw('n1'));
  await expectUnharmed(checks, 'the new client', await fresh.end(), cluster.raw('n1'));
  await etcd.end();
  await etcd.expectUnharmed(checks, cluster.raw('n2'));
  await checks.check('all members have the same state', () => cluster.expectSameState());

  for (const { name } of members) await upgrade.replace(name, 'old');
  await checks.check('after the downgrade all members have the same state', () => cluster.expectSameState());
  if (session)
    for (const [name, step] of Object.entries(resumeSteps(versions.release)))
      await checks.check(`after the downgrade ${name}`, () => step(session));
  await cluster.down();
}

class Upgrade {
  constructor(
    private readonly cluster: MixedCluster,
    private readonly checks: Checks,
  ) {}

  /**
   * Restarts a member with another version on the same data.
   * @param leader if given, receives more writes than the log retains while the member is down
   */
  async replace(name: string, version: Version, leader?: string): Promise<void> {
    const { cluster, checks } = this;
    const begun = await checks.check(`${name} restarts with the ${version} version on the same data`, async () => {
      const code = await cluster.stop(name);
      // Not a failure: 0.1.0 exits with 74 if it is stopped while reading its entire state.
      if (code !== 0)
        checks.note(`${name} exited with code ${code} when it was stopped: ${cluster.lastLogLines(name)}`);
      if (leader !== undefined) await cluster.overflowLog([leader]);
      cluster.start(name, version);
      await cluster.ready(name);
      return true;
    });
    const caughtUp =
      begun &&
      (await checks.check(`after that ${name} catches up`, async () => {
        await cluster.caughtUp();
        return true;
      }));
    // Abort, because every further step would only time out.
    if (!caughtUp) throw new Error(`${name} did not recover: ${cluster.lastLogLines(name)}`);
  }

  async lead(name: string, what: string): Promise<void> {
    await this.checks.check(what, () =>
      untilSucceeds(`${name} leads`, async () => {
        const transfer = 'quorate.v1.ClusterService/TransferLeadership';
        const response = await this.cluster.raw('n1').call<{ leader_name: string }>(transfer, { to: name });
        return response.leader_name === name;
      }),
    );
  }

  /** Checks the features that need members to interoperate: forwarded writes, follower reads, leases and drains. */
  async expectInterop(what: string): Promise<void> {
    const raws = this.cluster.everyRaw;
    const id = what.replaceAll(/\W+/g, '-');
    await this.checks.check(`${what}: a write by any member is read by every other`, async () => {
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
    await this.checks.check(`${what}: leases and drains work through every member`, async () => {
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
}
