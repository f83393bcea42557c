/** Consul's API with authentication enabled, for requests whose required permissions depend on the stored data. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { grantText } from '../../../src/core/model/grant-text.js';
import { sanitizeName } from '../../../src/core/model/sanitize-name.js';
import { claimKey, sessionKey, ttlKey } from '../../../src/protocols/consul/names.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi, type ConsulResponse } from './consul-api.js';

let anonymous: ConsulApi;
let root: ConsulApi;
let replica: FakeReplica;
let users: Users;

beforeEach(async () => {
  anonymous = await ConsulApi.start();
  replica = anonymous.api.replica;
  users = new Users(replica).enable();
  root = by(users.session('root'));
});
afterEach(() => anonymous.stop());

const by = (secret: string) => anonymous.withHeaders({ 'x-consul-token': secret });
/** Returns a client for a new user with these grants. A test's first user is user1, with the role user1. */
const granted = (...grants: string[]) => by(users.with(...grants).secret);
const ok = async (response: Promise<ConsulResponse>) => expect(await response).toMatchObject({ status: 200 });
const denied = async (response: Promise<ConsulResponse>) =>
  expect(await response).toMatchObject({ status: 403, text: 'Permission denied' });
const isFiltered = ({ headers }: ConsulResponse) => headers.get('x-consul-results-filtered-by-acls') === 'true';
const ttl = { TTL: '10s', Status: 'passing' };
const add = (who: ConsulApi, Name: string, more: object = {}) =>
  who.put('agent/service/register', { Name, Check: ttl, ...more });

function lastNeeds(): readonly string[] | undefined {
  return replica.submitted.findLast((command) => command.kind === 'txn')?.needs?.map(grantText);
}

/** Revokes a grant from user1 while the request's command is in flight. */
async function revokedMeanwhile(grant: string, call: () => Promise<ConsulResponse>): Promise<ConsulResponse> {
  replica.quorum = false;
  const response = call();
  await until('it is proposed', () => replica.waiting > 0);
  users.revoke('user1', grant);
  replica.quorum = true;
  return response;
}

describe('credentials', () => {
  it('are taken from the query, then X-Consul-Token, then Authorization', async () => {
    const token = users.token(users.with('key write a').name, 't');
    const bearer = { authorization: `Bearer ${token}` };
    await ok(by('wrong').put(`kv/a?token=${token}`));
    await ok(by(token).put('kv/a?token='));
    await ok(anonymous.withHeaders(bearer).put('kv/a'));
    expect(await anonymous.withHeaders({ ...bearer, 'x-consul-token': 'wrong' }).put('kv/a')).toMatchObject({
      status: 403,
      text: 'ACL not found',
    });
    await denied(anonymous.put('kv/a'));
  });

  it('may be a password', async () => {
    const passwordHash = await anonymous.api.server.calls.authenticator.hasher.hash('right');
    users.change({ action: 'setPassword', user: 'root', passwordHash });
    const basic = (password: string) => anonymous.withHeaders({ authorization: `Basic ${btoa(`root:${password}`)}` });
    await ok(basic('right').put('kv/a'));
    await denied(basic('wrong').put('kv/a'));
  });

  it('are not echoed in errors or redirects', async () => {
    const token = users.token('root', 't');
    expect((await anonymous.put(`kv/a?cas=1&release=x&token=${token}`)).text).toBe(
      'Conflicting flags: cas=1&release=x',
    );
    await ok(anonymous.put(`kv//a?token=${token}`));
    expect((await anonymous.get(`kv?keys&token=${token}`)).json).toEqual(['a']);
    expect((await anonymous.get('kv?keys')).status).toBe(307);
  });

  it('are not requested by the ACL endpoints', async () => {
    const { status, headers } = await anonymous.get('acl/tokens');
    expect([status, headers.has('www-authenticate')]).toEqual([401, false]);
  });
});

