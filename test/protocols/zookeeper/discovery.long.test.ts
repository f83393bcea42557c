/** `zookeeper.discovery`: znodes and service instances are derived from each other. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { MemberId } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import type { BasePath } from '../../../src/base/settings/base-paths.js';
import { currentVersion } from '../../../src/core/machine/kv/range-query.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { DISCOVERY_KEY } from '../../../src/core/machine/znodes/discovery/paths.js';
import { instanceFromVersion } from '../../../src/core/model/instance.js';
import { statusName } from '../../../src/core/model/instance-status.js';
import { sanitizeName } from '../../../src/core/model/sanitize-name.js';
import { READ_ONLY_ACL } from '../../../src/core/model/znode-acl.js';
import { DiscoveryKeeper } from '../../../src/protocols/zookeeper/discovery-keeper.js';
import { del, deregister, put, putService, range, setHealth, setStatus, txn } from '../../core/machine/builders.js';
import { startApi } from '../../server/api-client.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { deregister as deregisterFrom, register } from '../../support/registered.js';
import { until } from '../../support/until.js';
import { Mode } from './calls.js';
import { Client } from './client.js';
import { basePath, curatorNode, dubboClass, setBasePaths, springClass } from './curator-nodes.js';
import { startMember } from './fixture.js';

const web = '/services/web';
const operator = { operatorName: 'ann' };

async function start(...paths: readonly BasePath[]) {
  const member = await startMember();
  const { replica } = member;
  replica.apply(setBasePaths(...paths));
  const instances = () =>
    replica.machine.range(range('/quorate/registry/', '/quorate/registry0')).items.map(instanceFromVersion);
  const showing = async (secret: string) => {
    const client = await member.open();
    await client.must('auth', '', { scheme: 'token', data: secret });
    return client;
  };
  // The member's own keeper checks only once a second.
  const log = { ...silentLog, warn: (_fields: object, message: string) => void member.warnings.push(message) };
  const keeper = new DiscoveryKeeper(replica, [], log);
  return {
    ...member,
    skipped() {
      keeper.check();
      return member.warnings
        .splice(0)
        .map((message) => message.replace(/^the znode (.*?) is not in the service registry/, '$1'));
    },
    client: await member.open({ timeoutMs: 30_000 }),
    instances,
    ids: () => instances().map(({ id }) => id),
    add: (id: string, ...[change, extra]: [Parameters<typeof register>[1]?, object?]) =>
      register(replica, { service: 'web', id, ...change }, extra),
    having: (...grants: string[]) => showing(member.users.with(...grants).secret),
  };
}

/** Registers as Curator does: with containers as parents. */
async function announce(client: Client, path: string, data = curatorNode(), mode: number = Mode.ephemeral) {
  const [, base, service] = path.split('/');
  for (const parent of [`/${base}`, `/${base}/${service}`])
    await client.request('createContainer', parent, { mode: Mode.container });
  return client.code('create', path, { data, mode });
}

const childrenOf = async (client: Client, path = web) => (await client.request('getChildren', path)).names;
const dataOf = async (client: Client, path: string) => JSON.parse((await client.must('getData', path)).data ?? '');
const watchAll = (client: Client) => client.must('addWatch', '/', { mode: 1 });

