/** The resources that each kind of client receives for each setting. */
import { describe, expect, it } from 'vitest';
import type { ResourceType } from '../../../src/protocols/xds/resources.js';
import { Cluster, ClusterLoadAssignment, RouteConfiguration } from '../../../src/wire/proto/gen/xds.js';
import { overrideLimit } from '../../support/override-limit.js';
import { deregister } from '../../support/registered.js';
import { type AdsOptions, addressesIn, listedIn } from './ads-client.js';
import { startMember } from './member.js';

async function start() {
  const member = await startMember();
  const get = async (type: ResourceType, options?: AdsOptions, name = 'web.prod') =>
    (await member.connect(options).request(type, name).next()).resources[0] ?? Buffer.alloc(0);
  /** Returns lines of the form "address priority percent". */
  const shares = async (options?: AdsOptions, name?: string) =>
    listedIn(await get('endpoints', options, name)).map(
      ({ address, priority, share }) => `${address} p${priority} ${Math.round(share * 100)}%`,
    );
  return { ...member, get, shares };
}

describe('endpoints', () => {
  it('carry weights in localities, except for ring hash and Envoy', async () => {
    const { add, get, shares, configure } = await start();
    add(1, { weight: 100 });
    add(2, { weight: 100 });
    add(3, { weight: 600 });
    const localities = async (options?: AdsOptions) =>
      ClusterLoadAssignment.decode(await get('endpoints', options)).endpoints.length;
    const weighted = ['10.0.0.1:80 p0 13%', '10.0.0.2:80 p0 13%', '10.0.0.3:80 p0 75%'];
    expect([await shares(), await localities()]).toEqual([weighted, 2]);
    expect([await shares({ agent: 'envoy' }), await localities({ agent: 'envoy' })]).toEqual([weighted, 1]);
    await configure({ policy: 'consistent_hash' });
    expect([await shares(), await localities()]).toEqual([weighted, 1]);
    await configure({ policy: 'round_robin' });
    expect(await shares()).toEqual(['10.0.0.1:80 p0 33%', '10.0.0.2:80 p0 33%', '10.0.0.3:80 p0 33%']);
  });

  it("prefer the client's zone, and spill over when it is short", async () => {
    const { add, shares } = await start();
    add(1, { zone: 'a' });
    add(2, { zone: 'b' });
    expect(await shares({ zone: 'a' })).toEqual(['10.0.0.1:80 p0 100%', '10.0.0.2:80 p1 100%']);
    expect(await shares({ zone: 'c' })).toEqual(['10.0.0.1:80 p0 50%', '10.0.0.2:80 p0 50%']);
    add(2, { zone: 'b', weight: 300 });
    expect(await shares({ zone: 'a' })).toEqual(['10.0.0.1:80 p0 70%', '10.0.0.2:80 p0 30%']);
  });

  it('split calls by version, or clients under pick_first', async () => {
    const { add, shares, configure } = await start();
    add(1, { version: 'v1' });
    add(2, { version: 'v2' });
    await configure({ routing: { split: [{ version: 'v2', percent: 5 }] } });
    expect(await shares()).toEqual(['10.0.0.1:80 p0 95%', '10.0.0.2:80 p0 5%']);
    await configure({ policy: 'pick_first', routing: { split: [{ version: 'v2', percent: 50 }] } });
    const lists = await Promise.all(['a', 'b', 'c', 'd', 'e', 'f'].map(async (id) => String(await shares({ id }))));
    expect(new Set(lists)).toEqual(
      new Set(['10.0.0.1:80 p0 100%,10.0.0.2:80 p1 100%', '10.0.0.1:80 p1 100%,10.0.0.2:80 p0 100%']),
    );
  });

  it('list a named port of the instances that have it', async () => {
    const { add, shares } = await start();
    add(1, { ports: { admin: 9000, constructor: 9001 } });
    add(2);
    expect(await shares({}, '_admin._tcp.web.prod')).toEqual(['10.0.0.1:9000 p0 100%']);
    expect(await shares({}, '_constructor._tcp.web.prod')).toEqual(['10.0.0.1:9001 p0 100%']);
    expect(await shares({}, '_other._tcp.web.prod')).toEqual([]);
  });

  it('are valid whatever was registered', async () => {
    const { add, get, warnings, metric } = await start();
    add(1, { address: 'localhost' });
    add(2, { address: '127.0.0.1', weight: 1 });
    add(3, { address: '::ffff:127.0.0.1', weight: 10_000 });
    add(4, { address: '[2001:DB8:0::1]' });
    add(5, { address: '2001:db8::0001', weight: 2 ** 32 - 1 });
    add(6, { port: 0 });
    add(7, { address: 'fe80::1%eth0' });
    add(8, { address: 'not/a/host' });
    add(9, { weight: 0 });
    add(10, { weight: 2 ** 32 - 1 });
    add(11, { weight: 1 });
    const resource = await get('endpoints');
    expect(listedIn(resource).map(({ address }) => address)).toEqual([
      '10.0.0.10:80',
      '10.0.0.11:80',
      '10.0.0.9:80',
      '127.0.0.1:80',
      '2001:db8::1:80',
    ]);
    const { endpoints } = ClusterLoadAssignment.decode(resource);
    const weights = endpoints.map(({ loadBalancingWeight }) => loadBalancingWeight?.value ?? 0);
    expect(Math.min(...weights)).toBe(1);
    expect(weights.reduce((sum, weight) => sum + weight)).toBeLessThan(2 ** 31);
    expect(warnings).toEqual([expect.stringContaining('do not receive the instance prod/web/7')]);
    expect(await metric('quorate_xds_omitted_instances')).toBe(2);
  });

  it('include a host name in the first list', async () => {
    const { add, shares } = await start();
    add(1, { address: 'localhost' });
    expect(await shares()).toEqual(['127.0.0.1:80 p0 100%']);
  });

  it('are limited in number', async () => {
    overrideLimit('xdsEndpoints', 2);
    const { add, shares, warnings } = await start();
    for (const n of [1, 2, 3]) add(n);
    expect(await shares()).toHaveLength(2);
    expect(warnings).toEqual([expect.stringContaining('only 2 instances of prod/web')]);
  });

  it('are empty for a service without instances, except for Java', async () => {
    const { shares } = await start();
    expect(await shares()).toEqual([]);
    expect(await shares({ agent: 'gRPC Java' })).toEqual(['127.0.0.1:0 p0 100%']);
  });
});

