/** Programs that use other systems' npm clients, and Node's resolver. */
import { Resolver } from 'node:dns/promises';
import { setTimeout as pause } from 'node:timers/promises';
import type { EurekaClient } from 'eureka-js-client';
import { authorization, endpoints, forever, hold, holdDocument, holdPorts, runOneOf, settings } from './settings.js';

const { user, password } = settings;

/** Lists and then watches, and does both again after an error, as etcd's documentation asks. */
async function followEtcd(listsAgain: boolean): Promise<void> {
  const { Etcd3 } = await import('etcd3');
  let next = 0;
  await forever(async ({ client: hosts }) => {
    const etcd = new Etcd3({ hosts, auth: { username: user, password } });
    try {
      if (next === 0) {
        const { header, kvs } = await etcd.get('/mode').exec();
        hold(String(kvs[0]?.value));
        next = Number(header.revision) + 1;
      }
      const stream = await etcd.watchClient.watch();
      stream.write({ create_request: { key: Buffer.from('/mode'), start_revision: next } });
      await new Promise((_resolve, reject) => {
        stream.on('error', reject).on('end', () => reject(new Error('the stream has ended')));
        stream.on('data', ({ events, canceled, compact_revision: compacted }) => {
          for (const { kv } of events) {
            hold(String(kv.value));
            next = Number(kv.mod_revision) + 1;
          }
          if (Number(compacted) > 0) next = listsAgain ? 0 : Number.MAX_SAFE_INTEGER;
          if (canceled) reject(new Error('the watch was canceled'));
        });
      });
    } finally {
      etcd.close();
    }
  });
}

async function consulClient() {
  const { default: Consul } = await import('consul');
  const { hostname, port } = new URL(`http://${endpoints.at(-1)}`);
  const options = { host: hostname, port: Number(port), headers: { authorization } };
  return new Consul(options);
}

/** The client backs off for up to 30 s by default. */
const backoff = { backoffMax: 1_000 };

await runOneOf({
  etcd: () => followEtcd(true),
  'etcd, no list': () => followEtcd(false),
  async 'consul key'() {
    const consul = await consulClient();
    const options = { key: 'config/app/application.properties' };
    const watch = consul.watch({ method: consul.kv.get, options, ...backoff }).on('error', () => {});
    watch.on('change', (item?: { Value: string }) => holdDocument(item?.Value));
  },
  async 'consul health'() {
    const consul = await consulClient();
    const watch = consul.watch({ method: consul.health.service, options: { service: 'web' }, ...backoff });
    watch.on('change', (all: { Service: { Port: number } }[]) => holdPorts(all.map(({ Service }) => Service.Port)));
    watch.on('error', () => {});
  },
  async eureka() {
    const { Eureka } = await import('eureka-js-client');
    const login = `${user}:${encodeURIComponent(password)}`;
    const serviceUrls = { default: endpoints.map((endpoint) => `http://${login}@${endpoint}/eureka/v2/apps/`) };
    const eureka = { serviceUrls, registerWithEureka: false, registryFetchInterval: 1_000 };
    // The types demand an instance even from a client that does not register.
    const client = new Eureka({ eureka, instance: {} as EurekaClient.EurekaInstanceConfig });
    client.start();
    for (; ; await pause(500))
      holdPorts(client.getInstancesByAppId('web').map(({ port }) => (port as { $: number }).$));
  },
  async dns() {
    await forever(async ({ dns = '' }) => {
      const resolver = new Resolver({ timeout: 1_000, tries: 1 });
      resolver.setServers([dns]);
      holdPorts((await resolver.resolveSrv('web.default.service.quorate')).map(({ port }) => port));
      await pause(500);
    });
  },
});