describe('a service with permission to register itself', () => {
  const grant = 'service register default/web';
  let web: ConsulApi;
  beforeEach(async () => {
    web = granted(grant);
    await ok(add(root, 'db', { Checks: [{ ...ttl, CheckID: 'db' }], Check: {} }));
    await ok(root.put('agent/check/register', { Name: 'disk', ...ttl }));
    await ok(add(web, 'web'));
  });

  it('needs no other permission over its lifecycle', async () => {
    for (const [path, body] of [
      ['service/register', { Name: 'web', Check: ttl }],
      ['check/register', { Name: 'more', ServiceID: 'web', ...ttl }],
      ['check/warn/more'],
      ['check/deregister/more'],
      ['service/deregister/web'],
    ] as const) {
      await ok(web.put(`agent/${path}`, body));
      expect(lastNeeds()).toEqual([grant]);
    }
    expect((await web.put('agent/check/pass/service:web')).status).toBe(404);
  });

  it('renews a TTL without a write while it has the permission', async () => {
    const pass = () => web.put('agent/check/pass/service:web');
    await ok(pass());
    const { revision } = replica.machine;
    await ok(pass());
    expect(replica.machine.revision).toBe(revision);
    await denied(granted('service register default/db').put('agent/check/pass/service:web'));
    await denied(revokedMeanwhile(grant, pass));
  });

  it('is authorized again when its txn is applied', async () => {
    users.grant('user1', 'service register default/other');
    await denied(revokedMeanwhile(grant, () => web.put('agent/service/deregister/web')));
    await ok(root.get('agent/service/web'));
  });

  const here = { Node: 'localhost', SkipNodeUpdate: true };
  const withCheck = (Check: object) => ['agent/service/register', { Name: 'web', Check }] as const;
  it.each<readonly [string, unknown]>([
    ['agent/service/register', { Name: 'web', ID: 'db' }],
    ['agent/service/register?ns=other', { Name: 'web' }],
    ...['db', 'disk', 'serfHealth', '_node_maintenance'].map((CheckID) => withCheck({ ...ttl, CheckID })),
    withCheck({ AliasService: 'db' }),
    withCheck({ AliasService: 'later' }),
    withCheck({ AliasNode: 'elsewhere' }),
    ['agent/check/register', { Name: 'db', ServiceID: 'web', ...ttl }],
    ['agent/check/register', { Name: 'new', ServiceID: 'db', ...ttl }],
    ['agent/check/register', { Name: 'new', ...ttl }],
    ['agent/check/fail/db', ''],
    ['agent/check/fail/disk', ''],
    ['agent/check/deregister/db', ''],
    ['agent/service/deregister/db', ''],
    ['agent/service/maintenance/web?enable=false', ''],
    ['catalog/register', { Node: 'localhost', Address: '10.0.0.9', Service: { Service: 'web' } }],
    ['catalog/register', { ...here, Node: 'new', Service: { Service: 'web' } }],
    ['catalog/register', { ...here, Service: { Service: 'web', ID: 'db' } }],
    ['catalog/register', { ...here, Check: { CheckID: 'db', ServiceID: 'web' } }],
    ['catalog/register', { ...here, Check: { CheckID: 'new' } }],
    ['catalog/deregister', { ...here, ServiceID: 'db' }],
    ['catalog/deregister', { ...here, CheckID: 'db' }],
    ['catalog/deregister', here],
    ['txn', [{ Check: { Verb: 'get', Check: { ...here, CheckID: 'db' } } }]],
    ['txn', [{ Check: { Verb: 'set', Check: { ...here, CheckID: 'db', Status: 'critical' } } }]],
    ['txn', [{ Check: { Verb: 'set', Check: { ...here, CheckID: 'db', ServiceName: 'web' } } }]],
    ['txn', [{ Check: { Verb: 'set', Check: { ...here, CheckID: 'db', ServiceID: 'web', ServiceName: 'web' } } }]],
    ['txn', [{ Check: { Verb: 'set', Check: { ...here, CheckID: 'new', ServiceID: 'db', ServiceName: 'web' } } }]],
    ['txn', [{ Check: { Verb: 'delete', Check: { ...here, CheckID: 'db', ServiceID: 'web', ServiceName: 'web' } } }]],
  ])('is denied %s %j before anything reaches the log', async (path, body) => {
    const before = replica.submitted.length;
    await denied(web.put(path, body));
    expect(replica.submitted).toHaveLength(before);
    await ok(root.put(path, body));
  });

  it("does not change its node's address in the catalog", async () => {
    await ok(root.put('catalog/register', { Node: 'localhost', Address: '10.0.0.9' }));
    await ok(add(web, 'web'));
    await ok(web.put('catalog/register', { ...here, Service: { Service: 'web', ID: 'second' } }));
    expect((await root.get('catalog/service/db')).json).toMatchObject([{ Address: '10.0.0.9' }]);
  });

  it('is authorized by its sanitized Quorate name', async () => {
    await denied(add(granted('service register default/my*'), 'my app'));
    await ok(add(granted(`service register default/${sanitizeName('my app')}`), 'my app'));
  });
});

