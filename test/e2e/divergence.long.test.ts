/** Divergence between real members, and shutdown while a member's state is being hashed. */
import { crc32 } from 'node:zlib';
import { afterEach, expect, it } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { uncoveredBytes } from '../../src/storage/schema.js';
import { withRaw } from '../storage/directories.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { expectEqualStates } from '../support/equal-states.js';
import { until } from '../support/until.js';

const marker = 'a value that is easy to find';

let cluster: TestCluster;
afterEach(() => cluster.stop());

/** Modifies a value on a stopped member's disk and fixes up its checksum. */
async function tamper(directory: string): Promise<void> {
  await withRaw(directory, async (db) => {
    for await (const [key, stored] of db.iterator({ gte: Buffer.from('M'), lt: Buffer.from('N') })) {
      const at = stored.indexOf(marker);
      if (at < 0) continue;
      const value = Buffer.from(stored);
      value.write('A', at);
      const end = value.length - 4;
      value.writeUInt32BE(crc32(value.subarray(0, end), crc32(key.subarray(uncoveredBytes(key)))), end);
      await db.put(key, value);
      return;
    }
    throw new Error('there is no such value');
  });
}

it("a value modified on one member's disk is detected, and repaired by following the alarm", async () => {
  cluster = await TestCluster.start({ limits: { comparePauseMs: 1_000 } });
  const diverged = cluster.others(await cluster.leader())[0] as string;
  const client = cluster.client();
  for (let i = 0; i < 20; i++) await client.config.put(`many/key-${i}`, `${i} is ${marker}`);
  await expectEqualStates(cluster);
  expect(await cluster.signal(diverged, 'SIGTERM')).toBe(ExitCode.OK);
  await tamper(cluster.dataDirectory(diverged));
  cluster.boot(diverged);
  const alarmsOf = async (name: string) => (await cluster.pinned(name).cluster.status()).alarms;
  const { message } = await until('it is found', async () => (await alarmsOf(diverged).catch(() => []))[0], 60_000);
  expect(message).toContain(`stop ${diverged}, move its data directory away and restart it`);
  for (const { name } of cluster.members)
    await until('all members report it', async () => (await alarmsOf(name)).some(({ member }) => member === diverged));
  expect(await quorate(cluster, 'status', '--timeout', '30s')).toMatchObject({
    code: 5,
    errors: expect.stringContaining(`see the corrupt alarm of ${diverged}`),
  });
  const readyz = async () => (await fetch(`http://${cluster.member(diverged).client}/readyz`)).status;
  expect(await readyz()).toBe(503);
  // The other members serve the diverged member's clients.
  expect((await cluster.client().config.get('many/key-1'))?.text()).toContain(marker);
  await cluster.signal(diverged, 'SIGTERM');
  await cluster.removeData(diverged);
  cluster.boot(diverged);
  await until('alarm cleared', async () => (await alarmsOf(diverged).catch(() => [undefined])).length === 0, 60_000);
  await until('it is ready', async () => (await readyz()) === 200);
}, 180_000);

it('a member exits with 0 while its state hash is being computed', async () => {
  cluster = await TestCluster.start({ members: 1 });
  const { name } = cluster.members[0] ?? { name: '' };
  const client = cluster.client();
  const value = 'x'.repeat(500_000);
  for (let i = 0; i < 60; i++) await client.config.put(`large/key-${i}`, value);
  for (let i = 0; i < 100; i++) client.cluster.status({ withStateHash: true }).catch(() => undefined);
  await client.cluster.members();
  expect(await cluster.signal(name, 'SIGTERM')).toBe(ExitCode.OK);
  expect(cluster.output(name)).not.toContain('check the disk');
}, 180_000);
