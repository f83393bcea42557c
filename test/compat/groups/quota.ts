/** A cluster of a release that is near its quota keeps accepting writes during and after an upgrade. */
import path from 'node:path';
import { expectEqual } from '../checks.js';
import type { Play } from '../group.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';
import type { Raw } from '../raw.js';
import { isAtLeast } from '../releases.js';

const quotaBytes = 2 ** 21;

interface Status {
  readonly data_bytes: string;
  readonly alarms: readonly unknown[];
}

export async function quota(play: Play): Promise<void> {
  await upgrade(play, 'ordinary', 8);
  await upgrade(play, 'large', 60);
}

/** @param entries the number of metadata entries per instance, of about 250 bytes each */
async function upgrade({ versions, checks }: Play, size: 'ordinary' | 'large', entries: number): Promise<void> {
  const directory = path.join(versions.work, `quota-${size}`);
  const cluster = new MixedCluster(versions, directory, await membersOnFreePorts(), { quota: '2MiB' });
  const metadata = Object.fromEntries(Array.from({ length: entries }, (_, i) => [`key${i}`, 'x'.repeat(240)]));
  let count = 0;
  const register = (raw: Raw) =>
    raw.callWithRetry('quorate.v1.RegistryService/Register', {
      instance: { namespace: 'prod', service: 'web', id: `i${count++}`, address: '127.0.0.1', port: 9, metadata },
      ttl_ms: 3_600_000,
    });
  const statusOf = (raw: Raw) => raw.callWithRetry<Status>('quorate.v1.ClusterService/Status');

  // From 0.3.0 on, a large instance is charged by size, so the ones that are registered below need room.
  const isRecharged = size === 'large' && !isAtLeast(versions.release, '0.3.0');
  const fill = size === 'large' && !isRecharged ? 0.7 : 0.9;

  await cluster.up('old');
  const first = cluster.raw('n1');
  while (Number((await statusOf(first)).data_bytes) < fill * quotaBytes)
    await Promise.all(Array.from({ length: 10 }, () => register(first)));

  for (const { name } of cluster.members) {
    await cluster.stop(name);
    cluster.start(name, 'new');
    await cluster.ready(name);
    await checks.check(`${size} instances: after the upgrade of ${name} every member accepts writes`, async () => {
      for (const raw of cluster.everyRaw) {
        await register(raw);
        await raw.callWithRetry('etcdserverpb.KV/Put', { key: Buffer.from(`key${count}`) });
        expectEqual((await statusOf(raw)).alarms, [], 'alarms');
      }
    });
  }
  await checks.check(`${size} instances: only large ones of 0.2.0 are charged more`, async () => {
    expectEqual(Number((await statusOf(first)).data_bytes) > quotaBytes, isRecharged, 'usage above the quota');
  });
  await checks.check(`${size} instances: all members have the same state`, () => cluster.expectSameState());
  await cluster.down();
}
