/** Instances become EndpointSlices, and documents fill ConfigMaps and Secrets. */
import { isDeepStrictEqual } from 'node:util';
import { describe } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { connect } from '../../../src/client/index.js';
import { until } from '../../support/until.js';
import { reject } from './fake-api-server.js';
import { imported, pod, type Site, test, unready, useCluster } from './fixture.js';

useCluster();

interface Slice {
  readonly metadata: { readonly name: string };
  readonly addressType: string;
  readonly ports: { name: string; port: number }[];
  readonly endpoints: { addresses: string[]; conditions: { ready: boolean } }[];
}

const slicesOf = (site: Site) =>
  site.api
    .all('prod/endpointslices')
    .filter(({ metadata }) => metadata.labels?.['quorate/sync']) as object[] as Slice[];
/** Returns the addresses that kube-proxy would use. */
const readyOf = (site: Site) =>
  slicesOf(site)
    .flatMap(({ endpoints }) => endpoints.flatMap(({ addresses, conditions }) => (conditions.ready ? addresses : [])))
    .sort();
const writesOf = (site: Site) => site.api.requests.filter(({ method }) => method === 'PATCH' || method === 'DELETE');

/** The exporter's watch is listed too, without a name. */
async function currentReplicas(site: Site): Promise<number> {
  const { subscribers } = await site.admin.registry.listSubscribers(site.name, 'db');
  return subscribers.filter(({ name, current }) => name !== '' && current).length;
}

