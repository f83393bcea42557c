import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { describe, vi } from 'vitest';
import { ConsumerIdentity } from '../../../src/client/config/consumer.js';
import { cleanUp } from '../../../src/programs/region/cleanup.js';
import { runCli } from '../../cli/run-cli.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { never, Sync, test, useRegions } from './fixture.js';

useRegions();

describe.concurrent('failover', () => {
  test('lists remote instances only while no local one is healthy', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    const data = { weight: 7, zone: 'eu-a', version: '2', metadata: { tier: 'gold' }, ports: { admin: 9 } };
    await Promise.all([us.add('u'), eu.add('a', data), eu.add('b', { status: 'STARTING' })]);
    await eu.add('c', { service: 'web' });
    const replica = await sync.start();
    await sync.settle();
    expect(await us.listed()).toEqual([]);

    await us.set('u', 'DOWN');
    await expect
      .poll(() => us.copies())
      .toMatchObject([{ ...data, id: `${name}.a`, checks: [], origin: { kind: 'region', name } }]);
    await expect.poll(() => replica.metric('services_in_failover')).toBe(2);
    expect(await replica.metric('remote_instances')).toBe(2);
    expect(await replica.metric('active')).toBe(1);
    expect(await replica.metric('last_contact_timestamp_seconds')).toBeGreaterThan(Date.now() / 1_000 - 60);
    expect(await us.listed('web')).toEqual([]);
    await eu.add('a', { ...data, weight: 8 });
    await expect.poll(() => us.copies()).toMatchObject([{ weight: 8 }]);
  });

  test('fails over when all local instances expire, despite self-preservation', async ({ sync, expect }) => {
    await sync.eu.add('a');
    await Promise.all(['u', 'v', 'w'].map((id) => sync.us.add(id, {}, 1_000)));
    await sync.start();
    await expect.poll(() => sync.us.listed()).toEqual(['a UP']);
  });

  test('fails back only after a period of unbroken health', async ({ sync, expect }) => {
    const { us, eu } = sync;
    const failbackMs = 1_500;
    await eu.add('a');
    await sync.start({ timing: { failbackMs } });
    await expect.poll(() => us.listed()).toEqual(['a UP']);
    await us.add('u');
    await sync.settle();
    await us.set('u', 'DOWN');
    await expect.poll(() => us.listed()).toEqual(['a UP']);
    const recoveredAt = performance.now();
    await us.set('u', 'UP');
    await expect.poll(() => us.listed()).toEqual([]);
    expect(performance.now() - recoveredAt).toBeGreaterThanOrEqual(failbackMs);
  });

  test('does not fail back into panic mode, which would use failing instances', async ({
    sync,
    expect,
    onTestFinished,
  }) => {
    const { us, eu } = sync;
    const ports = [await freePort(), await freePort(), await freePort()];
    const servers = ports.map(() => createServer((socket) => socket.destroy()));
    onTestFinished(() => {
      for (const server of servers) server.close();
    });
    const passing = async () =>
      (await us.registry.listInstances(us.namespace, 'pay')).filter(
        (each) => !each.origin && each.health === 'PASSING',
      );
    const recover = async (at: number) => {
      servers[at]?.listen(ports[at], '127.0.0.1');
      await expect.poll(passing).toHaveLength(at + 1);
    };
    await eu.add('a');
    for (const [at, port] of ports.entries()) {
      await us.add(`u${at}`, { port, checks: [{ kind: 'tcp', intervalMs: 500, rise: 1, fall: 1 }] });
      await recover(at);
    }
    await sync.start();
    for (const server of servers) server.close();
    await expect.poll(() => us.listed()).toEqual(['a UP']);

    await recover(0);
    await sync.settle();
    expect(await us.listed()).toEqual(['a UP']);
    await recover(1);
    await expect.poll(() => us.listed()).toEqual([]);
  });

  test('fails back through a drain, and reverses it if the local instances fail again', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([eu.add('a'), eu.add('b')]);
    await sync.start();
    await expect.poll(() => us.listed()).toEqual(['a UP', 'b UP']);
    const release = await us.slowCaller();
    await us.add('u');
    await expect.poll(() => us.listed()).toEqual(['a DRAINING', 'b DRAINING']);
    await sync.settle();
    expect(await us.listed()).toEqual(['a DRAINING', 'b DRAINING']);
    await us.set('u', 'DOWN');
    await expect.poll(() => us.listed()).toEqual(['a UP', 'b UP']);
    await us.set('u', 'UP');
    release();
    await expect.poll(() => us.listed()).toEqual([]);
  });

  test('ends the drain of the last local instance only once remote ones are listed', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([us.add('u'), eu.add('a')]);
    await sync.start();
    await sync.settle();
    expect(await us.registry.drain(us.ref('u'))).toMatchObject({ subscribers: 1, acknowledged: 1 });
    expect(await us.listed()).toEqual(['a UP']);
  });

  test('acknowledges a drain at the source after the local drain, also across a takeover', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([eu.add('a'), eu.add('b')]);
    const first = await sync.start();
    await sync.start();
    await expect.poll(() => us.listed()).toEqual(['a UP', 'b UP']);
    await expect.poll(async () => (await eu.registry.listSubscribers(eu.namespace, 'pay')).current).toBe(2);
    const release = await us.slowCaller();
    expect(await eu.registry.drain(eu.ref('a'), { waitMs: 700 })).toMatchObject({ subscribers: 2, acknowledged: 0 });
    await expect.poll(() => us.listed()).toEqual(['a DRAINING', 'b UP']);
    await first.stop();
    expect((await eu.registry.drain(eu.ref('a'), { waitMs: 700 })).acknowledged).toBe(0);
    release();
    expect((await eu.registry.drain(eu.ref('a'))).missing).toEqual([]);
    expect(await us.listed()).toEqual(['b UP']);
  });

  test('extends a drain at the source for as long as local callers need', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([eu.add('a'), us.registry.putService(us.namespace, 'pay', { minDrainMs: 120_000 })]);
    await sync.start();
    await expect.poll(() => us.listed()).toEqual(['a UP']);
    const drain = () => eu.registry.drain(eu.ref('a'), { waitMs: 200 });
    await expect.poll(async () => (await drain()).remainingMs).toBeGreaterThan(60_000);
    await us.registry.putService(us.namespace, 'pay', { minDrainMs: 0 });
    await expect
      .poll(drain)
      .toEqual({ revision: expect.any(Number), subscribers: 1, acknowledged: 1, missing: [], silentMembers: [] });
  });

  test('does not loop or deadlock when two regions sync each other', async ({ sync, expect }) => {
    const { us, eu } = sync;
    const back = new Sync(eu.region, us.region, us.namespace);
    await Promise.all([us.add('u'), us.add('v'), eu.add('a'), eu.add('b')]);
    try {
      await Promise.all([sync.start({ always: true }), back.start({ always: true })]);
      await expect
        .poll(() => Promise.all([us.listed(), eu.listed()]))
        .toEqual([
          ['a UP', 'b UP'],
          ['u UP', 'v UP'],
        ]);
      const drains = await Promise.all([us.registry.drain(us.ref('u')), eu.registry.drain(eu.ref('a'))]);
      expect(drains.flatMap(({ missing }) => missing)).toEqual([]);
      // A copy of a local instance is also skipped for its address, unlike that of a third region's.
      await eu.add('asia.z', { origin: { kind: 'region', name: 'asia' } });
      await sync.settle();
      expect(await us.listed()).toEqual(['b UP']);
    } finally {
      await back.close();
    }
  });

  test('keeps remote instances through the crash of the active replica', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await eu.add('a');
    const first = await sync.start({ timing: { replicaTtlMs: 2_000 } });
    await expect.poll(() => us.listed()).toEqual(['a UP']);
    const second = await sync.start();
    const [before] = await us.copies();
    await first.crash();
    await eu.add('b');
    await second.logs('this replica is active');
    await expect.poll(() => us.copies()).toEqual([before, expect.objectContaining({ lease: before?.lease })]);
  });

  test('drains what an earlier run listed with other --services or --always', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([us.add('u'), eu.add('a'), eu.add('b', { service: 'pay2' }), eu.add('c', { service: 'pay3' })]);
    const first = await sync.start({ always: true, timing: { leaseTtlMs: never } });
    const all = () => Promise.all(['pay', 'pay2', 'pay3'].map((service) => us.listed(service)));
    await expect.poll(all).toEqual([['a UP'], ['b UP'], ['c UP']]);
    await first.stop();
    const history = await us.history();
    await sync.start({ patterns: sync.patterns('pay', 'pay3') });
    await expect.poll(all).toEqual([[], [], ['c UP']]);
    await expect
      .poll(() => [...new Set(history)].sort())
      .toEqual(['a DRAINING', 'a removed', 'b DRAINING', 'b removed']);
  });

  test('shortens long IDs, and skips an instance whose ID a local one has', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    const long = 'x'.repeat(127);
    await Promise.all([eu.add(`${long}1`), eu.add(`${long}2`), eu.add('a'), us.add(`${name}.a`, { status: 'DOWN' })]);
    const replica = await sync.start();
    await replica.logs(`another program has registered ${name}.a`);
    expect((await us.copies()).map(({ id }) => id.length)).toEqual([128, 128]);
  });
});