describe('a znode that describes an instance', () => {
  test('is in the registry, follows setData, and ends with its session', async () => {
    const { client, instances } = await start(basePath());
    const metadata = { zone: 'a', version: '1.2', team: 'shop' };
    await announce(client, `${web}/a`, curatorNode({ sslPort: 8443 }, { ...metadata, instance_status: 'UP' }));
    const named = { namespace: 'prod', service: 'web', id: 'a', lease: client.terms.id };
    const endpoint = { address: '10.0.0.7', port: 8080, ports: { secure: 8443 } };
    expect(instances()).toMatchObject([{ ...named, ...endpoint, zone: 'a', version: '1.2' }]);
    expect(instances()[0]).toMatchObject({ revision: client.zxid, metadata });
    expect((await client.must('getEphemerals')).names).toEqual([`${web}/a`]);

    const statusAfter = async (data: string) => {
      await client.must('setData', `${web}/a`, { data });
      expect((await client.must('getData', `${web}/a`)).data).toBe(data);
      expect(await childrenOf(client)).toEqual(['a']);
      return instances().map(({ status }) => statusName(status));
    };
    expect(await statusAfter(curatorNode({}, { instance_status: 'OUT_OF_SERVICE' }))).toEqual(['DRAINING']);
    expect(await statusAfter(curatorNode({ enabled: false }))).toEqual(['DRAINING']);
    expect(await statusAfter('no longer JSON')).toEqual([]);
    expect(await statusAfter(curatorNode({ payload: null }))).toEqual(['UP']);
    await client.wire.close();
    expect(instances()).toEqual([]);
  });

  test('may have a byte order mark, an IPv6 address in brackets, and an empty metadata key', async () => {
    const { client, instances } = await start(basePath());
    await announce(client, `${web}/a`, `\uFEFF${curatorNode({ address: '[::1]' }, { '': 'x', lane: 'blue' })}`);
    expect(instances().map(({ address, metadata }) => [address, metadata])).toEqual([['::1', { lane: 'blue' }]]);
  });

  test('anything else stays an ordinary znode, and the member logs why', async () => {
    const { client, ids, skipped } = await start(basePath());
    const tooMany = Object.fromEntries(Array.from({ length: 65 }, (_, i) => [`k${i}`, 'v']));
    const invalid = [
      ...['', '{', '[]', 'null', '{}'],
      ...[{ address: null }, { address: 'a b' }, { port: '80' }, { port: 65_536 }, { sslPort: 0.5 }, { id: 1 }].map(
        (change) => curatorNode(change),
      ),
      curatorNode({}, tooMany),
      curatorNode({ padding: 'x'.repeat(70_000) }),
    ];
    for (const [at, data] of invalid.entries()) {
      expect(await announce(client, `${web}/${at}`, data, 0)).toBe('ok');
      expect((await client.must('getData', `${web}/${at}`)).data).toBe(data);
    }
    for (const path of ['/services/flat', `${web}/0/deep`]) await client.must('create', path, { data: curatorNode() });
    expect(await announce(client, '/services2/web/a')).toBe('ok');
    expect(ids()).toEqual([]);
    expect(skipped()).toEqual([
      ...[1, 2, 3].map((at) => `${web}/${at}: its data is not a JSON object in UTF-8`),
      ...[4, 5].map((at) => `${web}/${at}: name, id and address must be strings`),
      expect.stringContaining('/6: address "a b" must be a host name'),
      ...[7, 8, 9].map((at) => expect.stringContaining(`/${at}: port and sslPort must be numbers`)),
      `${web}/10: name, id and address must be strings`,
      `${web}/11: metadata has 65 entries, but the limit is 64`,
      expect.stringMatching(/12: its data is 70\d+ bytes, but the limit is 65536 bytes/),
    ]);
  });

  test('the warnings about ordinary znodes cover existing keys and quotas, and are bounded', async () => {
    const { replica, skipped } = await start();
    replica.apply({ kind: 'putQuota', scope: 'namespace', name: 'prod', limits: { instances: 1 }, unset: [] });
    for (let i = 0; i < 200; i++) replica.apply(put(`${web}/${i}`, curatorNode()));
    replica.apply(setBasePaths(basePath()));
    const warnings = skipped();
    expect(warnings).toHaveLength(21);
    expect([warnings[0], warnings[20]]).toEqual([
      expect.stringMatching(/web\/1: .*quota/),
      expect.stringContaining('only 20 are logged per minute'),
    ]);
    replica.apply(put(`${web}/1`, '{'));
    expect(skipped()).toEqual([]);
  });

  test('names that the registry does not allow are mapped, and a service keeps its name in both directions', async () => {
    const { client, instances, add } = await start(basePath());
    await announce(client, '/services/订单/10.0.0.7:20880');
    const service = sanitizeName('订单');
    expect(instances()).toMatchObject([{ service, id: sanitizeName('10.0.0.7:20880') }]);
    add('b', { service }, { nacos: { service: '订单' } });
    add('c', { service: sanitizeName('a/b') }, { nacos: { service: 'a/b' } });
    expect(await childrenOf(client, '/services/订单')).toEqual(['10.0.0.7:20880', 'b']);
    expect(await dataOf(client, '/services/订单/b')).toMatchObject({ name: '订单', id: 'b' });
    expect(await childrenOf(client, '/services')).toEqual([sanitizeName('a/b'), '订单']);
  });

  test('a multi registers all of its instances or none, in revisions that fit a watch message', async () => {
    const { client, instances } = await start(basePath());
    await announce(client, `${web}/other`, '');
    const parts = Array.from(
      { length: 100 },
      (_, i) => ({ op: 'create', path: `${web}/${i}`, data: curatorNode() }) as const,
    );
    await client.send({ op: 'multi', parts: [...parts, { op: 'delete', path: '/missing' }] });
    expect(instances()).toEqual([]);
    await client.send({ op: 'multi', parts: [...parts, { op: 'delete', path: `${web}/0` }] });
    expect(instances()).toHaveLength(99);
    expect(instances().filter(({ revision }) => revision === client.zxid)).toHaveLength(99 - 64);
  });

  test('expired sessions trigger no self-preservation', async () => {
    const { open, replica, ids } = await start(basePath());
    for (let i = 0; i < 12; i++) await announce(await open({ timeoutMs: 10_000 }), `${web}/${i}`);
    expect(ids()).toHaveLength(12);
    replica.advance(15_000);
    expect(replica.machine.service('prod', 'web')).toBeUndefined();
  });

  test('is hidden while its instance is drained, but its session can still update and delete it', async () => {
    const { client: owner, open, replica, instances } = await start(basePath());
    const reader = await open();
    await announce(owner, `${web}/a`);
    const { stat: before } = await reader.must('getChildren2', web, { watch: true });
    await reader.must('getData', `${web}/a`, { watch: true });
    const { zxid } = reader;
    replica.apply(setStatus('a', 'DRAINING', operator));
    expect(await reader.takeEvents()).toEqual([`deleted ${web}/a`, `children ${web}`]);
    const stat = { children: 0, cversion: (before?.cversion ?? 0) + 1 };
    expect(await reader.must('getChildren2', web)).toMatchObject({ names: [], stat });
    expect((await reader.must('getAllChildrenNumber', '/services')).count).toBe(1);
    const codes = [
      reader.code('exists', `${web}/a`),
      owner.code('getData', `${web}/a`),
      owner.code('exists', `${web}/a`),
    ];
    expect(await Promise.all(codes)).toEqual(['noNode', 'noNode', 'ok']);
    await reader.send({ op: 'setWatches', since: zxid, lists: [[`${web}/a`], [], [web]] });
    expect(await reader.takeEvents()).toEqual([`deleted ${web}/a`, `children ${web}`]);

    await watchAll(reader);
    await owner.must('setData', `${web}/a`, { data: curatorNode({ port: 81 }) });
    expect(await reader.takeEvents()).toEqual([]);
    replica.apply(setStatus('a', 'UP', operator));
    expect(await reader.takeEvents()).toEqual([`created ${web}/a`]);
    expect(await dataOf(reader, `${web}/a`)).toMatchObject({ port: 81 });
    replica.apply(setStatus('a', 'DOWN', operator));
    await owner.must('delete', `${web}/a`);
    expect([await reader.takeEvents(), instances()]).toEqual([[`deleted ${web}/a`], []]);
  });

  test('while hidden, fails the deletion of its parent with an error that ends a recursive delete', async () => {
    const { client, replica, ids, warnings } = await start(basePath());
    for (const id of ['a', 'b']) await announce(client, `${web}/${id}`);
    replica.apply(setStatus('a', 'DRAINING', operator));
    expect(await client.code('delete', web)).toBe('notEmpty');
    await client.must('delete', `${web}/b`);
    expect([await client.code('delete', web), ids()]).toEqual(['noAuth', ['a']]);
    expect(warnings).toEqual([expect.stringMatching(/znode \/services\/web: .*deregister them first/)]);
    replica.apply(deregister('a'));
    await client.must('delete', web);
  });

  test("is listed only while it passes its service's checks", async () => {
    const { client, replica } = await start(basePath());
    replica.apply(putService({ checks: [{ tcp: {} }] }));
    await announce(client, `${web}/a`);
    expect(await childrenOf(client)).toEqual([]);
    replica.apply(setHealth('a', 'PASSING', client.terms.id));
    expect(await childrenOf(client)).toEqual(['a']);
    replica.apply(setHealth('a', 'FAILING', client.terms.id));
    expect(await childrenOf(client)).toEqual([]);
  });

  test('is deleted when another API deregisters the instance, and the session lives on', async () => {
    const { client, replica } = await start(basePath());
    await announce(client, `${web}/a`);
    await watchAll(client);
    replica.apply(deregister('a'));
    expect(await client.takeEvents()).toEqual([`deleted ${web}/a`]);
    expect(await announce(client, `${web}/a`)).toBe('ok');
  });

  test("keeps the znode's metadata when Eureka's API tries to change it", async () => {
    const { client, address, instances } = await start(basePath('/services', 'default'));
    await announce(client, `${web}/a`);
    const response = await fetch(`http://${address}/eureka/apps/WEB/a/metadata?lane=blue`, { method: 'PUT' });
    expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('in its znode')]);
    expect(instances().map(({ metadata }) => metadata)).toEqual([{}]);
  });

  test("counts toward its namespace's instance quota", async () => {
    const { client, replica, ids } = await start(basePath());
    replica.apply({ kind: 'putQuota', scope: 'namespace', name: 'prod', limits: { instances: 1 }, unset: [] });
    expect([await announce(client, `${web}/a`), await announce(client, `${web}/b`)]).toEqual(['ok', 'quotaExceeded']);
    await client.must('setData', `${web}/a`, { data: curatorNode({ port: 81 }) });
    expect([ids(), await childrenOf(client)]).toEqual([['a'], ['a']]);
  });
});

