import { describe, expect, it, vi } from 'vitest';
import { leaseService } from '../../../../src/wire/proto/gen/etcd.js';
import { register } from '../../../support/registered.js';
import { api, http, publish, put, replica, users, withMember } from './member.js';

withMember();

describe('documents', () => {
  const route = '/documents/{namespace}/{key...}';
  const name = { namespace: 'prod', key: 'db/url' };

  it.each([{ text: '\ufeffä\r\n"' }, { text: '' }, { hex: 'fffe00' }])('preserve their bytes: %j', async (value) => {
    await http.call(`PUT ${route}`, { ...name, value });
    expect((await http.call(`GET ${route}`, name)).value).toEqual(value);
  });

  it('are published once per request ID, and only over the expected version', async () => {
    const first = { ...name, value: { text: 'a' }, ifVersion: 0, requestId: 'r1' };
    expect(await http.call(`PUT ${route}`, first)).toEqual(await http.call(`PUT ${route}`, first));
    await expect(http.call(`PUT ${route}`, { ...first, requestId: 'r2' })).rejects.toMatchObject({ status: 412 });
  });

  it('need either a value or a deletion in each change', async () => {
    for (const change of [{}, { value: { text: '' }, delete: true as const }])
      await expect(
        http.call('POST /documents/{namespace}', { namespace: 'prod', changes: [{ key: 'a', ...change }] }),
      ).rejects.toMatchObject({ reason: 'INVALID_FIELD', message: expect.stringContaining('one of value and delete') });
  });

  it('are deleted and rolled back with the user as author', async () => {
    publish('prod', 'db/url');
    const user = http.as(users.enable().with('config write prod').secret);
    await user.call(`DELETE ${route}`, { ...name, comment: 'unused', author: 'somebody else' });
    await user.call('POST /rollback/{namespace}/{key...}', { ...name, toVersion: 1, ifVersion: 0 });
    expect((await user.call('GET /history/{namespace}/{key...}', name)).versions).toMatchObject([
      { version: 3, size: 1 },
      { deleted: true, author: 'user1', comment: 'unused' },
      { version: 1 },
    ]);
  });

  it('are scanned for recent changes once, until one changes', async () => {
    for (let n = 0; n < 300; n++) publish('prod', `d${n}`);
    const walks = vi.spyOn(replica.machine, 'keysAt');
    const latest = async () => (await http.call('GET /changes', {})).changes[0];
    expect([await latest(), await latest()]).toMatchObject([{ key: 'd299' }, { key: 'd299' }]);
    expect(walks).toHaveBeenCalledOnce();
    publish('prod', 'd7');
    expect(await latest()).toMatchObject({ key: 'd7' });
  });

  it('are listed with pagination', async () => {
    for (const namespace of ['a', 'b', 'c']) publish(namespace, 'x');
    const first = await http.call('GET /documents', { limit: 2 });
    const second = await http.call('GET /documents', { limit: 2, pageToken: first.nextPageToken });
    expect([...first.documents, ...second.documents].map(({ namespace }) => namespace)).toEqual(['a', 'b', 'c']);
    expect(second.nextPageToken).toBeUndefined();
  });
});

describe('keys', () => {
  it('are paginated without duplicates, however long they are', async () => {
    const all = ['k', 'ka', `kb${'x'.repeat(30_000)}`, 'kä'];
    for (const key of [...all, 'j', 'l']) put(key);
    let page = await http.call('GET /keys', { prefix: 'k', limit: 1 });
    expect(page.count).toBe(4);
    const { keys } = page;
    while (page.nextPageToken) {
      page = await http.call('GET /keys', { prefix: 'k', limit: 1, pageToken: page.nextPageToken });
      keys.push(...page.keys);
    }
    expect(keys.map(({ key }) => key)).toEqual(all.map((text) => ({ text })));
  });

  it('show their lease and earlier values, and lists truncate values at character boundaries', async () => {
    await api.client.call(leaseService.leaseGrant, { ID: 255, TTL: 60 });
    put('other');
    put(Buffer.of(0xff), 'old');
    put(Buffer.of(0xff), '€'.repeat(100), 'ff');
    expect((await http.call('GET /keys', { leased: true })).keys).toMatchObject([
      { key: { hex: 'ff' }, value: { text: '€'.repeat(85) }, cut: true, size: 300 },
    ]);
    const read = () => http.call('GET /key', { key: 'ff', hex: true });
    expect(await read()).toMatchObject({
      current: { cut: false, lease: { id: 'ff', ttlMs: 60_000 } },
      earlier: [{ value: { text: 'old' } }],
    });
    replica.apply({ kind: 'compact', revision: replica.machine.revision });
    expect((await read()).earlier).toEqual([]);
  });
});

it('search finds names of every kind, best match first', async () => {
  for (let n = 1_500; n > 0; n--) put(`cart/${n}`);
  register(replica, { service: 'cart' });
  register(replica, { id: 'cart-1' });
  publish('prod', 'Cart.json');
  const { hits, more } = await http.call('GET /search', { q: 'CART' });
  expect([hits.length, more]).toEqual([20, true]);
  expect(hits.slice(0, 5)).toMatchObject([
    { kind: 'service' },
    { key: 'Cart.json' },
    { id: 'cart-1' },
    { key: { text: 'cart/1' } },
    { key: { text: 'cart/2' } },
  ]);
});

it('every list omits what the caller may not read', async () => {
  for (const namespace of ['hidden', 'open']) {
    publish(namespace, 'a');
    register(replica, { namespace });
    put(`${namespace}/k`);
  }
  const user = http.as(
    users.enable().with('config read open', 'service read open', 'key read open/*', 'key read /*').secret,
  );
  const lists = (['GET /services', 'GET /documents', 'GET /keys', 'GET /changes', 'GET /namespaces'] as const).map(
    (name) => user.call(name, {}),
  );
  for (const response of await Promise.all([...lists, user.call('GET /search', { q: 'en/' })])) {
    expect(JSON.stringify(response)).toContain('open');
    expect(JSON.stringify(response)).not.toContain('hidden');
  }
  expect((await user.call('GET /namespaces', {})).namespaces).toEqual([
    { name: 'open', documents: 1, services: 1, instances: 1 },
  ]);
});
