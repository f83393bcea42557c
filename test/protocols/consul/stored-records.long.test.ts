/** Records that release 0.2.0 stored without validating them. */
import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Key } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { prefixRange } from '../../../src/base/ranges.js';
import { currentVersion } from '../../../src/core/machine/kv/range-query.js';
import { instanceFromVersion, isUsable } from '../../../src/core/model/instance.js';
import { recordsIn } from '../../../src/protocols/consul/catalog/index-records.js';
import { consulRecordProblem, deleteConsulRecord } from '../../../src/protocols/consul/catalog/invalid-records.js';
import { DnsServer } from '../../../src/protocols/dns/server.js';
import { AnonymousCallers } from '../../../src/server/auth/anonymous-callers.js';
import { RecordTxn } from '../../../src/server/call/record-txn.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi } from './consul-api.js';
import { poisonedServices } from './poison.js';
import { runChecks } from './run-checks.js';

let consul: ConsulApi;
let replica: FakeReplica;
let checks: { stop(): void };
let dns: DnsServer;

beforeEach(async () => {
  consul = await ConsulApi.start();
  replica = consul.api.replica;
  checks = runChecks(replica);
  dns = new DnsServer({
    address: { host: '127.0.0.1', port: await freePort() },
    nameServers: [],
    replica,
    namespace: 'default',
    consul: { datacenter: 'dc1', namespace: 'default' },
    ttlSeconds: 0,
    random: Math.random,
    log: silentLog,
    anonymous: new AnonymousCallers(),
  });
  await dns.start();
});
afterEach(async () => {
  dns.stop();
  checks.stop();
  await consul.stop();
  expect(replica.caught).toEqual([]);
});

const ttl = { TTL: '1h', Status: 'passing' };
const ok = async (path: string, body?: unknown) => expect(await consul.put(path, body)).toMatchObject({ status: 200 });
const records = (prefix: string) => recordsIn(replica.machine, prefixRange(prefix as Key));
const keys = (prefix: string) => records(prefix).map(({ key }) => key);
const problems = () => records('/quorate/').flatMap((version) => consulRecordProblem(version) ?? []);
const instanceOf = (service: string) => records(`/quorate/registry/default/${service}/`)[0] ?? expect.unreachable();
const passing = async (service: string) => (await consul.get(`health/service/${service}?passing`)).json.length;

function write(change: (txn: RecordTxn) => void): void {
  const txn = new RecordTxn(replica.machine);
  change(txn);
  expect(replica.apply(txn.command(true)).result).toMatchObject({ succeeded: true });
}

/** Changes the text of a stored record. */
function edit(key: string, change: (text: string) => string): void {
  const { value, lease } = currentVersion(replica.machine, key as Key) ?? expect.unreachable(key);
  write((txn) => txn.put(key as Key, change(Buffer.from(value).toString()), lease));
}

/** Writes the records that a 0.2.0 member had after the requests in poison.ts. */
function poison(): void {
  const lines = readFileSync(new URL('poisoned-records.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n');
  write((txn) => {
    for (const [key = '', ...value] of lines.map((line) => line.split(' '))) txn.put(key as Key, value.join(' '));
  });
}

function resolve(name: string, type = 'A'): Promise<unknown> {
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${dns.port}`]);
  return resolver.resolve(name, type).catch((error: NodeJS.ErrnoException) => error.code);
}

async function expectReadable(): Promise<void> {
  const ofConsul = ['agent/services', 'agent/checks', 'catalog/services', 'catalog/nodes', 'catalog/node/localhost'];
  const paths = [...ofConsul, 'health/state/any', 'session/list', 'event/list'].map((path) => `v1/${path}`);
  for (const path of [...paths, 'eureka/apps', 'api/v1/services']) {
    const response = await fetch(`http://127.0.0.1:${consul.api.server.port}/${path}`);
    expect({ path, status: response.status, body: await response.text() }).toMatchObject({ status: 200 });
  }
  for (const { namespace, service } of records('/quorate/registry/').map(instanceFromVersion))
    await consul.api.client.call(registryService.listInstances, { namespace, service });
}

