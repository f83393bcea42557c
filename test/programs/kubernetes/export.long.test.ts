/** Pods become instances. */

import { writeFileSync } from 'node:fs';
import { describe } from 'vitest';
import { runCli } from '../../cli/run-cli.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { FakeApiServer, reject } from './fake-api-server.js';
import { exported, imported, pod, terminating, test, unready, useCluster } from './fixture.js';

useCluster();

describe.concurrent('an exported Service', () => {
  test("follows its pods' lives, and never uses health for them", async ({ site, expect }) => {
    // The check would fail, because nothing listens on this loopback port.
    const check = { kind: 'tcp', port: await freePort(), intervalMs: 500, fall: 1 } as const;
    await site.admin.registry.putService(site.name, 'web', { checks: [check] });
    const local = { name: 'web-1', ip: '127.0.0.1', zone: 'a' };
    site.export('web', [{ ...local, conditions: unready }]);
    site.start();
    await expect.poll(() => site.statuses()).toEqual(['web-1 STARTING']);
    site.slice('web-a', [local]);
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
    await site.outside('checked', '127.0.0.1', { service: 'web' });
    await until('the check fails', async () => (await site.instances()).some(({ health }) => health === 'FAILING'));
    await site.admin.registry.deregister({ namespace: site.name, service: 'web', id: 'checked' });
    expect(await site.instances()).toMatchObject([
      {
        address: '127.0.0.1',
        port: 8080,
        ports: { http: 8080 },
        zone: 'a',
        health: 'PASSING',
        metadata: { k8s_namespace: 'prod', k8s_service: 'web' },
        origin: { kind: 'kubernetes', name: site.name, id: site.api.clusterId },
      },
    ]);
    // With publishNotReadyAddresses, `ready` stays true.
    site.slice('web-a', [{ ...local, conditions: { ...unready, ready: true } }]);
    await expect.poll(() => site.statuses()).toEqual(['web-1 DOWN']);
    site.slice('web-a', [{ ...local, conditions: { ...terminating, ready: true } }]);
    await expect.poll(() => site.statuses()).toEqual(['web-1 DRAINING']);
    site.slice('web-a', []);
    await expect.poll(() => site.statuses()).toEqual([]);
    // The lease has ended with its last instance.
    site.slice('web-a', [{ ...local, conditions: { ready: true } }]);
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
  });

  test('adds before it removes, and drains an instance that vanishes', async ({ site, expect }) => {
    site.export('web', [pod(1)]);
    site.start();
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
    const view = site.admin.registry.view(site.name, 'web', { subscriber: false });
    await view.ready();
    const seen: string[] = [];
    view.onChange(() =>
      seen.push([...view.current.values()].map(({ address, status }) => `${address} ${status}`).join()),
    );
    site.slice('web-a', [pod(2)]);
    await until('the old pod is gone', () => seen.at(-1) === '10.1.0.2 UP');
    view.close();
    expect(seen).toEqual(['10.1.0.1 UP,10.1.0.2 UP', '10.1.0.1 DRAINING,10.1.0.2 UP', '10.1.0.2 UP']);
  });

  test('merges its slices by pod, in its first IP family', async ({ site, expect }) => {
    site.service('web', exported, { ipFamilies: ['IPv6', 'IPv4'] });
    const long = { name: 'x'.repeat(200), ip: 'fd00::3' };
    site.slice('web-a', [pod(1), pod(2)]);
    site.slice(
      'web-b',
      [
        { ...pod(1), ip: 'fd00::1' },
        { ...pod(2), ip: 'fd00::2' },
      ],
      { addressType: 'IPv6' },
    );
    site.slice('web-c', [{ ...pod(2, terminating), ip: 'fd00::2' }, long], { addressType: 'IPv6' });
    site.slice('web-d', [], { addressType: 'IPv6' });
    site.start();
    const summary = async () => (await site.instances()).map(({ address, status }) => `${address} ${status}`);
    await expect.poll(summary).toEqual(['fd00::1 UP', 'fd00::2 DRAINING', 'fd00::3 UP']);
    const instances = await site.instances();
    expect([instances[2]?.id.length, new Set(instances.map(({ lease }) => lease)).size]).toEqual([128, 1]);
  });

  test('takes its name, port, version and metadata from annotations', async ({ site, expect }) => {
    const annotations = {
      'quorate/name': 'Shop',
      'quorate/port': '90',
      'quorate/version-label': 'v',
      'quorate/labels': 'a, b',
    };
    const ports = (http: number, grpc: number) => ({
      ports: [
        { name: 'http', port: http },
        { name: 'grpc', port: grpc },
      ],
    });
    site.export('plain', [pod(9)]);
    site.start();
    await site.settle();
    expect(site.api.requests.filter(({ collection }) => collection === 'prod/pods')).toEqual([]);
    site.service('web', exported, ports(80, 90), annotations);
    site.api.put('prod/pods', { metadata: { name: 'web-1', labels: { app: 'web', v: '1', a: 'x', other: 'y' } } });
    site.slice('web-a', [pod(1), pod(2)], ports(8080, 9090));
    // A pod without known labels would get the traffic of another version.
    await expect.poll(() => site.statuses('Shop')).toEqual(['web-1 UP']);
    const [first] = await site.instances('Shop');
    expect([first?.port, first?.version, first?.metadata]).toEqual([
      9090,
      '1',
      { a: 'x', k8s_namespace: 'prod', k8s_service: 'web' },
    ]);
    site.api.put('prod/pods', { metadata: { name: 'web-2', labels: { app: 'web', v: '2' } } });
    await expect.poll(async () => (await site.instances('Shop')).map(({ version }) => version)).toEqual(['1', '2']);
  });

  test('keeps following its pods after a mistake in an annotation', async ({ site, expect }) => {
    site.export('web', [pod(1)], { 'quorate/name': 'shop' });
    site.export('broken', [pod(7)], { 'quorate/port': 'htp' });
    site.start();
    await expect.poll(() => site.statuses('shop')).toEqual(['web-1 UP']);
    await expect
      .poll(() => site.event('broken'))
      .toEqual('the annotation quorate/port is "htp", but the ports are http');
    site.service('web', exported, {}, { 'quorate/name': 'prod/shop', 'quorate/port': '81', 'quorate/address': 'lb' });
    site.slice('web-a', [pod(1, terminating), pod(2)]);
    await expect.poll(() => site.statuses('shop')).toEqual(['web-1 DRAINING', 'web-2 UP']);
    await expect
      .poll(() => site.event('web'))
      .toEqual(expect.stringMatching(/quorate\/name.*quorate\/address.*quorate\/port/));
    site.service('web', exported, {}, { 'quorate/name': 'shop' });
    await expect.poll(() => site.event('web')).toEqual('in sync with Quorate');
    site.service('web', {});
    await expect.poll(() => site.statuses('shop')).toEqual([]);
  });

  test('can stand for its load balancer', async ({ site, expect }) => {
    const annotations = { 'quorate/address': 'load-balancer' };
    const summary = async () =>
      (await site.instances()).map(({ address, port, status }) => `${address}:${port} ${status}`);
    site.export('web', [pod(1), pod(2, unready)], annotations);
    site.start();
    await expect.poll(() => site.event('web')).toEqual('the Service has no load balancer address yet');
    site.service('web', exported, {}, annotations, { loadBalancer: { ingress: [{ hostname: 'lb.invalid' }] } });
    await expect.poll(summary).toEqual(['lb.invalid:80 UP']);
    site.slice('web-a', [pod(1, terminating), pod(2, unready)]);
    await expect.poll(summary).toEqual(['lb.invalid:80 DOWN']);
  });

  test('keeps its pods until its load balancer has an address', async ({ site, expect }) => {
    const annotations = { 'quorate/address': 'load-balancer' };
    site.export('web', [pod(1)]);
    site.start();
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
    site.service('web', exported, {}, annotations);
    await expect.poll(() => site.event('web')).toEqual('the Service has no load balancer address yet');
    expect(await site.statuses()).toEqual(['web-1 UP']);
    site.service('web', exported, {}, annotations, { loadBalancer: { ingress: [{ ip: '10.4.0.1' }] } });
    await expect.poll(() => site.statuses()).toEqual(['web.10.4.0.1 UP']);
    site.service('web', exported, { type: 'ExternalName' });
    await expect.poll(() => site.statuses()).toEqual([]);
  });

  test('follows its pods while the slices have other ports, and reports that if it lasts', async ({ site, expect }) => {
    site.service('web', exported, { ports: [{ port: 80 }] });
    site.slice('web-a', [pod(1), pod(2)], { ports: [{ port: 8080 }] });
    site.start({ timing: { watchMs: 1_000 } });
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP', 'web-2 UP']);
    const [before] = await site.instances();
    const ports = (http: number, grpc: number) => ({
      ports: Object.entries({ http, grpc }).map(([name, port]) => ({ name, port })),
    });
    site.service('web', exported, ports(80, 90));
    site.slice('web-a', [pod(1), pod(2, terminating)], { ports: [{ port: 8080 }] });
    await expect.poll(() => site.event('web')).toEqual(expect.stringContaining('EndpointSlices do not match'));
    expect(await site.instances()).toMatchObject([before, { status: 'DRAINING' }]);
    site.slice('web-a', [pod(1)], ports(8080, 9090));
    await expect.poll(() => site.instances()).toMatchObject([{ status: 'UP', ports: { grpc: 9090 } }]);
    await expect.poll(() => site.event('web')).toEqual('in sync with Quorate');
  });

  test('keeps a pod that is in no slice until Kubernetes confirms its end', async ({ site, expect }) => {
    const long = { name: 'x'.repeat(200), ip: '10.1.0.9' };
    const status = { podIP: long.ip, conditions: [{ type: 'Ready', status: 'True' }] };
    site.api.put('prod/pods', { metadata: { name: long.name, labels: { app: 'web' } }, status });
    const addresses = async () => (await site.instances()).map(({ address }) => address);
    site.export('web', [pod(1), long]);
    site.start();
    await expect.poll(addresses).toHaveLength(2);
    site.api.intercept = ({ collection }, response) => collection === 'prod/pods' && reject(response, 500, 'etcd');
    site.slice('web-a', []);
    await expect.poll(() => site.event('web')).toEqual(expect.stringMatching(/cannot confirm that .* 500: etcd/));
    expect(await addresses()).toHaveLength(2);
    site.api.intercept = () => false;
    await expect.poll(addresses).toEqual([long.ip]);
    site.api.delete('prod/pods', long.name);
    await expect.poll(addresses).toEqual([]);
  });

  test("names another cluster's pod that has the same address", async ({ site, expect }) => {
    const origin = { kind: 'kubernetes', name: 'us1', id: 'x' };
    const twin = await site.outside('us1.web-7', pod(1).ip, { service: 'web', port: 8080, origin });
    site.export('web', [pod(1), pod(2)]);
    site.start();
    await expect
      .poll(() => site.event('web'))
      .toEqual(expect.stringContaining('web-1: us1.web-7 of the cluster us1 has the same address 10.1.0.1:8080'));
    await site.admin.registry.deregister(twin);
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP', 'web-2 UP']);
    await expect.poll(() => site.event('web')).toEqual('in sync with Quorate');
  });

  test("leaves other registrations and an operator's override alone", async ({ site, expect }) => {
    const origin = { kind: 'kubernetes', name: 'other', id: 'x' };
    await site.outside('other.web-1', '10.2.0.1', { service: 'web', origin });
    const self = await site.outside('self', '10.1.0.2', { service: 'web', port: 8080 });
    site.export('web', [pod(1), pod(2)]);
    site.start();
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP', 'other.web-1 UP', 'self UP']);
    const first = { namespace: site.name, service: 'web', id: `${site.name}.web-1` };
    const { revision } = await site.admin.registry.setStatus(first, 'DOWN', { operator: 'root' });
    await site.admin.registry.deregister(self);
    await expect.poll(() => site.statuses()).toEqual(['web-1 DOWN', 'web-2 UP', 'other.web-1 UP']);
    expect((await site.instances())[0]?.revision).toBe(revision);
    site.api.delete('prod/services', 'web');
    await expect.poll(() => site.statuses()).toEqual(['other.web-1 UP']);
  });

  test('does not export what the sync has imported', async ({ site, expect }) => {
    site.service('web', { ...exported, ...imported });
    site.slice('web-a', [pod(1)], {}, { 'endpointslice.kubernetes.io/managed-by': 'quorate-sync' });
    site.start();
    await until('an Event explains it', () => site.api.events.some(({ message }) => message.includes('no selector')));
    expect(await site.instances()).toEqual([]);
  });

  test('reports a missing permission, and recovers', async ({ site, expect }) => {
    await site.admin.auth.revoke(site.name, `service register ${site.name}/*`);
    await site.admin.auth.grant(site.name, `service read ${site.name}/*`);
    await site.admin.auth.grant(site.name, `service register ${site.name}/api`);
    site.export('web', [pod(1)]);
    site.export('api', [pod(2)]);
    site.start();
    await expect.poll(() => site.statuses('api')).toEqual(['web-2 UP']);
    await expect.poll(() => site.event('web')).toEqual(expect.stringContaining(`service register ${site.name}/web`));
    await site.admin.auth.grant(site.name, `service register ${site.name}/web`);
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
  });
});

