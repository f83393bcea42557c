/** Consul writes that span several records. */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Key, NO_LEASE } from '../../../src/base/ids.js';
import { prefixRange } from '../../../src/base/ranges.js';
import { instanceFromVersion } from '../../../src/core/model/instance.js';
import { healthName } from '../../../src/core/model/instance-status.js';
import { recordsIn } from '../../../src/protocols/consul/catalog/index-records.js';
import { findCheck } from '../../../src/protocols/consul/catalog/registrations.js';
import { registerService } from '../../../src/protocols/consul/catalog/service-writes.js';
import { replaceCheck, withResult } from '../../../src/protocols/consul/checks/check-writes.js';
import { dependentsOn, ttlKey } from '../../../src/protocols/consul/names.js';
import { endSession, sessionIn } from '../../../src/protocols/consul/sessions/sessions.js';
import { RecordTxn } from '../../../src/server/call/record-txn.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi } from './consul-api.js';

let consul: ConsulApi;
let replica: FakeReplica;
afterEach(() => consul.stop());

async function start(): Promise<void> {
  consul = await ConsulApi.start();
  replica = consul.api.replica;
}

const ok = async (path: string, body?: unknown) => expect(await consul.put(path, body)).toMatchObject({ status: 200 });
const ttl = (CheckID: string, TTL = '1h') => ({ CheckID, Name: CheckID, TTL, Status: 'passing' });
const add = (Name: string, ...Checks: object[]) => ok('agent/service/register', { Name, Checks });
const here = { Node: 'localhost', SkipNodeUpdate: true };
const records = (prefix: string) => recordsIn(replica.machine, prefixRange(prefix as Key));
const instances = (service = '') => records(`/quorate/registry/default/${service}`).map(instanceFromVersion);
const healths = (service = '') => [...new Set(instances(service).map(({ health }) => healthName(health)))];
const checksOf = async (service: string) =>
  (await consul.get(`health/checks/${service}`)).json.map(
    ({ CheckID, Status }: Record<string, string>) => `${CheckID} ${Status}`,
  );
const txnCheck = (Verb: string, check: object) => [{ Check: { Verb, Check: { Node: 'localhost', ...check } } }];

function expectLeases(...ttlsMs: number[]): void {
  const { machine } = replica;
  expect(machine.leaseIds().map((id) => machine.leaseTimes(id)?.ttlMs)).toEqual(ttlsMs);
}

/** Holds back commands until `meanwhile` has run. */
async function inFlight<T>(request: () => Promise<T>, meanwhile: () => void): Promise<T> {
  replica.quorum = false;
  const response = request();
  await until('the request is proposed', () => replica.waiting > 0);
  meanwhile();
  replica.quorum = true;
  return response;
}

function write(plan: (txn: RecordTxn) => void): void {
  const txn = new RecordTxn(replica.machine);
  plan(txn);
  expect(replica.apply(txn.command(true)).result).toMatchObject({ succeeded: true });
}

/** Registers as the agent API does for a caller on `node`. */
function addOn(node: string, id: string, status: 'passing' | 'critical' = 'passing'): void {
  const check = { id: `service:${id}`, name: id, status, definition: { ttlMs: 3_600_000 }, changedAtMs: 1 };
  const address = node === 'localhost' ? '127.0.0.1' : '10.0.0.2';
  const options = { namespace: 'default', address, replacesChecks: false, now: 1, maxBytes: 1 << 20 };
  write((txn) => registerService(txn, { agent: { node, id, name: 'web' }, port: 80, meta: {} }, [check], options));
}

describe('more dependent records than one write may change', () => {
  beforeEach(async () => {
    // A lower limit is quicker to reach.
    overrideLimit('recordsPerRegistryTxn', 1_024);
    await start();
    await add('web', ttl('c'));
  });

  async function sessionWithLocks(name: string, count: number): Promise<string> {
    const { ID } = (await consul.put('session/create', { Checks: ['c'] })).json;
    for (let at = 0; at < count; at += 128) {
      const lock = (n: number) => ({ KV: { Verb: 'lock', Key: `${name}/${at + n}`, Session: ID } });
      await ok(
        'txn',
        Array.from({ length: Math.min(128, count - at) }, (_, n) => lock(n)),
      );
    }
    return ID;
  }

  async function expectAllEnded(locks: number): Promise<void> {
    expect((await consul.get('session/list')).json).toEqual([]);
    expect(records('/quorate/consul/lock/')).toEqual([]);
    expect(records('/quorate/consul/delay/')).toHaveLength(locks);
  }

  it('do not keep a check from failing', async () => {
    for (let n = 0; n < 250; n++) await sessionWithLocks(`s${n}`, 1);
    await ok('agent/check/fail/c');
    expect(healths()).toEqual(['FAILING']);
    await expectAllEnded(250);
  });

  it('do not keep a session from being destroyed', async () => {
    await ok(`session/destroy/${await sessionWithLocks('many', 700)}`);
    await expectAllEnded(700);
  });

  it('stay if the request is rejected', async () => {
    await sessionWithLocks('many', 700);
    const failing = { KV: { Verb: 'check-not-exists', Key: 'many/0' } };
    expect((await consul.put('txn', [...txnCheck('delete', { CheckID: 'c' }), failing])).status).toBe(409);
    expect(records('/quorate/consul/lock/')).toHaveLength(700);
  });
});

