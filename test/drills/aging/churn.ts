/** Creates, uses and removes everything that has a name. No name is used twice. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { concurrently } from '../../../src/base/async/concurrently.js';
import { connect, type InstanceData, type QuorateClient } from '../../../src/client/index.js';
import type { MemberAddresses } from '../../../src/testing/index.js';
import { ApolloClient } from '../../protocols/apollo/client.js';
import { NacosClient, nacosHttp } from '../../protocols/nacos/client.js';
import { AdsClient } from '../../protocols/xds/ads-client.js';
import { Client as ZooKeeperClient } from '../../protocols/zookeeper/client.js';
import { until } from '../../support/until.js';
import type { AgingCluster } from './cluster.js';
import type { Scene } from './expiries.js';
import { namespace as lasting } from './fleet.js';

/** No instance has a health check, so nothing connects to this address. */
const unused = { address: '127.0.0.1', port: 1 };
const longLease = { ttlMs: 600_000 };

/** One preview environment. Its name is also that of its namespace, user, role, token and Consul node. */
interface Preview {
  readonly name: string;
  readonly member: MemberAddresses;
  readonly token: string;
  /** A connection of the preview's own user. */
  readonly client: QuorateClient;
  readonly admin: QuorateClient;
  /** Sends an HTTP request as that user, and returns the body of its response. */
  http(route: string, body?: object): Promise<string>;
}

/** DNS, Apollo and ZooKeeper have no tokens. */
export async function allowAnonymous({ admin: { auth } }: AgingCluster): Promise<void> {
  await auth.grant('anonymous', [`config read ${lasting}/r*`, 'key readwrite /*']);
  await auth.grant('dns', ['service read *']);
}

/** Fills the timeline in the way that costs the most memory, with a namespace for each service. */
export async function fillTimeline({ admin: { registry }, webhook }: AgingCluster): Promise<void> {
  await concurrently(
    Array(60_000).keys(),
    async (at) => {
      const instance = { namespace: `pr-${at}`, service: 'web', id: 'a', version: `v${at}`, ...unused };
      const { lease } = await registry.grant(instance, longLease);
      await registry.deregister(instance, { lease });
      webhook.requests.length = 0;
    },
    200,
  );
}

export async function churnPreviews({ cluster, expectNone }: Scene, round: number, count: number): Promise<void> {
  const { admin, members } = cluster;
  const left: string[] = [];
  await concurrently(
    Array(count).keys(),
    async (at) => {
      const name = `r${round}-${at}`;
      const grants = [`config write ${name}`, `config secrets ${name}`, 'service manage *', 'key readwrite *'];
      grants.push('session', `node write ${name}`);
      // Hashing a password takes longer than all the rest.
      const password = at % 20 === 0 ? `password of ${name}` : undefined;
      await admin.auth.addRole(name, grants);
      await admin.auth.addUser(name, { roles: [name], password });
      const { secret: token } = await admin.auth.createToken(name, { user: name, grants });
      const member = members.members[at % members.members.length] ?? assert.fail();
      const login = password ? { user: name, password } : { token };
      const client = connect({
        endpoints: [member.client],
        tls: members.tls,
        ...login,
        consumer: { name: `${name}-view` },
        timeoutMs: 60_000,
      });
      const preview = { name, member, token, client, admin, http: httpAs(token, member) };
      for (const use of uses) await use(preview);
      await client.close();
      await admin.auth.deleteUser(name);
      await admin.auth.deleteRole(name);
      await until(`${name} is unused`, () => tryToRemove(admin, name), 60_000, 250).catch(() => left.push(name));
      cluster.webhook.requests.length = 0;
    },
    8,
  );
  expectNone('cannot remove the namespace', left.slice(0, 1));
  await admin.config.purge(lasting);
}

/** Each program calls services that are then removed, as a gateway does. */
export async function churnCalledServices({ cluster, fleet, expectNone }: Scene, round: number, count: number) {
  const { registry } = cluster.admin;
  const failed = new Set<string>();
  for (let from = 0; from < count; from += 50) {
    const batch = Array.from({ length: 50 }, (_, at): InstanceData => {
      return { namespace: lasting, service: `called-${round}-${from + at}`, id: 'a', ...unused };
    });
    await Promise.all(batch.map((instance) => registry.grant(instance, longLease)));
    const names = batch.map(({ service }) => `${lasting}/${service}`);
    await Promise.all(
      [...fleet.programs].map(async ([language, program]) => {
        for (const name of names) await program.run('follow', { name }).catch(() => {});
        for (const name of names)
          if (!failed.has(language)) await program.run('pick', { name, times: 1 }).catch(() => failed.add(language));
      }),
    );
    await Promise.all(batch.map((instance) => registry.deregister(instance)));
  }
  expectNone('cannot call a new service', [...failed]);
}

