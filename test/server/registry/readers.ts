/** Every reader of the registry, on one in-process member. Each reports the instances that it puts to use. */

import { onTestFinished } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { silentLog } from '../../../src/base/log.js';
import { Roster } from '../../../src/client/balancing/roster.js';
import { isUsable } from '../../../src/client/registry/instance.js';
import { DISCOVERY_KEY } from '../../../src/core/machine/znodes/discovery/paths.js';
import { DnsResolver } from '../../../src/protocols/dns/resolver.js';
import { ServiceIndex } from '../../../src/server/registry/service-index.js';
import { examine } from '../../../src/server/releases/consumer-health.js';
import { createWebhook } from '../../core/machine/webhook-builders.js';
import { dataOf, queryFor, read } from '../../protocols/dns/zones.js';
import { startMember } from '../../protocols/nacos/member.js';
import { AdsClient, addressesIn } from '../../protocols/xds/ads-client.js';
import { Client } from '../../protocols/zookeeper/client.js';
import { basePath } from '../../protocols/zookeeper/curator-nodes.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { HttpApi } from '../../support/http-api.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';

export const namespace = 'default';

/** An instance's ID is its address, so that all readers name it alike. */
type Reader = (service: string) => Promise<readonly string[]>;

export async function startReaders() {
  const xds = `127.0.0.1:${await freePort()}`;
  const replica = new FakeReplica();
  const index = new ServiceIndex(replica);
  const member = await startMember(
    {
      instances: index,
      zookeeperDiscovery: [basePath('/services', namespace)],
      xds: { address: xds, bound: xds, advertised: undefined, tls: undefined },
    },
    replica,
  );
  const { native } = member;
  const endpoint = present(member.endpoints[0], 'the member has an address');
  await until('the base path is in effect', () => replica.machine.leaseOf(DISCOVERY_KEY) !== undefined);
  replica.apply(createWebhook('all'));
  const dns = new DnsResolver({
    instances: index,
    replica,
    namespace,
    address: { host: '127.0.0.1', port: 0 },
    nameServers: [],
    consul: { datacenter: 'dc1', namespace },
    ttlSeconds: 0,
    random: Math.random,
    log: silentLog,
  });
  onTestFinished(() => dns.stop());
  const zooKeeper = await Client.open(endpoint, { timeoutMs: 120_000 });

  const list = (service: string) => native.registry.listInstances(namespace, service);
  const get = async <Body>(path: string) =>
    (await (await fetch(`http://${endpoint}${path}`, { headers: { accept: 'application/json' } })).json()) as Body;
  const resolve = async (name: string) => {
    dns.start();
    // DNS has no read barrier.
    await until('DNS is current', () => dns.isReady && index.revision === replica.machine.revision);
    return dataOf(read(await dns.respond(queryFor(name, 'A'), 'tcp', undefined)).answers).map((each) => each.slice(2));
  };

  const readers = {
    list: async (service) => (await list(service)).filter(isUsable).map(({ id }) => id),
    async httpList(service) {
      const { instances } = await new HttpApi(endpoint).call('GET /services/{namespace}/{service}', {
        namespace,
        service,
        usable: true,
      });
      return instances.map(({ id }) => id);
    },
    dns: (service) => resolve(`${service}.service.quorate`),
    consulDns: (service) => resolve(`${service}.service.consul`),
    consul: async (service) =>
      (await get<{ Service: { Address: string } }[]>(`/v1/health/service/${service}?passing`)).map(
        ({ Service }) => Service.Address,
      ),
    async eureka(service) {
      const { application } = await get<{ application: { instance: { ipAddr: string; status: string }[] } }>(
        `/eureka/apps/${service}`,
      );
      return application.instance.filter(({ status }) => status === 'UP').map(({ ipAddr }) => ipAddr);
    },
    znodes: async (service) => (await zooKeeper.request('getChildren', `/services/${service}`)).names ?? [],
    async prometheus(service) {
      const groups = await get<{ labels: Record<string, string> }[]>(
        `/sd/prometheus?namespace=${namespace}&service=${service}`,
      );
      return groups.flatMap(
        ({ labels }) => (labels.__meta_quorate_usable === 'true' && labels.__meta_quorate_id) || [],
      );
    },
    async picker(service) {
      const roster = new Roster();
      roster.update(await list(service));
      return roster.list.map(({ host }) => host);
    },
    async xds(service) {
      const client = new AdsClient(xds).request('endpoints', `${service}.${namespace}`);
      return addressesIn(await client.next().finally(() => client.close())).map((each) => each.replace(/:\d+$/, ''));
    },
    async nacos(serviceName) {
      const response = await member.http('GET', 'v1/ns/instance/list', { serviceName });
      const hosts: { ip: string; healthy: boolean }[] = response.json().hosts;
      return hosts.filter(({ healthy }) => healthy).map(({ ip }) => ip);
    },
    async console(service) {
      const { instances } = await new HttpApi(endpoint).call('GET /services/{namespace}/{service}/instances', {
        namespace,
        service,
      });
      return instances.filter(({ called }) => called).map(({ id }) => id);
    },
  } satisfies Record<string, Reader>;

  return {
    replica,
    member,
    get,
    readers,
    list,
    /** Whether a change makes webhooks report an event. */
    causesEvent(change: () => void): boolean {
      const { webhooks } = replica.machine;
      const backlog = () => webhooks.backlogOf(present(webhooks.get('all'), 'the webhook exists')).length;
      const before = backlog();
      change();
      return backlog() !== before;
    },
    /** How canary analysis counts a consumer that is this instance. */
    canary(service: string, instance: string) {
      const consumer = { name: instance, service: `${namespace}/${service}`, instance };
      return examine(replica.machine, { id: 1 }, { ...consumer, has: true, live: true, calls: 0, errors: 0 }).health
        .kind;
    },
  };
}