describe.concurrent('an imported Service', () => {
  test('gets slices by address family and ports, and skips what Kubernetes would reject', async ({ site, expect }) => {
    await site.outside('a', '10.2.0.1', { zone: 'z', ports: { metrics: 9187 } });
    await site.outside('b', '10.2.0.2', { status: 'STARTING' });
    await site.outside('c', 'FD00:0::1');
    await site.outside('same', '10.2.0.2');
    for (const address of ['db.invalid', '127.0.0.1', '169.254.0.9', '10.3.0.1'])
      await site.outside(`x-${address}`, address);
    const ports = [
      { name: 'sql', port: 1, protocol: 'TCP' },
      { name: 'metrics', port: 2, protocol: 'TCP' },
    ];
    site.service('postgres', imported, { ports, ipFamilies: ['IPv4', 'IPv6'] }, { 'quorate/name': 'db' });
    site.start({ importNetworks: ['10.2.0.0/16', 'fd00::/8'] });
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.1', '10.2.0.2', 'fd00::1']);
    const layouts = slicesOf(site).map(({ addressType, ports }) => `${addressType} ${ports.map(({ port }) => port)}`);
    expect(layouts.sort()).toEqual(['IPv4 5432', 'IPv4 5432,9187', 'IPv6 5432']);
    expect(slicesOf(site).find(({ ports }) => ports.length === 2)).toMatchObject({
      metadata: {
        labels: { 'kubernetes.io/service-name': 'postgres', 'endpointslice.kubernetes.io/managed-by': 'quorate-sync' },
        ownerReferences: [{ kind: 'Service', uid: site.api.get('prod/services', 'postgres')?.metadata.uid }],
      },
      endpoints: [{ zone: 'z' }],
    });
    await expect
      .poll(() => site.event('postgres'))
      .toEqual(expect.stringMatching(/10.3.0.1 is outside.*loopback.*; and 1 more$/));
    site.service('postgres', {}, { selector: undefined });
    await expect.poll(() => slicesOf(site)).toEqual([]);
  });

  test('has no ready endpoint that the split gives no traffic, unless no other can be used', async ({
    site,
    expect,
  }) => {
    const { registry } = site.admin;
    const split = (percent: number) =>
      registry.putService(site.name, 'db', { routing: { split: [{ version: 'v2', percent }] } });
    await split(0);
    const stable = await site.outside('a', '10.2.0.1', { version: 'v1' });
    await site.outside('b', '10.2.0.2', { version: 'v2' });
    await site.outside('skipped', 'db.invalid', { version: 'v1' });
    site.service('db', imported);
    site.start();
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.1']);
    expect(writesOf(site).filter(({ collection }) => collection.includes('endpointslices'))).toHaveLength(1);
    await split(5);
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.1', '10.2.0.2']);
    await split(0);
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.1']);
    await registry.deregister(stable);
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.2']);
  });

  test('keeps each endpoint in its slice, and is not rewritten by a restart', async ({ site, expect }) => {
    const instances = await Promise.all(
      Array.from({ length: 205 }, (_, i) => site.outside(`i${i}`, `10.2.0.${i + 1}`)),
    );
    site.service('db', imported);
    const first = site.start();
    await expect.poll(() => slicesOf(site).map(({ endpoints }) => endpoints.length)).toEqual([100, 100, 5]);
    const homes = () =>
      slicesOf(site).flatMap(({ metadata, endpoints }) => endpoints.map((each) => metadata.name + each.addresses));
    const before = homes();
    for (const instance of instances.slice(0, 3)) await site.admin.registry.deregister(instance);
    await expect.poll(() => readyOf(site).length).toEqual(202);
    expect(before).toEqual(expect.arrayContaining(homes()));
    await first.stop();
    const writes = writesOf(site).length;
    site.start();
    await until('the new replica has compared the slices', async () => (await currentReplicas(site)) === 1);
    expect(writesOf(site).length).toBe(writes);
    site.api.delete('prod/endpointslices', slicesOf(site)[0]?.metadata.name ?? '');
    await expect.poll(() => readyOf(site).length).toEqual(202);
  });

  test('does not repeat a write that its watch has not shown yet', async ({ site, expect }) => {
    // Each port needs a slice of its own.
    for (const port of [1, 2, 3]) await site.outside(`i${port}`, `10.2.0.${port}`, { port });
    site.service('db', imported);
    site.api.watchLagMs = 300;
    site.start();
    await expect.poll(() => readyOf(site).length).toEqual(3);
    await site.settle();
    expect(writesOf(site).length).toBe(3);
  });

  test('confirms a drain only once the slices show it, on both replicas', async ({ site, expect }) => {
    const instance = await site.outside('a', '10.2.0.1');
    const unrelated = await site.outside('a', '10.2.0.9', { service: 'cache' });
    await site.outside('b', '10.2.0.2');
    site.service('db', imported);
    site.start();
    site.start();
    await until('both subscribe', async () => (await currentReplicas(site)) === 2);
    site.api.intercept = ({ method }, response) => method === 'PATCH' && reject(response, 500, 'etcd is down');
    expect(await site.admin.registry.drain(instance, { waitMs: 1_500 })).toMatchObject({
      subscribers: 2,
      acknowledged: 0,
    });
    expect(await site.admin.registry.drain(unrelated)).toMatchObject({ subscribers: 0 });
    await expect.poll(() => site.event('db')).toEqual('Kubernetes responded with 500: etcd is down');
    site.api.intercept = () => false;
    expect(await site.admin.registry.drain(instance)).toMatchObject({ acknowledged: 2, missing: [] });
    expect(readyOf(site)).toEqual(['10.2.0.2']);
  });

  test('keeps its slices while the registry cannot be read, or an annotation is wrong', async ({ site, expect }) => {
    await site.outside('a', '10.2.0.1');
    site.service('db', imported);
    const first = site.start();
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.1']);
    site.service('db', imported, {}, { 'quorate/name': 'other/db' });
    await expect.poll(() => site.event('db')).toEqual(expect.stringContaining('without a namespace'));
    await first.stop();
    site.service('db', imported);
    await site.admin.auth.revoke(site.name, `service register ${site.name}/*`);
    site.start();
    await expect.poll(() => site.event('db')).toEqual(expect.stringContaining(`service read ${site.name}/db`));
    expect(readyOf(site)).toEqual(['10.2.0.1']);
  });

  test('names the settings with which Kubernetes would refuse its callers', async ({ site, expect }) => {
    await site.outside('a', '10.2.0.1', { port: 8080 });
    site.start();
    const http = { name: 'http', port: 80, targetPort: 8080 };
    const cases: [object, string][] = [
      [{ clusterIP: 'None', ports: [http] }, 'callers connect to port 80, but instances listen on 8080'],
      [{ clusterIP: 'None', ports: [{ ...http, port: 8080 }] }, 'in sync with Quorate'],
      [{ ports: [http, { name: 'grpc', port: 90 }] }, 'no instance has a port named grpc'],
      [{ internalTrafficPolicy: 'Local' }, 'with internalTrafficPolicy: Local'],
      [{ ports: [http] }, 'in sync with Quorate'],
    ];
    for (const [spec, message] of cases) {
      site.service('db', imported, spec);
      await expect.poll(() => site.event('db')).toEqual(expect.stringContaining(message));
      expect(slicesOf(site).map(({ ports }) => ports)).toEqual([[{ name: 'http', port: 8080, protocol: 'TCP' }]]);
    }
  });

  test('is rejected with a selector or as an ExternalName, and holds up no other', async ({ site, expect }) => {
    await site.outside('a', '10.2.0.1');
    site.service('selecting', imported, { selector: { app: 'db' } }, { 'quorate/name': 'db' });
    site.service('alias', imported, { type: 'ExternalName' }, { 'quorate/name': 'db' });
    site.service('typo', imported);
    site.service('db', imported);
    site.start();
    await expect
      .poll(() => ['selecting', 'alias', 'typo'].map((name) => site.event(name)))
      .toEqual([
        expect.stringContaining('selector'),
        expect.stringContaining('ClusterIP'),
        `${site.name}/typo has no instances`,
      ]);
    await expect.poll(() => readyOf(site)).toEqual(['10.2.0.1']);
  });
});

