/** Finds frozen views: a new instance and a new key must appear in every protocol on every member. */
import { present } from '../../../src/base/assert.js';
import { until } from '../../support/until.js';
import { Failure } from '../failure.js';
import type { EventFeed } from './event-feed.js';
import type { Reader } from './reader.js';
import { withSession } from './zookeeper.js';

const frozenMs = 30_000;

export async function awaitSentinel(name: string, readers: readonly Reader[], feeds: readonly EventFeed[]) {
  const writer = present(readers[0], 'there is a member');
  for (const key of [name, `/${name}`]) await writer.call('etcdserverpb.KV/Put', { key, value: name });
  const instance = { namespace: 'default', service: name, id: name, address: '127.0.0.1', port: 8080 };
  const registered = await writer.call('quorate.v1.RegistryService/Register', { instance, ttlMs: 600_000 });
  const revision = Number(/"revision":"(\d+)"/.exec(registered)?.[1]);

  const checks = readers.flatMap((reader, at) => {
    const views = { ...viewsOf(reader, name), 'the event feed': async () => (feeds[at]?.revision ?? 0) >= revision };
    return Object.entries(views).map(async ([view, shows]) => {
      const end = performance.now() + frozenMs;
      const isShown = async () => {
        if (performance.now() > end) throw new Failure(`${view} at ${reader.link.address} does not show ${name}`);
        return shows();
      };
      await until(view, isShown, Number.POSITIVE_INFINITY, 200);
    });
  });
  await Promise.all(checks);
}

function viewsOf(reader: Reader, name: string): Record<string, () => Promise<boolean>> {
  const { address, client } = present(reader.link.dns, 'members answer DNS');
  const holds = (read: () => Promise<string | undefined>) => async () => (await read())?.includes(name) ?? false;
  // A member that is catching up may return an error. Persistent errors end in the sentinel timeout.
  const page = (path: string, accept = '*/*') =>
    holds(async () => {
      const { status, text } = await reader.send({ method: 'GET', path, headers: { accept } });
      return status === 200 ? text : undefined;
    });
  const resolves = (zone: string) => async () =>
    (await client.ask(address, 'udp', `${name}.service.${zone}`, 'A')).answers?.length === 1;
  return {
    'the native API': holds(() => reader.call('quorate.v1.RegistryService/ListServices', { namespace: 'default' })),
    '/api/v1': page('/api/v1/services?namespace=default'),
    etcd: holds(async () => {
      const found = await reader.call('etcdserverpb.KV/Range', { key: name });
      return found.includes('"count":"1"') ? name : '';
    }),
    "Consul's catalog": page('/v1/catalog/services'),
    "Consul's health": page(`/v1/health/service/${name}`),
    "Consul's keys": page(`/v1/kv/${name}`),
    "Eureka's JSON": page('/eureka/apps', 'application/json'),
    "Eureka's XML": page('/eureka/apps', 'application/xml'),
    'Prometheus discovery': page('/sd/prometheus'),
    ZooKeeper: holds(() =>
      withSession(reader, async (session) => (await session.request('getData', `/${name}`)).data ?? ''),
    ),
    DNS: resolves('quorate'),
    "Consul's DNS": resolves('consul'),
  };
}