describe('the records of a poisoned cluster', () => {
  beforeEach(poison);

  it('do not affect other services on the same node', async () => {
    await ok('agent/service/register', { Name: 'good', Check: ttl });
    await ok('agent/maintenance?enable=true');
    await ok('agent/maintenance?enable=false');
    await ok('agent/check/pass/service:good');
    await ok('catalog/register', { Node: 'odd', SkipNodeUpdate: true, Service: { Service: 'b', Address: '10.0.0.2' } });
    await expectReadable();
    expect([await passing('good'), await passing('b')]).toEqual([1, 1]);
    await until('DNS has the service', async () => Array.isArray(await resolve('good.service.consul')));
    expect(await resolve('odd.node.consul')).toBe('ENOTFOUND');
    expect((await consul.get('catalog/node/odd')).json.Node).toMatchObject({ Address: '', Meta: { rack: '7' } });
  });

  it('are reported, and critical only if they cannot work', async () => {
    for (const { name, field, isCritical } of poisonedServices) {
      expect(consulRecordProblem(instanceOf(name)), name).toContain(field);
      expect(await passing(name), name).toBe(isCritical ? 0 : 1);
      expect(isUsable(instanceFromVersion(instanceOf(name))), name).toBe(!isCritical);
    }
    await ok('agent/check/warn/service:odd-notes');
  });

  it('stay critical and reported after they are rewritten', async () => {
    await ok('agent/maintenance?enable=true');
    await ok('agent/maintenance?enable=false');
    for (const { name, field } of poisonedServices.filter(({ isCritical }) => isCritical)) {
      expect(consulRecordProblem(instanceOf(name)), name).toContain(field);
      expect(await passing(name), name).toBe(0);
    }
    expect(problems()).toContain('address is not a string');
  });

  it('are replaced by registering again', async () => {
    for (const { name } of poisonedServices) {
      await ok('agent/service/register', { Name: name, ID: name === 'array-id' ? 'renamed' : name, Check: ttl });
      expect(await passing(name), name).toBe(1);
    }
    await ok('catalog/register', { Node: 'odd', Address: '10.0.0.1', Service: { Service: 'on-odd-node' } });
    expect(problems()).toEqual([]);
    expect(keys('/quorate/').filter((key) => key.includes('%00'))).toEqual([]);
  });

  const agentRoute = (id: string) => ok(`agent/service/deregister/${id}`);
  const catalogRoute = (ServiceID: string) => ok('catalog/deregister', { Node: 'localhost', ServiceID });
  it.each([
    ['agent', agentRoute],
    ['catalog', catalogRoute],
  ])('are deleted through the %s API', async (_, deregister) => {
    for (const id of Object.keys((await consul.get('agent/services')).json)) await deregister(id);
    await ok('catalog/deregister', { Node: 'odd' });
    expect(keys('/quorate/')).toEqual(['/quorate/consul/node/localhost']);
  });

  it('are deleted one by one with their index records', () => {
    for (const version of records('/quorate/'))
      if (consulRecordProblem(version)) write((txn) => deleteConsulRecord(txn, version.key));
    expect(keys('/quorate/')).toEqual(['/quorate/consul/node/localhost']);
  });

  it('leave nothing behind when another protocol deletes their instances', async () => {
    await until('the member has seen them', async () => Array.isArray(await resolve('odd-meta.service.consul')));
    for (const { namespace, service, id } of records('/quorate/registry/').map(instanceFromVersion))
      await consul.api.client.call(registryService.deregister, { namespace, service, id });
    expect((await consul.get('agent/services')).json).toEqual({});
    await until('only the nodes are left', () => keys('/quorate/').every((key) => key.includes('/node/')));
  });

  it('let a check with an invalid ID be deregistered, but only by its owner', async () => {
    const users = new Users(replica).enable();
    const callerOf = (service: string) =>
      consul.withHeaders({ 'x-consul-token': users.with(`service register default/${service}`).secret });
    expect((await callerOf('other').put('agent/check/deregister/x')).status).toBe(403);
    expect((await callerOf('array-check-id').put('agent/check/deregister/x')).status).toBe(200);
    expect(isUsable(instanceFromVersion(instanceOf('array-check-id')))).toBe(true);
    expect([...keys('/quorate/consul/check/localhost/%00'), ...keys('/quorate/consul/ttl/localhost/%00')]).toEqual([]);
  });
});

