/** Most of each test is spent waiting for an election and for alarms to clear, so the tests of a group run at once. */
import { describe, expect, test } from 'vitest';
import { kvService, leaseService, maintenanceService } from '../../src/wire/proto/gen/etcd.js';
import { clusterService } from '../../src/wire/proto/gen/quorate.js';
import { instance, Rest } from '../protocols/eureka/rest.js';
import { Client as ZooKeeper } from '../protocols/zookeeper/client.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';
import { key, MiB, Site, value } from './site.js';

/** A busy host writes as little as 2 MB/s. */
const fillMs = 300_000;

let turn: Promise<unknown> = Promise.resolve();

/** Runs one test's bulk writes at a time, so that they reach the host's full rate. */
function alone<T>(write: () => Promise<T>): Promise<T> {
  const result = turn.then(write);
  turn = result.catch(() => {});
  return result;
}

describe('a disk that another program fills', () => {
  test.concurrent.for([
    ['a learner', 'n4', 1],
    ['a follower', 'n3', 0],
    ['the leader', 'n1', 0],
  ] as const)(
    'when another program fills the disk of %s, it steps aside and later returns',
    async ([_role, name, canLose], context) => {
      const site = await Site.start(context, 256, '', [name]);
      const { cluster, client } = site;
      const admin = cluster.pinned('n2');
      if (name === 'n4') {
        const { client: clientAddress, peer: peerAddress } = await cluster.prepareJoiner(name);
        await admin.cluster.addMember({ name, clientAddress, peerAddress }, { stayLearner: true });
        cluster.boot(name);
      }
      const address = cluster.member(name).client;
      await cluster.pinned(name).config.put('prod/a', '1', { timeoutMs: 60_000 });
      await admin.config.put('prod/a', '2');
      // These programs start out on the member whose disk fills up.
      const program = cluster.client(name, 'n2');
      await program.registry.register(
        { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 },
        { ttlMs: 5_000 },
      );
      const registered = await admin.registry.listInstances('prod', 'web');
      const zookeeper = await ZooKeeper.open(address, { timeoutMs: 40_000 });

      const empty = await site.fillDisk();
      await until('it has stepped aside', async () => {
        await admin.config.put('prod/b', String(performance.now()));
        return (await site.alarms()) === `aside ${name},diskfull ${name}`;
      });
      await zookeeper.closed;
      await (await zookeeper.moveTo(cluster.member('n2').client)).must('closeSession');
      // More than the disk could take.
      for (let i = 0; i < 100; i++) expect(await site.put(Buffer.from(`k${i}`))).toBe(true);
      await program.config.rollback('prod/a', 1);
      expect((await admin.cluster.status()).compactedRevision).toBe(0);
      expect((await client.call(maintenanceService.alarm, {})).alarms).toEqual([]);
      const statusOf = async (route: string) => (await fetch(`http://${address}/${route}`)).status;
      expect(await Promise.all(['livez', 'metrics', 'readyz', 'health'].map(statusOf))).toEqual([200, 200, 503, 503]);
      const survey = async () => (await fetch(`http://${cluster.member('n2').client}/api/v1/cluster`)).json();
      expect(await survey()).toMatchObject({ hasQuorum: true, canLose });
      expect((await quorate(cluster, 'status')).output).toMatch(new RegExp(`${name} +stepped aside`));
      expect(await quorate(cluster, 'doctor')).toMatchObject({
        code: 4,
        output: expect.stringContaining(`${name} has stepped aside`),
      });

      await empty();
      await site.untilAlarms('');
      expect((await cluster.pinned(name).config.get('prod/a'))?.version).toBe(3);
      expect(await survey()).toMatchObject({ canLose: 1 });
      expect(await admin.registry.listInstances('prod', 'web')).toEqual(registered);
    },
  );

  test.concurrent('a voter that has stepped aside returns when another is killed', async (context) => {
    const site = await Site.start(context, 256);
    const { cluster, client } = site;
    await site.fillDisk();
    await site.untilAlarms('aside n3,diskfull n3');
    expect(await site.put()).toBe(true);
    await cluster.kill('n1');
    await site.untilAlarms('diskfull n3');
    await client.call(kvService.deleteRange, { key });
    await until('writes are rejected', async () => !(await site.put()));
    cluster.boot('n1');
    await site.untilAlarms('aside n3,diskfull n3');
    expect(await site.put()).toBe(true);
  });

  test.concurrent('while another program fills a disk that the quorum needs, each protocol rejects growth and still keeps alive and deletes', async (context) => {
    const site = await Site.startDegraded(context, 256);
    const { cluster, client } = site;
    const address = cluster.member('n2').client;
    const consul = new Rest(`http://${address}/v1/`);
    const eureka = new Rest(`http://${address}/eureka/`);
    const zookeeper = await ZooKeeper.open(address, { timeoutMs: 40_000 });
    const { config, registry } = cluster.client('n2');
    const { ID } = await client.call(leaseService.leaseGrant, { TTL: '600' });
    await client.call(kvService.put, { key, value, lease: ID });
    await config.put('prod/a', '1');
    await registry.grant(
      { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 },
      { ttlMs: 60_000 },
    );
    await consul.must('PUT agent/service/register', { ID: 'c', Name: 'c', Check: { CheckID: 'ttl', TTL: '10m' } });
    await consul.must('PUT kv/c', '1');
    const session = JSON.parse(await consul.must('PUT session/create', { TTL: '600s', NodeChecks: [] })).ID;
    await consul.must(`PUT kv/lock?acquire=${session}`, '1');
    await eureka.register('E', 'e');
    await zookeeper.must('create', '/z', { data: '1' });

    const empty = await site.fillDisk();
    await site.untilAlarms('diskfull n3');
    await expect(config.put('prod/a', '2')).rejects.toMatchObject({
      reason: 'NO_SPACE',
      message: expect.stringContaining('the disk of n3 is almost full'),
    });
    expect(await site.put()).toBe(false);
    expect((await client.call(maintenanceService.status, {})).errors.join()).toContain('alarm:NOSPACE');
    for (const name of ['c', 'new'])
      expect((await consul.request(`PUT kv/${name}`, '2')).headers.get('x-quorate-reason')).toBe('NO_SPACE');
    const withTtl = { ID: 'new', Name: 'c', Check: { TTL: '10m', Status: 'passing' } };
    expect(await consul.status('PUT agent/service/register', withTtl)).toBe(500);
    expect(await eureka.status('POST apps/E', { instance: instance('E', 'new') })).toBe(503);
    expect(await zookeeper.code('setData', '/z', { data: '2' })).toBe('quotaExceeded');
    const metrics = await (await fetch(`http://${cluster.member('n3').client}/metrics`)).text();
    expect(metrics).toContain(`quorate_disk_reserve_bytes ${96 * MiB}\n`);

    await consul.must('PUT agent/check/pass/ttl');
    await consul.must('PUT agent/check/fail/ttl');
    await consul.must(`PUT session/renew/${session}`);
    await consul.must(`PUT kv/lock?release=${session}`, '1');
    await consul.must(`PUT session/destroy/${session}`);
    await consul.must('PUT agent/service/deregister/c');
    await consul.must('DELETE kv/c');
    await eureka.must('PUT apps/E/e');
    await eureka.must('DELETE apps/E/e');
    await zookeeper.must('delete', '/z');
    await zookeeper.must('closeSession');
    await registry.deregister({ namespace: 'prod', service: 'web', id: 'a' });
    await config.delete('prod/a');
    await client.call(leaseService.leaseRevoke, { ID });

    await empty();
    await site.untilAlarms('');
    expect(await site.put()).toBe(true);
  });
});

