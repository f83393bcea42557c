/** A member that starts with an empty disk and reaches no peer knows nothing, so it must not report anything as absent. */
import { Resolver } from 'node:dns/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { Consistency } from '../../src/wire/proto/gen/quorate/v1/Consistency.js';
import { configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { type Api, ApiClient } from '../server/api-client.js';
import { allRows } from '../server/auth/table/all-rows.js';
import { grpc, http, type Row, type World } from '../server/auth/table/row.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

let cluster: TestCluster;
let world: World;

beforeAll(async () => {
  cluster = await TestCluster.prepare({
    timers: 'quick',
    dns: true,
    nacos: true,
    xds: true,
    settings: 'apollo: { enabled: true }',
    limits: { defaultDeadlineMs: 2_000 },
  });
  cluster.boot('n1');
  const { client, nacos = '', xds } = cluster.member('n1');
  await until('the member listens', () => fetch(`http://${client}/livez`).then(Boolean, () => false));
  const port = Number(client.split(':')[1]);
  const api = { client: new ApiClient(port), server: { port } } as Api;
  world = { api, nacos, xds, session: '00000000-0000-0000-0000-000000000001' };
});

afterAll(async () => {
  world?.api.client.close();
  await cluster.stop();
});

/** Returns the rows that got anything but an error that makes a client try another member. */
async function answered(rows: readonly Row[]): Promise<string[]> {
  const outcomes = rows.map(async (row) => {
    const exchange = row.send(world, undefined);
    const outcome = await until(`${row.route} responds`, () => exchange.outcome).finally(exchange.cancel);
    return unavailable.test(outcome) ? [] : `${row.route}: ${outcome}`;
  });
  return (await Promise.all(outcomes)).flat();
}

const unavailable = /^50[03] |quorum|another member|no leader|request timed out|not been set up|ECONNREFUSED/;

/** Requests that report no stored data. So do those that need no permission, such as logins and health probes. */
const local = [
  // The member itself and its peers.
  /ClusterService|etcdserverpb\.(Cluster|Maintenance)|\/v3(beta)?\/(cluster|maintenance)\/|\/api\/v1\/cluster|\/metrics/,
  /\/v1\/(status|operator|acl)\/|\/v1\/agent\/(self|members|leave)|datacenters|audit|AnonymousCallers/i,
  // The caller's own streams.
  /\/(Report|Acknowledge|wake)$/,
  // These are rejected without credentials, or do nothing.
  /ExchangeJwt|agent\/dns|POST \/nacos\/v.\/console\/namespace/,
];

it('fails stale reads', async () => {
  const paths = [
    ...['health/service/web', 'catalog/services', 'catalog/nodes', 'kv/a', 'session/list'].map(
      (at) => `/v1/${at}?stale`,
    ),
    ...['services', 'services/prod/web', 'documents/prod/a'].map((at) => `/api/v1/${at}?stale=true`),
    '/api/v1/services/prod/web?stale=fallback',
  ];
  const range = { key: Buffer.from('a'), serializable: true };
  const read = { consistency: Consistency.SERIALIZABLE };
  expect(
    await answered([
      ...paths.map((path) => http(`GET ${path}`, 'nothing')),
      grpc(kvService.range, 'nothing', range),
      grpc(kvService.txn, 'nothing', { success: [{ request_range: range }] }),
      grpc(configService.get, 'nothing', { namespace: 'prod', key: 'a', read }),
      grpc(registryService.listInstances, 'nothing', { namespace: 'prod', service: 'web', read }),
      grpc(registryService.watch, 'nothing', { namespace: 'prod', allowStale: true, afterRevision: 1 }),
    ]),
  ).toEqual([]);
  const resolver = new Resolver({ tries: 1, timeout: 30_000 });
  resolver.setServers([cluster.member('n1').dns ?? '']);
  await expect(resolver.resolve4('web.service.quorate')).rejects.toMatchObject({ code: 'ESERVFAIL' });
});

it('fails every request for data, in every protocol', async () => {
  const forData = allRows.filter(({ needs, route }) => needs !== 'nothing' && !local.some((each) => each.test(route)));
  expect(await answered(forData)).toEqual([]);
});

it('is reported by doctor, and not as an unfinished upgrade', async () => {
  const { output } = await quorate(cluster, 'doctor');
  expect(output).toContain('has no data');
  expect(output).not.toContain('upgrade');
});

it('fails a read long before its deadline, and serves once the cluster has formed', async () => {
  const list = () =>
    world.api.client.call(
      registryService.listInstances,
      { namespace: 'prod', service: 'web' },
      { deadline: Date.now() + 600_000 },
    );
  await expect(list()).rejects.toMatchObject({ reason: 'NO_QUORUM', text: expect.stringContaining('has no data') });
  cluster.boot('n2');
  await cluster.leader();
  expect((await list()).instances).toEqual([]);
});