describe('a Consul write', () => {
  beforeEach(start);

  it('a node that one txn deletes and creates again does not inherit its critical check', async () => {
    await add('old');
    const Node = { Node: 'localhost', Address: '127.0.0.1' };
    await ok('txn', [
      ...txnCheck('set', { CheckID: 'disk', Name: 'disk', Status: 'critical' }),
      ...['delete', 'set'].map((Verb) => ({ Node: { Verb, Node } })),
      { Service: { Verb: 'set', Node: 'localhost', Service: { ID: 'web', Service: 'web' } } },
    ]);
    expect(healths()).toEqual(['PASSING']);
  });

  it("does not end an operator's override that replaces maintenance during a deregistration", async () => {
    await add('web');
    await ok('agent/service/maintenance/web?enable=true');
    const { namespace, service, id: instance } = instances()[0] ?? expect.fail('no instance');
    const override = { namespace, service, instance, status: 'DOWN', reason: '', operatorName: 'ann', atMs: 1 };
    await inFlight(
      () => ok('agent/service/deregister/web'),
      () => replica.apply({ kind: 'setStatus', ...override }),
    );
    expect(instances()).toEqual([]);
    expect(records('/quorate/mark/')).toHaveLength(1);
  });

  it('keeps the maintenance of a service that one txn deletes and sets again', async () => {
    await add('web');
    await ok('agent/service/maintenance/web?enable=true');
    const Service = { ID: 'web', Service: 'web' };
    await ok(
      'txn',
      ['delete', 'set'].map((Verb) => ({ Service: { Verb, Node: 'localhost', Service } })),
    );
    expect(instances()[0]?.mark).toMatchObject({ operatorName: 'consul' });
    expect(records('/quorate/mark/')).toHaveLength(1);
  });

  it('registers an instance without a lease', async () => {
    await add('web', ttl('c'));
    expect(instances()).toMatchObject([{ service: 'web', address: '127.0.0.1', weight: 100, lease: '' }]);
    expect(healths()).toEqual(['PASSING']);
  });

  it.each([
    'service/deregister/web',
    'service/maintenance/web?enable=true',
    'check/pass/service:web',
    'check/warn/service:web',
    'check/fail/service:web',
    'check/update/service:web',
    'check/deregister/service:web',
  ])("%s never reaches another host's record", async (path) => {
    addOn('ip-10-0-0-2', 'web', 'critical');
    await add('web', ttl('service:web'));
    await ok('agent/service/deregister/web');
    const { revision } = replica.machine;
    expect((await consul.put(`agent/${path}`, { Status: 'passing' })).status).toBe(404);
    expect(replica.machine.revision).toBe(revision);
  });

  describe.each([
    ['a service', (TTL: string) => add('web', ttl('c', TTL))],
    ['a check of a service', (TTL: string) => ok('agent/check/register', { ...ttl('c', TTL), ServiceID: 'web' })],
    ['a check of the node', (TTL: string) => ok('agent/check/register', ttl('c', TTL))],
  ])('registering %s again', (_, register) => {
    beforeEach(() => add('web'));

    it.each([
      ['1h', '3s', 3_000],
      ['3s', '10m', 600_000],
    ])('replaces a TTL of %s with %s', async (first, second, ttlMs) => {
      await register(first);
      await register(second);
      expectLeases(ttlMs);
      expect(replica.machine.leaseOf(ttlKey('localhost', 'c'))).toBe(replica.machine.leaseIds()[0]);
    });

    it('restarts an equal TTL', async () => {
      await register('3s');
      replica.advance(2_000);
      await register('3s');
      replica.advance(2_000);
      expectLeases(3_000);
    });
  });

  it('keeps one lease per TTL check, and none after it is gone', async () => {
    await add('web', ttl('c'));
    for (const verb of ['warn', 'fail', 'pass', 'warn']) await ok(`agent/check/${verb}/c`);
    expectLeases(3_600_000);
    await ok('agent/service/deregister/web');
    expectLeases();
  });

  it.each<[string, unknown?]>([
    ['agent/service/register?replace-existing-checks', { Name: 'web' }],
    ['agent/service/register?replace-existing-checks', { Name: 'renamed', ID: 'web' }],
    ['agent/service/deregister/web'],
    ['agent/check/deregister/c'],
    ['agent/check/fail/c'],
    ['catalog/register', { ...here, Check: { CheckID: 'c', ServiceID: 'web', Status: 'critical' } }],
    ['catalog/register', { ...here, Service: { Service: 'db' }, Check: { CheckID: 'c', ServiceID: 'db' } }],
    ['catalog/register', { ...here, Check: { CheckID: 'c', Status: 'critical' } }],
    ['catalog/deregister', { ...here, CheckID: 'c' }],
    ['catalog/deregister', { ...here, ServiceID: 'web' }],
    ['catalog/deregister', here],
    ['txn', txnCheck('set', { CheckID: 'c', Status: 'critical' })],
    ['txn', txnCheck('delete', { CheckID: 'c' })],
    ['txn', [{ Service: { Verb: 'delete', Node: 'localhost', Service: { ID: 'web' } } }]],
    ['txn', [{ Node: { Verb: 'delete', Node: { Node: 'localhost' } } }]],
  ])('%s %j ends a session that depends on the check', async (path, body) => {
    await add('web', ttl('c'));
    const session = await consul.session({ ServiceChecks: [{ ID: 'c' }], LockDelay: '0s' });
    expect((await consul.put(`kv/lock?acquire=${session}`)).json).toBe(true);
    await ok(path, body);
    expect((await consul.get('session/list')).json).toEqual([]);
    expect((await consul.get('kv/lock')).json[0].Session).toBeUndefined();
  });

  it('ends a session that release 0.2.0 created without an index record', async () => {
    await add('web', ttl('c'));
    await consul.session({ Checks: ['c'] });
    write((txn) => txn.deleteRange(dependentsOn('localhost')));
    await ok('agent/check/fail/c');
    expect((await consul.get('session/list')).json).toEqual([]);
  });

  it('ends a session that is created while its check is failing', async () => {
    await add('web', ttl('c'));
    replica.quorum = false;
    const session = consul.session({ Checks: ['c'] });
    await until('the session is proposed', () => replica.waiting > 0);
    const { waiting } = replica;
    const failure = ok('agent/check/fail/c');
    await until('the failure is proposed', () => replica.waiting > waiting);
    replica.quorum = true;
    await Promise.all([session, failure]);
    expect((await consul.get('session/list')).json).toEqual([]);
  });

  it('releases a lock that a session takes while it is being destroyed', async () => {
    const session = await consul.session({ LockDelay: '0s' });
    const txn = new RecordTxn(replica.machine);
    endSession(txn, sessionIn(txn, session) ?? expect.unreachable());
    await ok(`kv/lock?acquire=${session}`);
    expect(replica.apply(txn.command(true)).result).toMatchObject({ succeeded: false });
  });

  it.each<[string, unknown, string]>([
    ['agent/service/register', { Name: 'db', Check: ttl('c') }, 'db'],
    ['agent/check/register', { ...ttl('c'), ServiceID: 'db' }, 'db'],
    ['agent/check/register', ttl('c'), ''],
    ['catalog/register', { ...here, Check: { ...ttl('c'), ServiceID: 'db' } }, 'db'],
    ['catalog/register', { ...here, Service: { Service: 'db' }, Check: { ...ttl('c'), ServiceID: 'db' } }, 'db'],
    ['catalog/register', { ...here, Service: { Service: 'db' }, Check: ttl('c') }, ''],
    ['txn', txnCheck('set', { ...ttl('c'), ServiceID: 'db' }), 'db'],
    ['txn', txnCheck('set', { ...ttl('c'), ServiceID: '' }), ''],
  ])('%s %j takes a check from its owner', async (path, body, ServiceID) => {
    const owners = async () =>
      (await consul.get('health/node/localhost?filter=CheckID==c')).json.map(
        (each: { ServiceID: string }) => each.ServiceID,
      );
    await add('web', ttl('c'));
    await add('db');
    const session = await consul.session({ Checks: ['c'] });
    await ok(path, body);
    expect(await owners()).toEqual([ServiceID]);
    await add('web');
    expect(await owners()).toEqual([ServiceID]);
    await add('web', ttl('c'));
    expect(await owners()).toEqual(['web']);
    expect((await consul.get('session/list')).json).toMatchObject([{ ID: session }]);
  });

  it('lets the first owner recover when a critical check is taken from it', async () => {
    await ok('agent/check/register', { Name: 'c', TTL: '1h' });
    await add('web');
    expect(healths()).toEqual(['FAILING']);
    await add('db', ttl('c'));
    expect([healths('web/'), healths('db/'), await checksOf('db')]).toEqual([['PASSING'], ['FAILING'], ['c critical']]);
  });

  describe('a rejected request leaves no lease behind', () => {
    const checks = (count: number) => Array.from({ length: count }, (_, n) => ttl(`c${n}`));
    const register = (more: object = {}) =>
      consul.put('agent/service/register', { Name: 'web', Checks: checks(200), ...more });

    it('for too many checks or bytes', async () => {
      expect((await register({ Checks: checks(1_500) })).status).toBe(413);
      expect((await register({ Tags: ['x'.repeat(1_000)] })).status).toBe(413);
      expectLeases();
    });

    it('for a permission that is revoked meanwhile', async () => {
      const users = new Users(replica).enable();
      consul = consul.withHeaders({ 'x-consul-token': users.with('service register default/web', 'session').secret });
      const response = await inFlight(register, () => users.revoke('user1', 'service register default/web'));
      expect(response.status).toBe(403);
      expectLeases();
    });

    it('for the quota', async () => {
      await ok('kv/k');
      replica.quotaBytes = 1;
      expect((await register()).status).not.toBe(200);
      expect((await consul.put('session/create', {})).status).not.toBe(200);
      expectLeases();
    });

    it('for a conflict', async () => {
      const response = await inFlight(register, () => addOn('localhost', 'web'));
      expect(response.status).toBe(200);
      expectLeases(...Array(201).fill(3_600_000));
    });

    it('for a txn that is rolled back', async () => {
      await add('web', ttl('c'));
      const session = await consul.session({ Checks: ['c'], TTL: '10s', LockDelay: '5s' });
      await ok(`kv/lock?acquire=${session}`);
      const leases = replica.machine.leaseIds();
      const failing = [...txnCheck('delete', { CheckID: 'c' }), { KV: { Verb: 'get', Key: 'missing' } }];
      expect((await consul.put('txn', failing)).status).toBe(409);
      expect(replica.machine.leaseIds()).toEqual(leases);
    });
  });

  it('keeps only the lock delay of a destroyed session', async () => {
    await ok(`session/destroy/${await consul.session({})}`);
    expectLeases();
    const session = await consul.session({ LockDelay: '5s' });
    await ok(`kv/lock?acquire=${session}`);
    await ok(`session/destroy/${session}`);
    expectLeases(5_000);
  });

  it('makes the services of a node fail and recover with it', async () => {
    await add('web', ttl('c'));
    await ok('agent/maintenance?enable=true&reason=disk');
    await add('db');
    expect(instances().map(({ healthReason }) => healthReason)).toEqual(Array(2).fill('Node Maintenance Mode: disk'));
    await ok('agent/maintenance?enable=false');
    expect(healths()).toEqual(['PASSING']);
  });

  it("gives a node's new address to the services that have none", async () => {
    const node = { Node: 'n', Address: '10.0.0.1' };
    await ok('catalog/register', { ...node, Service: { Service: 'db', Address: '10.0.0.9' } });
    await ok('catalog/register', { ...node, Service: { Service: 'web' } });
    await ok('catalog/register', { ...node, Address: '10.0.0.2' });
    expect(instances().map(({ address }) => address)).toEqual(['10.0.0.9', '10.0.0.2']);
  });
});