describe('an instance from another protocol', () => {
  test('has a znode while it is usable, with stats and events', async () => {
    const { client, replica, add } = await start(basePath());
    await client.request('exists', web, { watch: true });
    add('a', { zone: 'z', metadata: { team: 'shop' } });
    add('elsewhere', { namespace: 'test' });
    expect(await client.takeEvents()).toEqual([`created ${web}`]);
    const { data, stat } = await client.must('getData', `${web}/a`, { watch: true });
    const parts = ['scheme', '://', 'address', ':', 'port'].map((value, at) => ({ value, variable: at % 2 === 0 }));
    expect(JSON.parse(data ?? '')).toEqual({
      ...{ name: 'web', id: 'a', address: '10.0.0.1', port: 5_000, sslPort: null },
      payload: { '@class': springClass, id: 'a', name: 'web', metadata: { zone: 'z', team: 'shop' } },
      ...{ registrationTimeUTC: 1_700_000_000_000, serviceType: 'DYNAMIC', uriSpec: { parts } },
    });
    expect(stat).toMatchObject({ czxid: client.zxid - 1, version: 0, dataLength: data?.length, owner: '1' });
    const parent = await client.must('getChildren2', web, { watch: true });

    replica.apply(setStatus('a', 'UP', {}, 'a change that the znode does not show'));
    expect(await client.takeEvents()).toEqual([]);
    add('a', { port: 81 });
    expect(await client.takeEvents()).toEqual([`changed ${web}/a`]);
    expect((await client.must('exists', `${web}/a`)).stat).toMatchObject({ mzxid: client.zxid, version: 1 });
    add('b');
    expect(await client.takeEvents()).toEqual([`children ${web}`]);
    const cversion = (parent.stat?.cversion ?? 0) + 1;
    expect((await client.must('exists', web)).stat).toMatchObject({ pzxid: client.zxid, cversion, children: 2 });

    await watchAll(client);
    replica.apply(setStatus('a', 'DRAINING', operator));
    replica.apply(deregister('b'));
    expect(await client.takeEvents()).toEqual([`${web}/a`, `${web}/b`, web, '/services'].map((p) => `deleted ${p}`));
    replica.apply(setStatus('a', 'UP', operator));
    expect(await client.takeEvents()).toEqual(['/services', web, `${web}/a`].map((path) => `created ${path}`));
    expect(replica.machine.range(range('/services', '/servicet')).items, 'raw keys').toEqual([]);
  });

  test('keeps its znode while self-preservation holds it', async () => {
    const { replica, add, open } = await start(basePath());
    for (let i = 0; i < 12; i++) add(`i${i}`);
    replica.advance(61_000);
    expect(replica.machine.service('prod', 'web')?.suspects).toBe(12);
    expect(await childrenOf(await open())).toHaveLength(12);
  });

  test('is written for the clients of each base path', async () => {
    const paths = [basePath(), basePath('/dubbo', 'prod', 'dubbo'), basePath('/a/curator', 'prod', 'curator')];
    const { client, add } = await start(...paths);
    add('a', { address: '::1', ports: { secure: 443 } });
    add('b', { metadata: { 'dubbo.metadata.revision': '1' } });
    add('no-uri-host', { address: 'a"b' });
    await announce(client, `${web}/c`);
    const classOf = async (path: string) => (await dataOf(client, path)).payload?.['@class'];
    const classes = [`${web}/a`, `${web}/b`, '/dubbo/web/a', '/dubbo/web/c', '/a/curator/web/a'].map(classOf);
    expect(await Promise.all(classes)).toEqual([springClass, dubboClass, dubboClass, dubboClass, undefined]);
    const { sslPort, uriSpec } = await dataOf(client, `${web}/a`);
    expect([sslPort, uriSpec.parts.map(({ value }: { value: string }) => value).join('')]).toEqual([
      443,
      'scheme://[address]:ssl-port',
    ]);
    expect(await childrenOf(client)).toEqual(['a', 'b', 'c']);
  });

  test('may have an IPv6 address in brackets, also if it was registered before the feature level', async () => {
    const replica = new FakeReplica({ level: replaySince.bracketedAddresses - 1 });
    replica.apply(setBasePaths(basePath()));
    const add = (id: string, address: string) => register(replica, { service: 'web', id, address });
    add('plain', '::1');
    add('old', '[::1]');
    replica.upgrade();
    const api = await startApi(silentLog, {}, replica);
    onTestFinished(() => api.stop());
    const client = await Client.open(`127.0.0.1:${api.server.port}`, {}, 0);
    add('new', '[::1]');
    add('no-ipv6', '[web]');
    expect(await childrenOf(client)).toEqual(['new', 'old', 'plain']);
    const { address, uriSpec } = await dataOf(client, `${web}/plain`);
    expect(await dataOf(client, `${web}/old`)).toMatchObject({ address, uriSpec });
  });

  test('has a read-only znode', async () => {
    const { client, add, replica } = await start(basePath());
    add('a');
    const ops = ['setData', 'setAcl', 'delete', 'create', 'check'] as const;
    const codes = await Promise.all(ops.map((op) => client.code(op, `${web}/a`)));
    expect(codes).toEqual(['noAuth', 'noAuth', 'noAuth', 'nodeExists', 'ok']);
    expect(await client.code('create', `${web}/a/child`)).toBe('noChildrenForEphemerals');
    expect(await client.code('delete', web)).toBe('notEmpty');
    replica.apply(del('/services', '/servicet'));
    expect((await client.must('getAcl', `${web}/a`)).acl).toEqual(READ_ONLY_ACL);
  });

  test('the newest registration of an ID wins, but an ordinary znode keeps its path', async () => {
    const { client, add, instances, replica } = await start(basePath());
    const ports = async () => [instances()[0]?.port, (await dataOf(client, `${web}/a`)).port];
    add('a');
    await announce(client, `${web}/a`);
    expect(await ports()).toEqual([8080, 8080]);
    add('a');
    expect(await ports()).toEqual([5_000, 5_000]);
    const forged = put(`${web}/a`, '{"port":1}');
    for (const command of [forged, txn([], [forged]), put(`${web}/a/child`, '')])
      expect(replica.apply(command).result).toMatchObject({ reason: 'PERMISSION_DENIED' });
    expect(await ports()).toEqual([5_000, 5_000]);
    deregisterFrom(replica, 'a', 'web');
    replica.apply(forged);
    add('a');
    expect(await ports()).toEqual([5_000, 1]);
    await client.must('delete', `${web}/a`);
    expect(await ports()).toEqual([5_000, 5_000]);
  });
});