describe('lists', () => {
  beforeEach(async () => {
    for (const name of ['web', 'hidden']) {
      await add(root, name);
      await root.put(`kv/${name}/a`, 'x');
    }
    await root.put('catalog/register', { Node: 'hidden', Address: '10.0.0.9', Check: { Name: 'disk' } });
  });

  it.each([
    ['catalog/services', 'web'],
    ['catalog/nodes', 'localhost'],
    ['catalog/node/localhost', 'web'],
    ['health/state/any', 'web'],
    ['agent/services', 'web'],
    ['agent/checks', 'web'],
    ['kv/?recurse', 'web/a'],
    ['kv/?keys&separator=/', 'web/'],
  ])("%s omits unreadable entries, even after another caller's response was cached", async (path, shown) => {
    const reader = granted('service read default/web', 'key read web/*');
    const [whole, part] = [await root.get(path), await reader.get(path)];
    expect([whole.text.includes('hidden'), isFiltered(whole)]).toEqual([true, false]);
    expect([part.text.includes('hidden'), isFiltered(part)]).toEqual([false, true]);
    expect(part.text).toContain(shown);
  });

  it('do not show all nodes to the reader of another namespace', async () => {
    const { text } = await granted('service read team').get('catalog/nodes?ns=team');
    expect(text).toContain('localhost');
    expect(text).not.toContain('hidden');
  });

  it('do not reveal to anonymous callers that they were filtered', async () => {
    users.grant('anonymous', 'key read web/*');
    const response = await anonymous.get('kv/?keys');
    expect([response.json, isFiltered(response)]).toEqual([['web/a'], false]);
  });

  it('in blocking queries follow permission changes', async () => {
    const reader = granted('key read web/*');
    const wait = () => reader.blockingQuery(`kv/?keys&index=${replica.machine.revision}`);
    const more = await wait();
    await root.put('kv/hidden/b');
    users.grant('user1', 'metrics');
    await root.put('kv/hidden/c');
    users.grant('user1', 'key read hidden/a');
    expect((await more.response).json).toEqual(['hidden/a', 'web/a']);
    const fewer = await wait();
    users.revoke('user1', 'key read web/*');
    expect((await fewer.response).json).toEqual(['hidden/a']);
    const none = await wait();
    users.revoke('user1', 'key read hidden/a');
    expect((await none.response).json).toEqual([]);
  });

  it('in a txn use the permissions at the time it is applied', async () => {
    await root.put('kv/web/b');
    const reader = granted('key read web/a', 'key read web/b');
    const response = await revokedMeanwhile('key read web/b', () =>
      reader.put('txn', [{ KV: { Verb: 'get-tree', Key: 'web/' } }]),
    );
    expect([response.json.Results, isFiltered(response)]).toMatchObject([[{ KV: { Key: 'web/a' } }], true]);
  });

  it('are deleted completely or not at all', async () => {
    const writer = granted('key write web/*');
    await denied(writer.delete('kv/?recurse'));
    await denied(
      writer.put(
        'txn',
        ['web/', 'w'].map((Key) => ({ KV: { Verb: 'delete-tree', Key } })),
      ),
    );
    await ok(root.get('kv/web/a'));
    await ok(writer.delete('kv/web/?recurse'));
  });
});