describe('a disk that writes fill', () => {
  test.concurrent('a voter that the data has outgrown steps aside, and returns after deletes and a compaction', async (context) => {
    const site = await Site.start(context, 256);
    const { client } = site;
    let next = 0;
    const fill = async (): Promise<void> => {
      while (next < 600) expect(await site.put(Buffer.from(`k${next++}`))).toBe(true);
    };
    await alone(() => Promise.all(Array.from({ length: 8 }, fill)));
    await site.untilAlarms('aside n3,diskfull n3');
    await client.call(kvService.deleteRange, { key: Buffer.from('k'), range_end: Buffer.from('l') });
    await client.call(clusterService.compact, {});
    await site.untilAlarms('', fillMs);
    expect(await site.freeBytes()).toBeGreaterThan(150 * MiB);
  });

  test.concurrent.for([128, 256])(
    'overwriting one key many times over does not fill disks of %i MiB',
    async (sizeMiB, context) => {
      const site = await Site.start(context, sizeMiB, '', ['n3', 'n1']);
      const { cluster } = site;
      const seen = { written: 0, rejected: 0, leastFree: Number.POSITIVE_INFINITY };
      const writer = async (): Promise<void> => {
        while (seen.written * value.length < 2 * sizeMiB * MiB && cluster.isRunning('n3')) {
          if (await site.put()) seen.written++;
          else
            await until('the disk is not full', async () => ++seen.rejected > 0 && !/full/.test(await site.alarms()));
          seen.leastFree = Math.min(seen.leastFree, await site.freeBytes());
        }
      };
      const elapsedMs = await alone(async () => {
        const startedAt = performance.now();
        await Promise.all(Array.from({ length: 16 }, writer));
        return performance.now() - startedAt;
      });
      const rate = Math.round((seen.written * value.length) / 1_000 / elapsedMs);
      console.log(`${rate} MB/s, ${seen.rejected} rejections, at least ${Math.round(seen.leastFree / MiB)} MiB free`);
      expect(cluster.output('n2')).toContain('the disk of n3 is low on space');
      // Once one small disk has room, the quorum does not need the other, so no history is given up for it.
      await until('at most one disk is low', async () => /^(disk n[13])?$/.test(await site.alarms()), 60_000, 100);
      await site.client.call(kvService.deleteRange, { key });
      await site.client.call(clusterService.compact, {});
      await site.untilAlarms('');
    },
  );

  test.concurrent('distinct keys fill the disk up to the reserve, and deleting them is enough to recover', async (context) => {
    const site = await Site.startDegraded(context, 256);
    const { client } = site;
    const all = { key: Buffer.from('k'), range_end: Buffer.from('l') };
    let next = 0;
    const fill = async (): Promise<void> => {
      while (await site.put(Buffer.from(`k${next++}`)));
    };
    await alone(() =>
      until(
        'the disk stays full',
        async () => {
          await Promise.all(Array.from({ length: 8 }, fill));
          return Number((await client.call(kvService.range, { ...all, count_only: true })).count) > 260;
        },
        fillMs,
      ),
    );
    await client.call(kvService.deleteRange, all);
    await site.untilAlarms('');
    expect(await site.put()).toBe(true);
    expect(await site.freeBytes()).toBeGreaterThan(200 * MiB);
  });

  test.concurrent('without automatic compaction, a manual one gives the space back', async (context) => {
    const site = await Site.startDegraded(context, 256, 'retention: { compaction: off }');
    const { client } = site;
    await alone(() =>
      until('the disk is full', async () => !(await site.put()) && (await site.alarms()) === 'diskfull n3', fillMs, 0),
    );
    await client.call(clusterService.compact, {});
    await site.untilAlarms('');
    expect(await site.put()).toBe(true);
  });
});