describe('with authentication', () => {
  const keys = 'key readwrite /services*';

  test('registering needs `service register`', async () => {
    const { users, having, ids, skipped } = await start(basePath());
    users.enable();
    const [plain, provider] = [await having(keys), await having(keys, 'service register prod/web')];
    expect([await announce(plain, `${web}/a`), await announce(provider, `${web}/b`)]).toEqual(['ok', 'ok']);
    expect([ids(), await childrenOf(plain)]).toEqual([['b'], ['a', 'b']]);
    expect(skipped()).toEqual([`${web}/a: its writer needs the permission \`service register prod/web\``]);
    expect(await plain.code('setData', `${web}/b`, { data: curatorNode({ address: 'other' }) })).toBe('noAuth');
  });

  test("a raw put on a service's znodes needs `service register`", async () => {
    const { users, client, replica } = await start(basePath());
    await announce(client, `${web}/a`);
    users.enable();
    const reasonsWith = (...grants: string[]) => {
      const user = replica.machine.auth.users.get(users.with(keys, ...grants).name);
      const { id } = present(user?.password, 'the user has a password');
      const paths = [`${web}/a`, `${web}/new`, '/services/unrelated/key'];
      return paths.map((path) => replica.machine.check(put(path, curatorNode()), id, Date.now())?.reason);
    };
    expect(reasonsWith()).toEqual(['PERMISSION_DENIED', 'PERMISSION_DENIED', undefined]);
    expect(reasonsWith('service register prod/web')).toEqual([undefined, undefined, undefined]);
  });

  test('derived znodes need `service read`, also in lists and events', async () => {
    const { users, having, add, replica } = await start(basePath());
    users.enable();
    const reader = await having(keys, 'service read prod/web');
    await reader.must('addWatch', '/services', { mode: 1 });
    add('a');
    add('a', { service: 'secret' });
    expect(await childrenOf(reader, '/services')).toEqual(['web']);
    expect(await childrenOf(reader, '/services/secret')).toEqual([]);
    for (const op of ['exists', 'getData', 'getAcl', 'check'] as const)
      expect([await reader.code(op, `${web}/a`), await reader.code(op, '/services/secret/a')]).toEqual([
        'ok',
        'noAuth',
      ]);
    expect(await reader.code('create', `${web}/a`, { data: curatorNode() })).toBe('nodeExists');
    expect(await reader.code('delete', '/services/secret')).toBe('noAuth');
    deregisterFrom(replica, 'a', 'secret');
    expect(await reader.takeEvents()).toEqual(['/services', web, `${web}/a`].map((path) => `created ${path}`));
  });

  test('a watch on a derived znode or its parent needs `service read`, also after a reconnect', async () => {
    const { users, having, add, replica } = await start(basePath());
    users.enable();
    const [plain, provider] = [await having(keys), await having(keys, 'service register prod/web')];
    await announce(provider, `${web}/own`);
    await plain.must('addWatch', `${web}/a`, { mode: 0 });
    await plain.must('getChildren', web, { watch: true });
    const { zxid } = plain;
    add('a');
    add('a', { port: 81 });
    replica.apply(deregister('a'));
    add('b');
    await plain.send({ op: 'setWatches', since: zxid, lists: [[], [`${web}/b`], []] });
    expect(await plain.takeEvents()).toEqual([]);
    await announce(provider, `${web}/b`);
    expect(await plain.takeEvents()).toEqual([`created ${web}/b`, `children ${web}`]);
  });

  test("turning the setting on registers an existing znode only if its session's user may", async () => {
    const { users, having, ids, replica, add, skipped } = await start();
    add('taken');
    users.enable();
    const [plain, provider] = [await having(keys), await having(keys, 'service register prod/web')];
    await announce(plain, `${web}/a`);
    await announce(provider, `${web}/b`);
    await announce(provider, `${web}/persistent`, curatorNode(), 0);
    await announce(provider, `${web}/taken`);
    replica.apply(setBasePaths(basePath()));
    expect(ids()).toEqual(['b', 'taken']);
    const reasons = ['a: its writer needs', 'persistent: its creator is unknown', 'taken: another registration'];
    expect(skipped()).toEqual(reasons.map((reason) => expect.stringContaining(reason)));
  });
});