describe('a write to a node with 600 services', () => {
  beforeEach(async () => {
    await start();
    for (let n = 0; n < 600; n++) addOn('localhost', `web${n}`);
  });

  const result = () =>
    write((txn) => {
      const owned = findCheck(txn, 'localhost', 'service:web7') ?? expect.unreachable();
      replaceCheck(txn, owned, withResult(owned, { status: 'critical', output: '' }, 2), 2);
    });

  it.each<[string, unknown, string[]]>([
    ['agent/maintenance?enable=true', undefined, ['FAILING']],
    ['catalog/deregister', here, []],
  ])('%s does not conflict with a check result', async (path, body, expected) => {
    await inFlight(() => ok(path, body), result);
    expect(replica.submitted.filter(({ kind }) => kind === 'txn')).toHaveLength(1);
    expect(healths()).toEqual(expected);
  });
});

it('the checks of a service do not let an instance pass whose own check is critical', async () => {
  await start();
  const putService = (checks: object[]) =>
    consul.api.client.call(registryService.putService, { settings: { namespace: 'default', name: 'web', checks } });
  await putService([{ tcp: {} }]);
  addOn('localhost', 'web', 'critical');
  const { namespace, service, id: instance } = instances()[0] ?? expect.unreachable();
  replica.apply({
    kind: 'setHealth',
    namespace,
    service,
    instance,
    health: 'PASSING',
    reason: '',
    atMs: 2,
    lease: NO_LEASE,
  });
  await putService([]);
  expect(healths()).toEqual(['FAILING']);
});
