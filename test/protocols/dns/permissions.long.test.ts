/** DNS with authentication enabled. */
import { Resolver } from 'node:dns/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { DnsServer } from '../../../src/protocols/dns/server.js';
import { AnonymousCallers } from '../../../src/server/auth/anonymous-callers.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { freePort } from '../../support/ports.js';
import { deregister, register } from '../../support/registered.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi } from '../consul/consul-api.js';

let consul: ConsulApi;
let replica: FakeReplica;
let server: DnsServer;
let users: Users;
let anonymous: AnonymousCallers;
let auditRecords: unknown[];

/** Returns the records or the error code. Uses a new resolver each time to avoid caching. */
function ask(name: string, type = 'A'): Promise<unknown> {
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${server.port}`]);
  return resolver.resolve(name, type).catch((error: NodeJS.ErrnoException) => error.code);
}

beforeEach(async () => {
  consul = await ConsulApi.start();
  replica = consul.api.replica;
  anonymous = new AnonymousCallers();
  auditRecords = [];
  server = new DnsServer({
    address: { host: '127.0.0.1', port: await freePort() },
    nameServers: [],
    replica,
    namespace: 'default',
    consul: { datacenter: 'dc1', namespace: 'default' },
    ttlSeconds: 0,
    random: Math.random,
    log: silentLog,
    anonymous,
    audit: { note: (...line) => void auditRecords.push(line) },
  });
  await server.start();
  for (const [Node, Address, Service] of [
    ['a', '10.0.0.1', 'web'],
    ['a', '10.0.0.1', 'db'],
    ['b', '10.0.0.2', 'Web'],
  ])
    await consul.put('catalog/register', { Node, Address, Service: { Service, Port: 80 } });
  await until('the member responds', async () => Array.isArray(await ask('web.service.quorate')));
  users = new Users(replica).enable();
});
afterEach(() => {
  server.stop();
  return consul.stop();
});

test.each([
  ['web.service.quorate', 'A', ['10.0.0.1']],
  ['web.default.service.quorate', 'A', ['10.0.0.1']],
  ['web.default.1.quorate', 'A', ['10.0.0.1']],
  ['_web._tcp.web.service.quorate', 'SRV', [expect.objectContaining({ port: 80 })]],
  ['_tcp.web.service.quorate', 'A', 'ENODATA'],
  ['default.service.quorate', 'A', 'ENODATA'],
  ['web.service.consul', 'A', ['10.0.0.1']],
  ['a.node.consul', 'A', ['10.0.0.1']],
  ['1.0.0.10.in-addr.arpa', 'PTR', ['web.service.dc1.consul']],
])('%s %s resolves only while the dns role has the grant', async (name, type, expected) => {
  users.grant('anonymous', 'service read *');
  expect(await ask(name, type)).toBe('ENOTFOUND');
  users.grant('dns', 'service read default/web');
  expect(await ask(name, type)).toEqual(expected);
  users.revoke('dns', 'service read default/web');
  expect(await ask(name, type)).toBe('ENOTFOUND');
});

test('a hidden service does not shadow a readable one', async () => {
  users.grant('dns', 'service read default/Web');
  for (const name of ['web.service.quorate', 'web.default.service.quorate', 'web.service.consul'])
    expect(await ask(name)).toEqual(['10.0.0.2']);
});

test('a namespace exists only while it has a readable service', async () => {
  users.grant('dns', 'service read prod/compute');
  expect(await ask('prod.service.quorate')).toBe('ENOTFOUND');
  register(replica, { service: 'hidden' });
  expect(await ask('prod.service.quorate')).toBe('ENOTFOUND');
  register(replica);
  deregister(replica, 'i1', 'hidden');
  expect(await ask('prod.service.quorate')).toBe('ENODATA');
  deregister(replica);
  expect(await ask('prod.service.quorate')).toBe('ENOTFOUND');
});

test('other nodes and the members resolve only with a grant for the whole namespace', async () => {
  users.grant('dns', 'service read default/web');
  deregister(replica, 'web_at_a', 'web', 'default');
  const names = ['a', 'b', replica.members[0]?.name].map((node) => `${node}.node.consul`);
  for (const name of names) expect(await ask(name)).toBe('ENOTFOUND');
  users.grant('dns', 'service read default');
  for (const name of names) expect(await ask(name)).toHaveLength(1);
});

test('queries count as anonymous requests', async () => {
  const before = anonymous.all()[0]?.count ?? 0;
  await ask('web.service.quorate');
  expect(anonymous.all()).toMatchObject([{ address: '127.0.0.1', call: 'dns', count: before + 1 }]);
});

test('the audit log records queries for hidden services, but not for readable or missing ones', async () => {
  users.grant('dns', 'service read default/web');
  for (const service of ['web', 'none', 'db']) await ask(`${service}.service.consul`);
  expect(auditRecords).toMatchObject([
    [{ from: '127.0.0.1', protocol: 'dns' }, { action: 'service read', name: 'default/db' }, 'PERMISSION_DENIED'],
  ]);
});

test('the service consul lists the members if it is readable', async () => {
  expect(await ask('consul.service.consul')).toBe('ENOTFOUND');
  users.grant('dns', 'service read default/consul');
  expect(await ask('consul.service.consul')).toEqual(['127.0.0.1']);
  expect(await ask('tagged.consul.service.consul')).toBe('ENOTFOUND');
  const records = replica.members.map(({ name, peerAddress }) =>
    expect.objectContaining({ name: `${name}.node.dc1.consul`, port: Number(peerAddress.split(':')[1]) }),
  );
  expect(await ask('consul.service.consul', 'SRV')).toEqual(expect.arrayContaining(records));
});

test('the service consul leaves out a member whose connection was lost', async () => {
  users.grant('dns', 'service read default/consul');
  for (const { id } of replica.members.slice(1)) replica.peerQueries.onDisconnected(id, true);
  expect(await ask('consul.service.consul', 'SRV')).toMatchObject([{ name: 'n1.node.dc1.consul' }]);
});

test('a CNAME does not reveal the address of a hidden service', async () => {
  const root = consul.withHeaders({ 'x-consul-token': users.session('root') });
  await root.put('agent/service/register', { Name: 'alias', Address: 'db.service.consul' });
  users.grant('dns', 'service read default/alias');
  await until('it has the alias', async () => Array.isArray(await ask('alias.service.consul', 'CNAME')));
  expect(await ask('alias.service.consul')).not.toContain('10.0.0.1');
  users.grant('dns', 'service read default/db');
  expect(await ask('alias.service.consul')).toEqual(['10.0.0.1']);
});
