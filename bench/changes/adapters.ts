/**
 * The first read after an unrelated change, in each protocol and in the console's routes. A figure includes the change,
 * which the rows that end in `nothing` measure alone. In the `watched` rows, clients wait for things that do not change.
 */
import { hash } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { get } from 'node:http';
import { typeUrls } from '../../src/protocols/xds/resources.js';
import { kvService, watchService } from '../../src/wire/proto/gen/etcd.js';
import { configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { aggregatedDiscoveryService } from '../../src/wire/proto/gen/xds.js';
import { Client } from '../../test/protocols/zookeeper/client.js';
import { call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { prefixed } from '../driver/frames.js';
import type { Fixture, Group } from './group.js';
import { cpuMsOf, orClose } from './servers.js';
import { namespace, Store } from './store.js';

/** One change is too small to measure. */
const changesPerSample = 10;
const watchersPerProtocol = 10;

interface Clients {
  readonly store: Store;
  readonly zookeeper: Client;
  readonly resolver: Resolver;
}

type Read = (clients: Clients) => Promise<unknown>;

async function read(address: string | undefined, path: string): Promise<Response> {
  const response = await fetch(`http://${address}${path}`, { headers: { accept: 'application/json' } });
  const text = await response.clone().text();
  if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
  return response;
}

const http =
  (path: string, listener: 'client' | 'nacos' = 'client'): Read =>
  ({ store }) =>
    read(store.member[listener], path);

const keys = { key: Buffer.from('/data/0/'), range_end: Buffer.from('/data/00') };

const reads: Readonly<Record<string, Read>> = {
  nothing: async () => {},
  instances: ({ store }) => call(store.connection, registryService.listInstances, { namespace, service: 's0' }),
  documents: ({ store }) => call(store.connection, configService.list, { namespace, prefix: 'app0/' }),
  etcd: ({ store }) => call(store.connection, kvService.range, keys),
  zookeeper: ({ zookeeper }) => zookeeper.must('getChildren', '/data/0'),
  dns: ({ resolver }) => resolver.resolveSrv(`s0.${namespace}.service.quorate`),
  'consul-service': http('/v1/health/service/s0'),
  'consul-node': http('/v1/catalog/node/ip-127-1-0-1'),
  'eureka-app': http('/eureka/apps/S0'),
  'eureka-vip': http('/eureka/vips/s0'),
  'nacos-service': http('/nacos/v1/ns/instance/list?serviceName=s0', 'nacos'),
  'nacos-config': http('/nacos/v1/cs/configs?group=app0&dataId=d0.properties', 'nacos'),
  apollo: http(`/apollo/${namespace}/configs/app0/default/d0`),
  prometheus: http(`/sd/prometheus?namespace=${namespace}&service=s0`),
  'console-service': http(`/api/v1/services/${namespace}/s0/instances`),
  'console-services': http('/api/v1/services'),
  'console-host': http('/api/v1/host?address=127.1.0.1'),
  'console-hosts': http('/api/v1/hosts'),
  'console-documents': http('/api/v1/documents?limit=20'),
  'console-keys': http('/api/v1/keys?prefix=/data/0/'),
  'console-namespaces': http('/api/v1/namespaces'),
  'console-changes': http('/api/v1/changes'),
  'console-timeline': http('/api/v1/change-log?limit=20'),
  'console-conditions': http('/api/v1/conditions'),
};

/** Starts one watcher of each protocol, for the service, documents and keys with this number. */
async function watch({ store: { member }, zookeeper }: Clients, n: number, signal: AbortSignal): Promise<void> {
  const { client, nacos, xds } = member;
  const service = `s${n}`;
  const follow = (next: (previous?: Response) => Promise<Response>) => {
    const loop = async () => {
      for (let response = await next(); response.status < 400; response = await next(response)) await response.text();
      throw new Error('a watcher was rejected');
    };
    loop().catch((error: unknown) => signal.aborted || Promise.reject(error));
  };
  const poll = (path: string, init?: RequestInit) => fetch(`http://${path}`, { ...init, signal });
  const indexOf = (response?: Response) => response?.headers.get('x-consul-index') ?? 0;
  for (const query of [`health/service/${service}`, `catalog/node/ip-127-1-0-${n + 1}`])
    follow((previous) => poll(`${client}/v1/${query}?index=${indexOf(previous)}`));
  for (const path of [`services/${namespace}/${service}`, `config/${namespace}/app${n}/d0.properties`])
    follow((previous) =>
      poll(`${client}/api/v1/${path}?wait=60s`, {
        headers: { 'if-none-match': previous?.headers.get('etag') ?? '""' },
      }),
    );
  const listened = `d0.properties\x02app${n}\x02${hash('md5', 'version=0\n')}\x01`;
  follow(() =>
    poll(`${nacos}/nacos/v1/cs/configs/listener`, {
      method: 'POST',
      headers: { 'long-pulling-timeout': '30000' },
      body: new URLSearchParams({ 'Listening-Configs': listened }),
    }),
  );
  const apollo = (notificationId: number) =>
    `/apollo/${namespace}/notifications/v2?appId=app${n}&cluster=default&notifications=${JSON.stringify([{ namespaceName: 'd0', notificationId }])}`;
  const [{ notificationId }] = (await (await read(client, apollo(-1))).json()) as [{ notificationId: number }];
  follow(() => poll(`${client}${apollo(notificationId)}`));
  get(`http://${client}/api/v1/events`, { signal }, (events) => events.on('error', () => {}).resume()).on(
    'error',
    () => {},
  );
  await zookeeper.must('getChildren', `/data/${n}`, { watch: true });

  const [native, envoy] = await Promise.all([Connection.open(client), Connection.open(xds ?? '')]);
  signal.addEventListener('abort', () => {
    for (const connection of [native, envoy]) connection.close();
  });
  const stream = <Request>(
    connection: Connection,
    { path, request }: { readonly path: string; readonly request: { encode(message: Request): Uint8Array } },
    message: Request,
  ) => connection.stream(path, prefixed(request.encode(message)), { onMessage() {}, onEnd() {} });
  stream(native, registryService.watch, { namespace, services: [service] }).finish();
  stream(native, configService.watch, { namespace, prefix: `app${n}/` }).finish();
  stream(native, watchService.watch, { create_request: { key: Buffer.from(`/data/${n}/0`) } });
  const resourceNames = [`${service}.${namespace}`];
  const endpoints = { node: { id: service }, typeUrl: typeUrls.endpoints, resourceNames };
  stream(envoy, aggregatedDiscoveryService.streamAggregatedResources, endpoints);
}

async function prepare(checkout: string, size: number, watchers: number): Promise<Fixture> {
  const store = await Store.start(checkout, size);
  const closed = new AbortController();
  const close = () => {
    closed.abort();
    return store.stop();
  };
  return orClose(close, async () => {
    await store.fill();
    const resolver = new Resolver();
    resolver.setServers([store.member.dns ?? '']);
    const zookeeper = await Client.open(store.member.client, { timeoutMs: 40_000 });
    const pings = setInterval(() => void zookeeper.code('exists').catch(() => {}), 10_000);
    closed.signal.addEventListener('abort', () => clearInterval(pings));
    const clients = { store, zookeeper, resolver };
    for (let n = 0; n < watchers; n++) await watch(clients, n, closed.signal);
    const measure = async (row: string) => {
      const cpuMs = await cpuMsOf(store.member.pid, async () => {
        for (let n = 0; n < changesPerSample; n++) {
          await store.change();
          await reads[row.slice(row.indexOf('-') + 1)]?.(clients);
        }
      });
      return { 'server CPU, ms': cpuMs / changesPerSample };
    };
    return { measure, close };
  });
}

const groupOf = (prefix: string, watchers: number): Group => ({
  rows: Object.keys(reads).map((name) => `${prefix}-${name}`),
  sizes: [1_000, 10_000],
  prepare: (checkout, size) => prepare(checkout, size, watchers),
});

export const firstReads = groupOf('read', 0);
export const watchedReads = groupOf('watched', watchersPerProtocol);