it('registering a service again writes nothing if only the order of its stored fields would change', async () => {
  const service = { Name: 'web', Check: ttl };
  await ok('agent/service/register', service);
  await ok('agent/check/pass/service:web?note=fine');
  await ok('agent/service/register', service);
  const { revision } = replica.machine;
  await ok('agent/service/register', { Name: 'web' });
  expect(replica.machine.revision).toBe(revision);
});

it('a node check that cannot be run makes the services of the node fail in every protocol', async () => {
  await ok('agent/service/register', { Name: 'web' });
  await ok('agent/check/register', { Name: 'port', ...ttl });
  edit('/quorate/consul/node/localhost', (text) => text.replace('"ttlMs"', '"tcp":9900,"intervalMs"'));
  await until('the instance fails', () => !isUsable(instanceFromVersion(instanceOf('web'))));
  expect(problems()).toEqual(['checks[0].definition.tcp is not a string']);
  await ok('agent/check/deregister/port');
  expect(isUsable(instanceFromVersion(instanceOf('web')))).toBe(true);
});

it('a session ends when another protocol deletes the service whose check it depends on', async () => {
  await ok('agent/service/register', { Name: 'web', Check: ttl });
  await consul.session({ Checks: ['service:web'] });
  await consul.api.client.call(registryService.deregister, {
    namespace: 'default',
    service: 'web',
    id: 'web_at_localhost',
  });
  await until('the session has ended', async () => (await consul.get('session/list')).json.length === 0);
});

it('a session with invalid fields keeps its locks and can be destroyed', async () => {
  const id = await consul.session({});
  await ok(`kv/k?acquire=${id}`, 'v');
  edit(`/quorate/consul/session/${id}`, (text) =>
    JSON.stringify({ ...JSON.parse(text), name: { a: 1 }, lockDelayMs: null, nodeChecks: '' }),
  );
  expect(problems()).toEqual(['name is not a string']);
  expect((await consul.get(`session/info/${id}`)).json).toMatchObject([{ Name: '', LockDelay: 0 }]);
  await ok(`session/renew/${id}`);
  await ok(`session/destroy/${id}`);
  expect((await consul.get('kv/k')).json[0]).not.toHaveProperty('Session');
});

it('a service over the size limit stays usable, but cannot grow', async () => {
  const Tags = ['x'.repeat(450_000)];
  await ok('agent/service/register', { Name: 'big', Tags: ['t'], Check: ttl });
  edit(instanceOf('big').key, (text) => text.replace('["t"]', JSON.stringify(Tags)));
  await ok('agent/check/update/service:big', { Status: 'warning', Output: 'slow' });
  await ok('agent/service/register', { Name: 'big', Tags, Check: ttl });
  expect((await consul.put('agent/service/register', { Name: 'big', Tags: [...Tags, 'more'] })).status).toBe(413);
  expect((await consul.get('health/checks/big')).json).toMatchObject([{ Status: 'warning', ServiceTags: Tags }]);
  expect(problems()).toEqual([]);
});

it('any record under the Consul prefix may be garbage', async () => {
  await ok('agent/service/register', { Name: 'web', Check: ttl });
  await ok(`kv/k?flags=7&acquire=${await consul.session({})}`, 'v');
  await ok('event/fire/e');
  for (const garbage of ['{', 'null', '[]', '{"checks":[null,{"definition":5}],"flags":"x","NodeFilter":"("}']) {
    for (const key of keys('/quorate/consul/')) edit(key, () => garbage);
    await expectReadable();
    expect((await consul.get('kv/k')).json).toMatchObject([{ Flags: 0 }]);
    // The node, the session, the item, the event and the two index records.
    expect(problems()).toHaveLength(6);
  }
  await ok('event/fire/next');
  expect((await consul.get('event/list')).json).toMatchObject([{ Name: 'next', LTime: 2 }]);
  await ok('agent/service/register', { Name: 'web', Check: ttl });
});