it('sends outlier detection to every client but Java', async () => {
  const { get } = await start();
  const outliers = async (agent: string) => Cluster.decode(await get('cluster', { agent })).outlierDetection;
  expect(await outliers('gRPC Node Pure JS')).toMatchObject({ failurePercentageThreshold: { value: 85 } });
  expect(await outliers('gRPC Java')).toBeNull();
});

it('updates the cluster and the route when the settings change', async () => {
  const { connect, configure } = await start();
  const client = connect().request('cluster', 'web.prod').request('routes', 'web.prod');
  await client.accept();
  await client.accept();
  const retry = { maxAttempts: 4, codes: ['UNAVAILABLE', 'RESOURCE_EXHAUSTED'] };
  await configure({ policy: 'consistent_hash', routing: { hashHeader: 'X-User', retry } });
  const [cluster] = (await client.accept()).resources.map((each) => Cluster.decode(each));
  const [routes] = (await client.accept()).resources.map((each) => RouteConfiguration.decode(each));
  expect(cluster?.lbPolicy).toBe(2);
  expect(routes?.virtualHosts[0]?.routes[0]?.route).toMatchObject({
    retryPolicy: { retryOn: 'unavailable,resource-exhausted', numRetries: { value: 3 } },
    hashPolicy: [{ header: { headerName: 'x-user' } }],
  });
});

describe('Envoy', () => {
  const envoy = { agent: 'envoy', cluster: 'prod' };
  const names = ({ resources }: { resources: readonly Buffer[] }) => resources.map((each) => Cluster.decode(each).name);

  it("follows the services of its node's namespace", async () => {
    const { add, connect, replica, get } = await start();
    add(1);
    add(2, { namespace: 'test' });
    const client = connect(envoy).request('cluster');
    expect(names(await client.accept())).toEqual(['web.prod']);
    expect(await client.request('listener').accept()).toMatchObject({ type: 'listener', resources: [] });
    add(3, { service: 'Web' });
    expect(names(await client.accept())).toEqual(['web.prod', 'Web.prod']);
    const { virtualHosts } = RouteConfiguration.decode(await get('routes', envoy, '_services'));
    const domains = ['web.prod', 'web.prod.service.quorate', 'web.prod.1.quorate'].flatMap((host) => [
      host,
      `${host}:*`,
    ]);
    expect(virtualHosts).toMatchObject([
      { domains, routes: [{ route: { cluster: 'web.prod', timeout: { seconds: 0 } } }] },
      { domains: ['*'], routes: [{ directResponse: { status: 503 } }] },
    ]);
    deregister(replica, '1', 'web');
    expect(names(await client.accept())).toEqual(['Web.prod']);
  });

  it('gets a named route only after it has acknowledged the cluster', async () => {
    const client = (await start()).connect(envoy).request('cluster');
    expect(names(await client.accept())).toEqual([]);
    const clusters = await client.request('routes', '_admin._tcp.web.prod').next();
    expect([names(clusters), await client.settle()]).toEqual([['_admin._tcp.web.prod'], []]);
    client.answer(clusters);
    expect((await client.next()).type).toBe('routes');
  });

  it('is the only client that gets health checks and retry predicates', async () => {
    const { get, configure } = await start();
    await configure({ routing: { retry: { maxAttempts: 3 } } });
    for (const agent of ['envoy', 'gRPC Go', 'gRPC Java']) {
      const { healthChecks, ignoreHealthOnHostRemoval } = Cluster.decode(await get('cluster', { agent }));
      const hasPredicate = (await get('routes', { agent })).includes('PreviousHostsPredicate');
      expect([healthChecks.length > 0, ignoreHealthOnHostRemoval, hasPredicate]).toEqual(
        Array(3).fill(agent === 'envoy'),
      );
    }
  });

  it('never gets a domain twice', async () => {
    const { add, get } = await start();
    for (const service of ['a', 'A', 'a.default', 'a.default.service.quorate'])
      add(1, { namespace: 'default', service });
    const { virtualHosts } = RouteConfiguration.decode(await get('routes', { agent: 'envoy' }, '_services'));
    const domains = virtualHosts.flatMap((host) => host.domains);
    expect(domains).toEqual([...new Set(domains)]);
    expect(virtualHosts[0]?.domains).toEqual(expect.arrayContaining(['a', 'a.default', 'a.service.quorate']));
  });

  it('gets the endpoints of a changed cluster again, before it acknowledges the cluster', async () => {
    const { add, connect, configure } = await start();
    add(1);
    const client = connect(envoy).request('cluster');
    await client.accept();
    await client.request('endpoints', 'web.prod').accept();
    await configure({ policy: 'least_request' });
    expect((await client.next()).type).toBe('cluster');
    expect(addressesIn(await client.accept())).toEqual(['10.0.0.1:80']);
  });
});