describe('a session', () => {
  const keys = 'key readwrite service/*';
  let owner: ConsulApi;
  let id: string;
  beforeEach(async () => {
    owner = granted(keys, 'session');
    id = await owner.session({ TTL: '10s', Behavior: 'delete' });
  });

  it('can be used by its user with any token that may write its locked keys', async () => {
    expect((await owner.put(`kv/service/leader?acquire=${id}`)).json).toBe(true);
    const [narrow, wide] = [by(users.token('user1', 'narrow', ['session'])), by(users.token('user1', 'wide'))];
    for (const verb of ['renew', 'destroy']) {
      await denied(narrow.put(`session/${verb}/${id}`));
      await ok(wide.put(`session/${verb}/${id}`));
    }
    expect(lastNeeds()).toEqual(['session', 'key write service/leader']);
    expect((await owner.get('kv/service/leader')).status).toBe(404);
  });

  it('keeps the lease of its lock delay alive', async () => {
    await owner.put(`kv/service/a?acquire=${id}`);
    for (let round = 0; round < 3; round++) {
      replica.advance(15_000);
      await ok(owner.put(`session/renew/${id}`));
    }
    expect((await owner.put(`kv/service/b?acquire=${id}`)).json).toBe(true);
  });

  it('cannot be used by other users, except administrators', async () => {
    const other = granted(keys, 'session', 'service manage *');
    for (const path of ['session/renew/', 'session/destroy/', 'kv/service/a?acquire='])
      await denied(other.put(path + id));
    await denied(other.put('txn', [{ KV: { Verb: 'lock', Key: 'service/a', Session: id } }]));
    await denied(other.put('catalog/deregister', { Node: 'localhost' }));
    await ok(root.put(`session/destroy/${id}`));
  });

  it('created before authentication was enabled can be used by anyone who may write its locked keys', async () => {
    users.change({ action: 'disable' });
    const old = await anonymous.session();
    await ok(anonymous.put(`kv/service/a?acquire=${old}`));
    users.enable();
    const other = granted('key write other', 'session');
    for (const path of ['session/renew/', 'session/destroy/', 'kv/other?acquire=']) await denied(other.put(path + old));
    await ok(owner.put(`session/renew/${old}`));
  });

  it('cannot depend on an unreadable check, and leaves no lease when denied', async () => {
    await add(root, 'db');
    const before = replica.submitted.length;
    await denied(owner.put('session/create', { ServiceChecks: [{ ID: 'service:db' }] }));
    expect(replica.submitted).toHaveLength(before);
  });

  it('and a TTL check have leases that other protocols cannot revoke', async () => {
    await add(root, 'db');
    const { machine } = replica;
    const other = present(machine.auth.users.get(users.with(keys, 'session').name), 'it was made');
    for (const key of [sessionKey(id), claimKey(id), ttlKey('localhost', 'service:db')]) {
      const revoke: Command = { kind: 'leaseRevoke', id: present(machine.leaseOf(key), 'it is there') };
      expect(machine.authorize(revoke, other.id, Date.now())?.reason).toBe('PERMISSION_DENIED');
    }
  });
});

it('a cluster without users writes no permission requirements to its log', async () => {
  users.change({ action: 'disable' });
  users.change({ action: 'deleteUser', user: 'root' });
  await ok(anonymous.put('kv/a'));
  expect(lastNeeds()).toBeUndefined();
});