/**
 * A member forgets ended watches only when it next deals with a subscriber, so an idle one keeps the last few hundred.
 * A drain makes every member do that.
 */
export async function expireEndedWatches({ admin: { registry } }: AgingCluster): Promise<void> {
  const instance = { namespace: lasting, service: 'drained', id: 'a', ...unused };
  await registry.grant(instance, longLease);
  await registry.drain(instance);
  await registry.deregister(instance);
}

/** A member may take a moment to notice that a consumer has left. */
function tryToRemove({ config }: QuorateClient, name: string): Promise<boolean> {
  return config.removeNamespace(name).then(
    ({ exists }) => exists,
    (error) => (error.reason === 'NAMESPACE_IN_USE' ? false : Promise.reject(error)),
  );
}

function httpAs(token: string, { client }: MemberAddresses): Preview['http'] {
  return async (route, body) => {
    const [method, path = ''] = route.split(' ');
    const authorization = path.startsWith('/eureka/') ? `Basic ${btoa(`drill:${token}`)}` : `Bearer ${token}`;
    const headers = { authorization, 'content-type': 'application/json', accept: 'application/json' };
    const response = await fetch(`http://${client}${path}`, { method, headers, body: body && JSON.stringify(body) });
    const text = await response.text();
    assert.ok(response.ok, `${route} has status ${response.status}: ${text}`);
    return text;
  };
}

async function configuration({ name, client: { config }, admin }: Preview): Promise<void> {
  await admin.config.putNamespace(name, { checkForm: true });
  await admin.quotas.set({ scope: 'namespace', name }, { documents: 100 });
  await config.schemas.put(`${name}/app.json`, { type: 'object', title: name });
  await config.put(`${name}/base.json`, { a: 1 });
  await config.put(`${name}/app.json`, { b: 1 }, { layers: [`${name}/base.json`] });
  await config.put(`${name}/password`, name, { secret: true });
  await config.get(`${name}/password`);
  await config.proposals.propose([{ name: `${name}/later`, put: '1' }], { approvals: 1 });
  await admin.config.put(`${lasting}/jobs/${name}`, '1');
  await admin.config.delete(`${lasting}/jobs/${name}`);
}

async function release({ name, client: { config }, http }: Preview): Promise<void> {
  const document = `${name}/flag`;
  await config.put(document, '1');
  const view = config.view({ namespace: name, key: 'flag' });
  await view.ready();
  const poll = (state: object) => http(`POST /api/v1/processes/${name}/poll`, { consumer: name, waitMs: 0, ...state });
  await poll({ documents: [{ name: document }], services: [{ name: `${name}/web` }] });
  await http(`GET /api/v1/config/${document}?consumer=${name}-curl`);
  await config.releases.promote(await config.release(document, '2', { steps: [{ count: 1, forMs: 600_000 }] }));
  await config.releases.abort(await config.release(document, '3', { steps: [{ count: 1, forMs: 600_000 }] }));
  await http(`GET /api/v1/config/${document}?consumer=${name}-curl&leaving`);
  await poll({ exit: { cause: 'orderly' }, leaving: true });
  await view.close();
}

async function discovery({ name, member, token, client: { registry }, http }: Preview): Promise<void> {
  const instance = { namespace: name, service: 'web', id: name, version: name, zone: name, ...unused };
  await registry.putService(name, 'web', { minDrainMs: 1 });
  await registry.grant(instance, longLease);
  const view = registry.view(name, 'web');
  await view.ready();
  const xds = new AdsClient(member.xds ?? '', { id: name, token });
  await xds.request('endpoints', `web.${name}`).accept();
  const dns = new Resolver();
  dns.setServers([member.dns ?? '']);
  await until(`DNS lists ${name}/web`, () => dns.resolveSrv(`web.${name}.service.quorate`).catch(() => false));
  await http('GET /api/v1/services');
  await registry.setWeight(instance, 5, { operator: name });
  await registry.setStatus(instance, 'DRAINING', { operator: name, force: true });
  await registry.deregister(instance);
  xds.close();
  await view.close();
}