test('a replica is no consumer, so that its registration does not make it a canary', async ({ sync, expect }) => {
  const onRegistered = vi.spyOn(ConsumerIdentity.prototype, 'onRegistered');
  await sync.start();
  const [identity] = onRegistered.mock.contexts as ConsumerIdentity[];
  onRegistered.mockRestore();
  expect(identity?.instances).toEqual([]);
});

describe.concurrent('a replica that cannot work', () => {
  test('rejects the local cluster as its source', async ({ sync, expect }) => {
    const source = await sync.us.region.account(sync.name, ['service read *']);
    await expect(sync.start({ source })).rejects.toThrow('the source is the local cluster itself');
  });

  test('names the missing permission and its cluster', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    const narrow = [`service read ${us.namespace}/pay`];
    await expect(sync.start({ source: await eu.region.account(name, narrow) })).rejects.toThrow(
      `the token of ${name} lacks the permission "service read ${us.namespace}/pay*" in the source`,
    );
    await expect(sync.start({ cluster: await us.region.account(name, narrow) })).rejects.toThrow(
      /"service register n\d+\/pay\*" in the local cluster; .*"service register quorate-sync\/eu\d+"/,
    );
    const { token } = await us.region.account(`${name}-us`, narrow);
    const source = { endpoints: eu.region.cluster.endpoints, token, context: 'eu' };
    await expect(sync.start({ source })).rejects.toThrow('the source (context eu) rejects the sync');
  });

  test('rejects the name of a Kubernetes sync', async ({ sync, expect }) => {
    const { us, name } = sync;
    await us.add('pod', { namespace: 'quorate-sync', service: name, origin: { kind: 'kubernetes', name, id: 'uid' } });
    await expect((await sync.launch()).ended).rejects.toThrow(`a Kubernetes cluster already syncs as ${name}`);
  });

  test('takes a denied read for unknown, not for empty', async ({ sync, expect }) => {
    const { us, eu } = sync;
    await Promise.all([eu.add('a'), eu.add('b', { service: 'pay2' })]);
    const replica = await sync.start();
    await expect.poll(() => Promise.all([us.listed(), us.listed('pay2')])).toEqual([['a UP'], ['b UP']]);
    const { auth } = eu.region.admin;
    await auth.grant(replica.user, [`service read ${eu.namespace}/pay2`]);
    await auth.revoke(replica.user, [`service read ${eu.namespace}/pay*`]);
    await replica.logs('pay: at the source:');
    await eu.add('c', { service: 'pay2' });
    await expect.poll(() => us.listed('pay2')).toEqual(['b UP', 'c UP']);
    expect(await us.listed()).toEqual(['a UP']);
    expect(await replica.metric('problems')).toBe(2);
    // Failback needs nothing from the source.
    await us.add('u');
    await expect.poll(() => us.listed()).toEqual([]);
  });
});