describe.concurrent('a labeled ConfigMap', () => {
  const label = (site: Site, name: string, prefix: string | undefined, fields = {}, collection = 'prod/configmaps') => {
    const annotations = prefix === undefined ? undefined : { 'quorate/prefix': prefix };
    site.api.put(collection, { metadata: { name, labels: imported, annotations }, ...fields });
  };
  const dataOf = (site: Site, name = 'web') => site.api.get('prod/configmaps', name)?.data;

  test('follows its documents, and keeps its data without the label', async ({ site, expect }) => {
    const { config } = site.admin;
    const odd = '\ufeff\x7f\u0085\u2028 😀\r\n';
    await config.put(`${site.name}/web/conf/app.yml`, odd);
    await config.put(`${site.name}/web/logo`, Buffer.from([0xff, 0]));
    await config.put(`${site.name}/webx/other`, 'no');
    await config.put(`other-${site.name}/web/other`, 'no');
    label(site, 'web', 'web', { data: { own: 'kept' } });
    site.api.put('prod/configmaps', { metadata: { name: 'unlabeled', annotations: { 'quorate/prefix': 'web/' } } });
    label(site, 'all', undefined);
    label(site, 'typo', `${site.name}/web/`, { data: { a: 'kept' } });
    site.start();
    await expect.poll(() => dataOf(site)).toEqual({ own: 'kept', 'conf_app.yml': odd });
    expect(site.api.get('prod/configmaps', 'web')?.binaryData).toEqual({ logo: '/wA=' });
    await expect.poll(() => site.event('all')).toEqual(expect.stringContaining('quorate/prefix is missing'));
    await expect.poll(() => site.event('typo')).toEqual(`no documents found at ${site.name}/${site.name}/web/`);

    await config.delete(`${site.name}/web/conf/app.yml`);
    await config.put(`${site.name}/web/a`, '1');
    await expect.poll(() => dataOf(site)).toEqual({ own: 'kept', a: '1' });
    label(site, 'web', 'web', { data: { a: 'edited' } });
    await expect.poll(() => dataOf(site)).toEqual({ a: '1' });

    site.api.put('prod/configmaps', { metadata: { name: 'web' }, data: { a: '1' } });
    label(site, 'copy', 'web');
    await expect.poll(() => dataOf(site, 'copy')).toEqual({ a: '1' });
    await config.put(`${site.name}/web/a`, '2');
    await expect.poll(() => dataOf(site, 'copy')).toEqual({ a: '2' });
    expect(['web', 'unlabeled', 'typo'].map((name) => dataOf(site, name))).toEqual([
      { a: '1' },
      undefined,
      { a: 'kept' },
    ]);
  });

  test("loses a deleted document's key even if it had that key before it was labeled", async ({ site, expect }) => {
    const { config } = site.admin;
    for (const key of ['a', 'b', 'c']) await config.put(`${site.name}/${key}`, '1');
    label(site, 'web', '/', { data: { a: '1', b: '1', own: 'kept' } });
    site.api.sharedKeys.add('a').add('b');
    const first = site.start();
    await expect.poll(() => dataOf(site)).toEqual({ a: '1', b: '1', c: '1', own: 'kept' });
    await config.delete(`${site.name}/a`);
    await expect.poll(() => dataOf(site)).toEqual({ b: '1', c: '1', own: 'kept' });
    await first.stop();
    await config.delete(`${site.name}/b`);
    site.start();
    await expect.poll(() => dataOf(site)).toEqual({ c: '1', own: 'kept' });
  });

  test('loses its last key if that was deleted while no replica ran, but not to a typo', async ({ site, expect }) => {
    const { config } = site.admin;
    const name = `${site.name}/web/db/root_password`;
    const secret = () => site.api.get('prod/secrets', 'keys')?.data;
    await config.put(name, 'hunter2', { secret: true });
    await config.put(`${site.name}/api/a`, '1');
    label(site, 'keys', 'web/', { data: { own: 'a2VwdA==' } }, 'prod/secrets');
    label(site, 'api', 'api/');
    const first = site.start({ fillsSecrets: true });
    const filled = { own: 'a2VwdA==', db_root_password: btoa('hunter2') };
    await expect.poll(() => [secret(), dataOf(site, 'api')]).toEqual([filled, { a: '1' }]);
    await first.stop();
    await config.delete(name);
    const { metadata, data } = present(site.api.get('prod/configmaps', 'api'), 'the ConfigMap exists');
    site.api.put('prod/configmaps', { metadata: { ...metadata, annotations: { 'quorate/prefix': 'apo/' } }, data });
    site.start({ fillsSecrets: true });
    await expect.poll(secret).toEqual({ own: 'a2VwdA==' });
    await expect.poll(() => site.event('api')).toEqual(expect.stringContaining('no record of their deletion'));
    expect(dataOf(site, 'api')).toEqual({ a: '1' });
    await config.put(name, 'hunter2', { secret: true });
    await expect.poll(secret).toEqual(filled);
  });

  test('keeps the last good data after a collision or an overflow', async ({ site, expect }) => {
    const { config } = site.admin;
    await config.put(`${site.name}/a/b`, 'good');
    label(site, 'web', '/');
    site.start();
    await expect.poll(() => dataOf(site)).toEqual({ a_b: 'good' });
    await config.put(`${site.name}/a_b`, 'bad');
    await expect.poll(() => site.event('web')).toEqual(expect.stringContaining('both have the key a_b'));
    await config.delete(`${site.name}/a_b`);
    await expect.poll(() => site.event('web')).toEqual('in sync with Quorate');
    const half = 'x'.repeat(600_000);
    await config.put(`${site.name}/c`, half);
    await expect.poll(() => Object.keys(dataOf(site) ?? {})).toEqual(['a_b', 'c']);
    await config.put(`${site.name}/d`, half);
    await expect.poll(() => site.event('web')).toEqual(expect.stringContaining('holds only 1 MiB'));
    expect(Object.keys(dataOf(site) ?? {})).toEqual(['a_b', 'c']);
  });

  test('gets no secrets, and Secrets are filled only with --secrets', async ({ site, expect }) => {
    await site.admin.config.put(`${site.name}/web/url`, 'db');
    await site.admin.config.put(`${site.name}/web/password`, 'hunter2', { secret: true });
    label(site, 'web', 'web/');
    label(site, 'keys', 'web/', {}, 'prod/secrets');
    const first = site.start();
    await expect
      .poll(() => site.event('web'))
      .toEqual(`skipped ${site.name}/web/password: secrets go only into Secrets`);
    expect(dataOf(site)).toEqual({ url: 'db' });
    expect(site.api.requests.filter(({ collection }) => collection === 'prod/secrets')).toEqual([]);
    await first.stop();
    site.start({ fillsSecrets: true });
    await expect
      .poll(() => site.api.get('prod/secrets', 'keys')?.data)
      .toEqual({ url: btoa('db'), password: btoa('hunter2') });
    expect(dataOf(site)).toEqual({ url: 'db' });
  });

  test('gets a release in its bake step, and loses it if the pods turn unready', async ({
    site,
    expect,
    onTestFinished,
  }) => {
    const { config } = site.admin;
    const name = `${site.name}/web/a`;
    await config.put(name, 'stable');
    const program = connect({ endpoints: site.endpoints, token: site.token, consumer: { name: 'program' } });
    onTestFinished(() => program.close());
    const view = program.config.view({ namespace: site.name });
    site.export(
      'web',
      [1, 2, 3].map((each) => pod(each)),
    );
    label(site, 'web', 'web/');
    site.start();
    await view.ready();
    await site.settle();
    await expect.poll(() => dataOf(site)).toEqual({ a: 'stable' });
    const { unwatched } = await config.releases.preview([{ name, put: 'bad' }]);
    expect(unwatched).toEqual([{ kind: 'sync', count: 1, names: [`ConfigMap:${site.name}/prod/web`] }]);

    const release = await config.release(name, 'bad', { steps: [{ percent: 100, forMs: 600_000 }], bakeMs: 600_000 });
    await until('the program has the canary', () => view.current.get('web/a')?.text() === 'bad');
    await config.put(`${site.name}/web/b`, 'later');
    await expect.poll(() => dataOf(site)).toEqual({ a: 'stable', b: 'later' });
    await config.releases.advance(release);
    await expect.poll(() => dataOf(site)).toEqual({ a: 'bad', b: 'later' });
    site.slice(
      'web-a',
      [1, 2, 3].map((each) => pod(each, unready)),
    );
    await until('the analysis has undone the release', () =>
      isDeepStrictEqual(dataOf(site), { a: 'stable', b: 'later' }),
    );
    expect((await config.get(name))?.text()).toBe('stable');
  });

  test('gets a release without bake time only on promotion', async ({ site, expect, onTestFinished }) => {
    const name = `${site.name}/web/a`;
    await site.admin.config.put(name, 'stable');
    const program = connect({ endpoints: site.endpoints, token: site.token, consumer: { name: 'program' } });
    onTestFinished(() => program.close());
    const view = program.config.view({ namespace: site.name });
    await view.ready();
    label(site, 'web', 'web/');
    site.start();
    await expect.poll(() => dataOf(site)).toEqual({ a: 'stable' });
    const release = await site.admin.config.release(name, 'canary', { steps: [{ percent: 100, forMs: 600_000 }] });
    await until('the program has the canary', () => view.current.get('web/a')?.text() === 'canary');
    await site.admin.config.put(`${site.name}/web/b`, 'later');
    await expect.poll(() => dataOf(site)).toHaveProperty('b');
    expect(dataOf(site)).toEqual({ a: 'stable', b: 'later' });
    await site.admin.config.releases.promote(release);
    await expect.poll(() => dataOf(site)).toEqual({ a: 'canary', b: 'later' });
  });
});
