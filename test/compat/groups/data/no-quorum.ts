/**
 * One member of a killed cluster starts with this version and finds no quorum. Its operator can save its data, and can
 * go back to the release.
 */
import { copyFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { MIN_LEVEL } from '../../../../src/base/levels.js';
import { packageVersion } from '../../../../src/base/package.js';
import { until, untilSucceeds } from '../../../support/until.js';
import { expectEqual } from '../../checks.js';
import { expectContains } from '../../difference.js';
import type { Play } from '../../group.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { request } from '../../request.js';
import { type Crash, crash } from './crash.js';
import { expectInHistory, expectWritten, type Write } from './writers.js';

const remedy = /stop all members/i;

export async function noQuorum(play: Play): Promise<void> {
  const { versions, checks } = play;
  const crashed = await crash(versions, 'no-quorum');
  const { cluster, leader: upgraded, acknowledged } = crashed;
  const others = cluster.names.filter((name) => name !== upgraded);
  try {
    await runAlone(play, crashed);
    await checks.check('data rescue saves every acknowledged write', async () => {
      await cluster.cliOrThrow('new', `data rescue data/${upgraded} rescued`);
      await expectRestorable(cluster, 'rescued', acknowledged);
    });

    // The release must find the writes in this directory, because its only peer is the one that trailed.
    await checks.check('the release opens the directory again, with every acknowledged write', async () => {
      for (const name of [upgraded, crashed.trailing]) cluster.start(name, 'old');
      await cluster.ready(upgraded);
      await expectInHistory(cluster.raw(upgraded), acknowledged);
    });
    if (versions.release.level < MIN_LEVEL) await refuseOldPeers(play, crashed, others);
  } finally {
    await cluster.down();
  }
}

async function runAlone({ checks }: Play, { cluster, leader: name, acknowledged }: Crash): Promise<void> {
  const address = cluster.address(name);
  const probe = async (path: string) => (await request(address, { method: 'GET', path })).status;
  cluster.start(name, 'new');
  await checks.check('alone, the member is live but not ready', async () => {
    await untilSucceeds('it is live', async () => !cluster.isRunning(name) || (await probe('/livez')) === 200, 60_000);
    expectEqual(cluster.isRunning(name), true, `${cluster.lastLogLines(name)}: whether it runs`);
    expectEqual(await probe('/readyz'), 503, 'the status of /readyz');
  });
  await checks.check('alone, status shows the member', async () => {
    const { code, output, errors } = await cluster.cli('new', 'status --json --timeout 5s', address);
    expectEqual(code, 5, `${errors}: exit code`);
    const { members } = z.object({ members: z.array(z.looseObject({ name: z.string() })) }).parse(JSON.parse(output));
    expectContains(
      members.find((each) => each.name === name),
      { version: packageVersion() },
    );
  });
  await checks.check('alone, the member saves what it has applied as a backup', async () => {
    const saved = await cluster.cliOrThrow('new', 'backup save saved --stale --json', address);
    const { revision } = z.object({ revision: z.number() }).parse(JSON.parse(saved));
    const applied = acknowledged.filter((write) => write.revision <= revision);
    checks.note(`the backup has ${applied.length} of ${acknowledged.length} writes`);
    await expectRestorable(cluster, 'saved', applied);
  });
  await checks.check('alone, the member stops cleanly', async () =>
    expectEqual(await cluster.stop(name), 0, 'exit code'),
  );
}

/** Restores a backup in the cluster's directory as a new cluster, which must have the writes. */
async function expectRestorable(source: MixedCluster, file: string, writes: readonly Write[]): Promise<void> {
  const { versions } = source;
  const cluster = new MixedCluster(versions, path.join(versions.work, `restored-${file}`), await membersOnFreePorts(1));
  copyFileSync(path.join(source.directory, file), path.join(cluster.directory, file));
  try {
    await cluster.cliOrThrow('new', `backup restore ${file}`);
    await cluster.up('new');
    await expectWritten(cluster, 'n1', writes);
  } finally {
    await cluster.down();
  }
}

/** Attempts a rolling upgrade from a release below the minimum feature level. */
async function refuseOldPeers(
  { checks }: Play,
  { cluster, leader: upgraded }: Crash,
  others: readonly string[],
): Promise<void> {
  await checks.check('beside members of the release, the member refuses them and logs the remedy', async () => {
    await cluster.stop(upgraded);
    for (const name of others) if (!cluster.isRunning(name)) cluster.start(name, 'old');
    const leader = await cluster.leader(others);
    cluster.start(upgraded, 'new');
    await until('it logs the remedy', () => remedy.test(cluster.log(upgraded)), 60_000);
    await cluster.raw(leader).callWithRetry('etcdserverpb.KV/Put', { key: Buffer.from('without') });
    expectEqual((await cluster.status(upgraded)).leader_name, '', 'its leader');
  });
  await checks.check('with the release, it rejoins them', async () => {
    await cluster.stop(upgraded);
    cluster.start(upgraded, 'old');
    await cluster.ready(upgraded);
    await cluster.expectSameState();
  });
}