test('turning the setting on and off converts existing data in batches, and deletes no znode of a client', async () => {
  const { client, add, replica, ids } = await start();
  const change = (...paths: BasePath[]) => {
    replica.apply(setBasePaths(...paths));
    let entries = 1;
    for (; replica.machine.status().backlog; entries++) replica.advance(0);
    return entries;
  };
  await announce(client, `${web}/own`);
  for (let i = 0; i < 600; i++) add(`i${i}`);
  expect(change(basePath())).toBe(2);
  expect([ids().length, (await childrenOf(client))?.length]).toEqual([601, 601]);
  replica.apply(setStatus('own', 'DRAINING'));
  expect(change()).toBe(2);
  expect([ids().length, await childrenOf(client)]).toEqual([600, ['own']]);
});

describe("the members' settings", () => {
  function cluster() {
    const replica = new FakeReplica();
    replica.advance(0);
    const warnings: string[] = [];
    const log = { ...silentLog, warn: (_fields: object, message: string) => void warnings.push(message) };
    /** Starts a member with these base paths, and returns those in effect afterward. */
    async function restart(id: number, ...own: BasePath[]) {
      const member = {
        ...replica,
        memberId: id as MemberId,
        space: replica.space,
        submit: replica.submit.bind(replica),
      };
      const keeper = new DiscoveryKeeper(member, own, log);
      for (let round = 0; round < 2; round++) {
        keeper.check();
        await until('the write is applied', () => replica.waiting === 0);
      }
      const record = currentVersion(replica.machine, DISCOVERY_KEY);
      return record && JSON.parse(Buffer.from(record.value).toString()).paths;
    }
    return { replica, warnings, restart };
  }

  test('a path is in effect from the first member that lists it until the last', async () => {
    const { restart, replica } = cluster();
    expect([await restart(1), replica.submitted]).toEqual([undefined, []]);
    expect(await restart(2, basePath())).toEqual([basePath()]);
    expect(await restart(1)).toEqual([basePath()]);
    expect(await restart(3, basePath(), basePath('/b'))).toEqual([basePath(), basePath('/b')]);
    expect(await restart(2)).toEqual([basePath(), basePath('/b')]);
    Object.assign(replica, { members: replica.members.slice(0, 2) });
    expect(await restart(1)).toBeUndefined();
  });

  test('a conflicting entry waits until no member has the earlier one', async () => {
    const { restart, warnings } = cluster();
    await restart(2, basePath());
    expect(await restart(1, basePath('/services', 'test'))).toEqual([basePath()]);
    expect(present(warnings[0], 'a warning')).toContain('entry for /services is not in effect');
    expect(await restart(2)).toEqual([basePath('/services', 'test')]);
  });

  test('a path waits until the znodes and instances that it adds fit the memory quota', async () => {
    const { restart, replica, warnings } = cluster();
    for (let i = 0; i < 50; i++) {
      register(replica, { service: 'web', id: `i${i}` });
      replica.apply(put(`${web}/z${i}`, curatorNode()));
    }
    const { memoryBytes } = replica.machine;
    const estimate = replica.machine.bytesToAddBasePaths([basePath()]);
    replica.quotaBytes = memoryBytes + estimate - 1;
    expect(await restart(1, basePath())).toBeUndefined();
    expect(warnings).toEqual([expect.stringMatching(/not in effect, because it needs 0.2 MiB/)]);
    replica.quotaBytes = memoryBytes + estimate;
    expect(await restart(1, basePath())).toEqual([basePath()]);
    expect((replica.machine.memoryBytes - memoryBytes) / estimate).toBeCloseTo(1, 0);
    expect(await restart(1), 'removing the path from a full cluster').toBeUndefined();
  });
});