async function consul({ name, http }: Preview): Promise<void> {
  const node = { Node: name, Address: unused.address };
  const Service = { ID: name, Service: name, Port: unused.port, Tags: [name] };
  await http('PUT /v1/catalog/register', { ...node, Service });
  await http('PUT /v1/agent/service/register', { Name: `${name}-agent`, Check: { TTL: '60s', Status: 'passing' } });
  await http(`GET /v1/health/service/${name}?index=1&wait=1ms`);
  const { ID } = JSON.parse(await http('PUT /v1/session/create', { Name: name, TTL: '60s', LockDelay: '1ms' }));
  await http(`PUT /v1/kv/locks/${name}?acquire=${ID}`, {});
  await http(`GET /v1/kv/locks/${name}?index=1&wait=1ms`);
  await http(`PUT /v1/session/destroy/${ID}`);
  await http(`DELETE /v1/kv/locks/${name}`);
  await http(`PUT /v1/agent/service/deregister/${name}-agent`);
  await http('PUT /v1/catalog/deregister', node);
}

async function eureka({ name, http }: Preview): Promise<void> {
  const app = `${name}-EUREKA`.toUpperCase();
  const addresses = { hostName: unused.address, ipAddr: unused.address, port: { $: unused.port, '@enabled': 'true' } };
  const dataCenterInfo = { name: 'MyOwn' };
  const instance = { instanceId: name, app, vipAddress: app.toLowerCase(), status: 'UP', dataCenterInfo, ...addresses };
  await http(`POST /eureka/apps/${app}`, { instance });
  await http(`PUT /eureka/apps/${app}/${name}`);
  await http(`GET /eureka/apps/${app}`);
  await http(`DELETE /eureka/apps/${app}/${name}`);
}

async function etcd({ name, http }: Preview): Promise<void> {
  const { ID } = JSON.parse(await http('POST /v3/lease/grant', { TTL: 60 }));
  await http('POST /v3/kv/put', { key: btoa(`${name}/key`), value: btoa(name), lease: ID });
  await http('POST /v3/lease/revoke', { ID });
}

async function nacos({ name, member: { nacos: address = '' }, token }: Preview): Promise<void> {
  const login = await nacosHttp(address, 'POST', 'v1/auth/login', { username: name, password: token });
  const client = await NacosClient.connect(address, { accessToken: login.json().accessToken, labels: { name } });
  const document = { tenant: name, group: 'DEFAULT_GROUP', dataId: 'app' };
  const service = { namespace: name, groupName: 'DEFAULT_GROUP', serviceName: 'nacos' };
  const instance = { ip: unused.address, port: unused.port, ephemeral: true, healthy: true, enabled: true, weight: 1 };
  const requests = [
    ['ConfigPublishRequest', { ...document, content: name }],
    ['ConfigBatchListenRequest', { listen: true, configListenContexts: [{ ...document, md5: '' }] }],
    ['ConfigQueryRequest', document],
    ['InstanceRequest', { ...service, type: 'registerInstance', instance }],
    ['SubscribeServiceRequest', { ...service, subscribe: true, clusters: '' }],
    ['InstanceRequest', { ...service, type: 'deregisterInstance', instance }],
  ] as const;
  for (const [type, body] of requests) {
    const { body: response } = await client.request(type, body);
    assert.equal(response.resultCode, 200, `${type}: ${response.message}`);
  }
  await client.end();
}

/** A polling Apollo client stays listed for a while, so it reads from the namespace that lasts. */
async function apollo({ name, member, admin: { config } }: Preview): Promise<void> {
  const document = `${lasting}/${name}/application.properties`;
  await config.put(document, 'a=1');
  const client = new ApolloClient(member.client, { base: `/apollo/${lasting}/`, app: name, label: name });
  assert.deepEqual(await client.sync(), { a: '1' });
  await config.delete(document);
}

async function zookeeper({ name, member }: Preview): Promise<void> {
  const session = await ZooKeeperClient.open(member.client);
  await session.must('create', `/${name}`);
  await session.must('create', `/${name}/ephemeral`, { mode: 1 });
  await session.must('getChildren', `/${name}`, { watch: true });
  await session.must('delete', `/${name}/ephemeral`);
  await session.must('delete', `/${name}`);
  await session.must('closeSession');
}

const uses = [configuration, release, discovery, consul, eureka, etcd, nacos, apollo, zookeeper];