describe.concurrent('the commands', () => {
  async function quorate({ us, name }: Sync, grants: string[], ...line: string[]) {
    const user = `${name}-cli${Math.random().toString(36).slice(2)}`;
    const { endpoints, token = '' } = await us.region.account(user, grants);
    const tokenFile = path.join(us.region.cluster.directory, user);
    writeFileSync(tokenFile, token, { mode: 0o600 });
    return runCli(['region', ...line, '--token-file', tokenFile], { endpoints });
  }

  test('status shows the active replica, the last contact and the services in failover', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    await Promise.all([eu.add('a'), eu.add('b', { service: 'pay2' }), eu.add('c', { service: 'pay3' })]);
    await us.add('v', { service: 'pay3' });
    await sync.start({ timing: { failbackMs: never } });
    await sync.start();
    await expect.poll(() => Promise.all([us.listed(), us.listed('pay2')])).toEqual([['a UP'], ['b UP']]);
    await us.add('u', { service: 'pay2' });
    const grants = [`service read quorate-sync/${name}`, `service read ${us.namespace}/pay*`];
    const { syncs } = JSON.parse((await quorate(sync, grants, 'status', '--json')).output);
    expect(syncs).toMatchObject([
      {
        name,
        active: syncs[0].replicas[0].id,
        lastContactAtMs: expect.closeTo(Date.now(), -5),
        replicas: [{ state: 'active' }, { state: 'standby' }],
        services: [
          { service: `${us.namespace}/pay`, state: 'failover', healthyLocal: 0, remote: 1 },
          { service: `${us.namespace}/pay2`, state: 'failback', healthyLocal: 1, remote: 1 },
        ],
      },
    ]);
    expect((await quorate(sync, grants, 'status')).output).toMatch(
      / 2\/2 [\s\S]*\/pay +eu\d+ +failover +0 +1 +0 +\d+s\n/,
    );
    expect(await quorate(sync, grants.slice(0, 1), 'status')).toMatchObject({ code: 6, output: '' });
  });

  test('cleanup drains and removes the copies of a stopped sync, and nothing else', async ({ sync, expect }) => {
    const { us, eu, name } = sync;
    await Promise.all([us.add('u'), eu.add('a'), us.add('asia.z', { origin: { kind: 'region', name: 'asia' } })]);
    const replica = await sync.start({ always: true });
    await until('it is copied', async () => (await us.copies()).length === 2);
    const options = { name, patterns: sync.patterns('pay*'), timing: { replicaTtlMs: 0, probeMs: 0 } };
    await expect(cleanUp(options, us.registry, new AbortController().signal)).rejects.toThrow('is still running');
    await replica.stop();
    const history = await us.history();
    const grants = [`service read quorate-sync/${name}`, `service register ${us.namespace}/pay*`];
    const { output } = await quorate(sync, grants, 'cleanup', '--name', name, '--services', `${us.namespace}/pay*`);
    expect(output).toBe('removed 1 remote instance\n');
    await expect.poll(() => [...new Set(history)]).toEqual(['a DRAINING', 'a removed']);
    expect((await us.registry.listInstances(us.namespace, 'pay')).map(({ id }) => id)).toEqual(['asia.z', 'u']);
  });

  test.for([
    ['prod', 2, 'Expected services such as'],
    ['*/pay', 2, 'Expected services such as'],
    ['prod/p*y', 2, 'Expected services such as'],
    ['quorate-sync/*', 2, 'Expected services such as'],
    ['prod/pay', 3, 'context eu not found'],
  ] as const)('sync rejects --services %s or an unknown context', async ([services, code, error], { sync, expect }) => {
    const result = await quorate(sync, [], 'sync', '--name', 'eu', '--source-context', 'eu', '--services', services);
    expect(result).toMatchObject({ code, errors: expect.stringContaining(error) });
  });
});