describe.concurrent('the sync', () => {
  test('rewrites nothing when it restarts, however its lists fail', async ({ site, expect }) => {
    site.export('web', [pod(1), pod(2)]);
    site.slice('web-a', [pod(1), pod(2, terminating)]);
    for (let i = 0; i < 120; i++) site.slice(`unrelated${i}-a`, []);
    const first = site.start();
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP', 'web-2 DRAINING']);
    const before = await site.instances();
    await first.stop();
    const garbage = ['', '<html>', '{}', '{"kind":"Status","metadata":{"resourceVersion":"1"},"items":[]}'];
    let failures = 0;
    site.api.intercept = ({ query, collection }, response) => {
      if (collection === 'prod/endpointslices' && query.has('continue') && failures++ < 2)
        return reject(response, 500, 'etcd');
      const isExportList = collection === 'prod/services' && query.get('labelSelector') === 'quorate/export=true';
      return isExportList && garbage.length > 0 && response.end(garbage.pop()) !== undefined;
    };
    site.start();
    await site.settle();
    expect([await site.instances(), garbage]).toEqual([before, []]);
  });

  test('removes what ended while it was stopped', async ({ site, expect }) => {
    site.export('web', [pod(1), pod(2)]);
    site.export('old', [pod(3)]);
    const first = site.start();
    await site.settle();
    await first.stop();
    site.slice('web-a', [pod(2)]);
    site.api.delete('prod/services', 'old');
    site.start();
    await expect.poll(async () => [await site.statuses(), await site.statuses('old')]).toEqual([['web-2 UP'], []]);
  });

  test('outlasts a watch that is too old, ends or goes silent, and a rotated token', async ({ site, expect }) => {
    const tokenFile = site.file('token');
    writeFileSync(tokenFile, '\ufefffirst\r\n');
    let valid = 'first';
    site.api.intercept = ({ token }, response) => token !== valid && reject(response, 401, 'Unauthorized');
    site.export('web', [pod(1)]);
    site.start({ apiServer: { url: site.url, tokenFile }, timing: { watchMs: 2_000 } });
    const faults = [
      () => site.api.endWatches({ type: 'ERROR', object: { code: 410, message: 'too old resource version' } }),
      () => site.api.silenceWatches(),
      () => {
        valid = 'second';
        writeFileSync(tokenFile, valid);
        site.api.endWatches();
      },
    ];
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
    const [before] = await site.instances();
    for (const [at, fault] of faults.entries()) {
      fault();
      site.slice('web-a', [pod(1), pod(at + 2)]);
      await expect.poll(() => site.statuses()).toEqual(['web-1 UP', `web-${at + 2} UP`]);
    }
    expect((await site.instances())[0]).toEqual(before);
  });

  test('renews the leases that it finds, but only while it can watch', async ({ site, expect }) => {
    const timing = { leaseTtlMs: 6_000, renewMs: 200 };
    const listen = { host: '127.0.0.1', port: await freePort() };
    site.export('web', [pod(1)]);
    const first = site.start({ timing });
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
    const before = await site.instances();
    await first.stop();
    site.start({ timing, listen });
    await site.admin.registry.grant(
      { namespace: site.name, service: 'clock', id: 'a', address: 'a', port: 1 },
      { ttlMs: 7_000 },
    );
    await expect.poll(() => site.statuses('clock')).toEqual([]);
    expect(await site.instances()).toEqual(before);

    site.api.intercept = ({ collection }, response) =>
      collection === 'prod/endpointslices' && reject(response, 403, 'forbidden');
    site.api.endWatches();
    await expect.poll(() => site.event('web')).toEqual('Kubernetes responded with 403: forbidden');
    const metrics = await (await fetch(`http://127.0.0.1:${listen.port}/metrics`)).text();
    expect(metrics).toMatch(
      /^quorate_sync_watch_failure_seconds\{namespace="prod",resource="endpointslices"\} (?!0$)/m,
    );
    expect(metrics).toContain('quorate_sync_writes_total{target="quorate"} 0\n');
    await expect.poll(() => site.statuses()).toEqual([]);
    site.api.intercept = () => false;
    await expect.poll(() => site.statuses()).toEqual(['web-1 UP']);
  });

  test('loses its instances with their lease, despite self-preservation, and registers them again', async ({
    site,
    expect,
  }) => {
    const healths = async () => (await site.instances()).map(({ health }) => health);
    site.export('web', [pod(1), pod(2), pod(3)]);
    const first = site.start({ timing: { leaseTtlMs: 2_000, renewMs: 200 } });
    await expect.poll(healths).toEqual(['PASSING', 'PASSING', 'PASSING']);
    await first.stop();
    await expect.poll(healths).toEqual([]);
    site.slice('web-a', [pod(1), pod(2)]);
    site.start();
    await expect.poll(healths).toEqual(['PASSING', 'PASSING']);
  });

  test('hands over when the active replica loses Kubernetes, or stops', async ({ site, expect }) => {
    const tokenFile = site.file('token');
    writeFileSync(tokenFile, 'first');
    const listen = { host: '127.0.0.1', port: await freePort() };
    const ready = async () => (await fetch(`http://127.0.0.1:${listen.port}/readyz`)).status;
    site.export('web', [pod(1)]);
    const first = site.start({ apiServer: { url: site.url, tokenFile }, timing: { probeMs: 1_000 }, listen });
    await first.logs('this replica is active');
    const second = site.start();
    await second.logs('the sync has started');
    await site.settle();
    const before = await site.instances();
    expect([second.messages, await ready()]).toEqual([['the sync has started'], 200]);

    site.api.intercept = ({ token }, response) => token === 'first' && reject(response, 503, 'unavailable');
    await second.logs('this replica is active');
    expect(await ready()).toBe(503);
    site.api.intercept = () => false;
    await second.logs('no longer active');
    await first.stop();
    await site.settle();
    expect(await site.instances()).toEqual(before);
  });

  test('rejects a second cluster under its name, and never touches its instances', async ({
    site,
    expect,
    onTestFinished,
  }) => {
    const other = new FakeApiServer();
    onTestFinished(() => other.stop());
    const apiServer = { url: await other.start() };
    site.export('web', [pod(1)]);
    const first = site.start();
    await site.settle();
    const before = await site.instances();
    await expect(site.start({ apiServer }).ended).rejects.toThrow('give each cluster its own --name');
    await first.stop();
    for (const collection of ['prod/services', 'prod/endpointslices'])
      for (const object of site.api.all(collection)) other.put(collection, object);
    site.start({ apiServer });
    await until('an Event explains it', () => other.events.some(({ message }) => message.includes('another cluster')));
    expect(await site.instances()).toEqual(before);
  });

  test('names the cause if it cannot start', async ({ site, expect }) => {
    const quorate = async (line: string) => {
      const { endpoints, token } = site;
      const { code, errors } = await runCli(`kubernetes sync --log-level error ${line}`, { endpoints, token });
      return [code, errors];
    };
    const valid = `--name ${site.name} --namespace prod --api-server ${site.url}`;
    const cases: [string, number, string][] = [
      ['--namespace prod', 2, '--name'],
      ['--name EU --namespace prod', 2, 'lowercase'],
      ['--name eu --namespace a,b', 2, 'one namespace'],
      ['--name eu --namespace a=prod --namespace prod', 2, 'only once'],
      ['--name eu --namespace prod', 2, 'not a Kubernetes pod'],
      [`${valid} --import-network 10.0.0.0/33`, 2, 'Expected a network'],
      ['--name eu --namespace prod --api-server http://api.invalid --api-token-file t', 2, 'https://'],
      [`${valid} --api-token-file no-such-file`, 1, 'no-such-file'],
      [`${valid} --name other`, 6, 'service register quorate-sync/other'],
    ];
    for (const [line, code, text] of cases) expect(await quorate(line)).toEqual([code, expect.stringContaining(text)]);
    site.api.intercept = (_request, response) => reject(response, 403, 'namespaces "kube-system" is forbidden');
    expect(await quorate(valid)).toEqual([6, expect.stringContaining('"kube-system" is forbidden')]);
  });
});
