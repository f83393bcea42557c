import { afterEach, beforeEach, describe, expect, it, test } from 'vitest';
import type { Key } from '../../../../src/base/ids.js';
import { currentVersion } from '../../../../src/core/machine/kv/range-query.js';
import { companionRoots } from '../../../../src/core/model/consul-keys.js';
import { ConsulApi } from '../consul-api.js';

let consul: ConsulApi;
beforeEach(async () => {
  consul = await ConsulApi.start();
});
afterEach(() => consul.stop());

const pass = (seconds: number) => consul.api.replica.advance(seconds * 1_000);
const lock = async (session: string, value = 'x') => (await consul.put(`kv/lock?acquire=${session}`, value)).text;
const item = async (key = 'lock') => (await consul.get(`kv/${key}`)).json[0];

describe('a session', () => {
  it('lives for twice its TTL after each renewal', async () => {
    const id = await consul.session({ Name: 'mine', TTL: '15.0s' });
    pass(29);
    expect((await consul.put(`session/renew/${id}`)).json).toMatchObject([{ ID: id, Name: 'mine', TTL: '15.0s' }]);
    pass(29);
    expect((await consul.get(`session/info/${id}`)).json).toHaveLength(1);
    pass(2);
    expect((await consul.get(`session/info/${id}`)).json).toEqual([]);
    const gone = await consul.put(`session/renew/${id}`);
    expect([gone.status, gone.text]).toEqual([404, `Session id '${id}' not found`]);
  });

  it('without a TTL lives until it is destroyed', async () => {
    const id = (await consul.put('session/create')).json.ID;
    pass(10 * 365 * 86_400);
    expect((await consul.get('session/list')).json).toMatchObject([
      { ID: id, Behavior: 'release', LockDelay: 15e9, TTL: '' },
    ]);
    expect((await consul.put(`session/destroy/${id}`)).text).toBe('true');
    expect((await consul.get('session/list')).json).toEqual([]);
    expect((await consul.put(`session/destroy/${id}`)).text).toBe('true');
  });

  test.each([
    [{ TTL: '5s' }, 500, 'Invalid Session TTL'],
    [{ TTL: '25h' }, 500, 'Invalid Session TTL'],
    [{ Behavior: 'x' }, 500, "Invalid Behavior setting 'x'"],
    ['{', 400, 'Request decode failed'],
  ])('is rejected for %j', async (body, status, text) => {
    const response = await consul.put('session/create', body);
    expect(response.status).toBe(status);
    expect(response.text).toContain(text);
  });
});

describe('a lock', () => {
  it('is held by one session, which can keep updating the value', async () => {
    const [a, b] = [await consul.session(), await consul.session()];
    expect(await lock(a, 'a')).toBe('true');
    expect(await lock(b, 'b')).toBe('false');
    expect(await lock(a, 'a2')).toBe('true');
    expect(await item()).toMatchObject({ Session: a, LockIndex: 1, Value: Buffer.from('a2').toString('base64') });
    expect((await consul.put(`kv/lock?release=${b}`, 'b')).text).toBe('false');
    expect((await consul.put(`kv/lock?release=${a}`, 'free')).text).toBe('true');
    expect(await item()).not.toHaveProperty('Session');
    expect(await lock(b)).toBe('true');
    expect(await item()).toMatchObject({ Session: b, LockIndex: 2 });
  });

  it('keeps its holder when others write the key', async () => {
    const a = await consul.session();
    await lock(a);
    await consul.put('kv/lock', 'written by somebody');
    expect(await item()).toMatchObject({ Session: a });
  });

  it('is released when its session ends, and can be acquired after the lock delay', async () => {
    const [a, b] = [await consul.session({ TTL: '10s', LockDelay: '5s' }), await consul.session({ TTL: '3600s' })];
    await consul.put(`kv/lock?acquire=${a}&flags=9`, 'a');
    const { ModifyIndex: index } = await item();
    const { response } = await consul.blockingQuery(`kv/lock?index=${index}&wait=60s`);
    pass(20);
    const [freed] = (await response).json;
    expect(freed).not.toHaveProperty('Session');
    expect(freed).toMatchObject({ Flags: 9, LockIndex: 1, Value: Buffer.from('a').toString('base64') });
    expect(freed.ModifyIndex).toBeGreaterThan(index);
    expect(await lock(b)).toBe('false');
    pass(4);
    expect(await lock(b)).toBe('false');
    pass(1);
    expect(await lock(b)).toBe('true');
  });

  it('has a lock delay after its session is destroyed, but not after a release', async () => {
    const [a, b] = [await consul.session(), await consul.session({ TTL: '3600s' })];
    await lock(a);
    await consul.put(`kv/lock?release=${a}`, 'x');
    expect(await lock(b)).toBe('true');
    await consul.put(`kv/lock?release=${b}`, 'x');
    await lock(a);
    await consul.put(`session/destroy/${a}`);
    expect(await lock(b)).toBe('false');
    pass(5);
    expect(await lock(b)).toBe('true');
  });

  it("is deleted with its key if the session's behavior is delete", async () => {
    const a = await consul.session({ TTL: '10s', Behavior: 'delete', LockDelay: 0 });
    await lock(a);
    await consul.put('kv/lock', 'written by somebody');
    pass(20);
    expect((await consul.get('kv/lock')).status).toBe(404);
    const b = await consul.session({ TTL: '10s', Behavior: 'delete', LockDelay: 0 });
    await lock(b);
    await consul.put(`kv/lock?release=${b}`, 'stays');
    pass(20);
    expect((await consul.get('kv/lock')).status).toBe(200);
  });

  it.each([
    ['expires', async () => pass(20)],
    ['is destroyed', (id: string) => consul.put(`session/destroy/${id}`)],
  ])('leaves no record if its session has the behavior delete and %s', async (_name, end) => {
    const id = await consul.session({ TTL: '10s', Behavior: 'delete', LockDelay: 0 });
    await consul.put(`kv/lock?acquire=${id}&flags=7`, 'x');
    expect(await item()).toMatchObject({ Flags: 7, LockIndex: 1 });
    await end(id);
    const { machine } = consul.api.replica;
    expect(companionRoots.filter((root) => currentVersion(machine, `${root}lock` as Key))).toEqual([]);
  });

  it('is released when a check that its session depends on fails', async () => {
    await consul.put('agent/service/register', { Name: 'web', Check: { TTL: '60s', Status: 'passing' } });
    const a = await consul.session({ TTL: '3600s', LockDelay: 0, Checks: ['serfHealth', 'service:web'] });
    await lock(a);
    await consul.put('agent/check/fail/service:web');
    expect((await consul.get('session/list')).json).toEqual([]);
    expect(await item()).not.toHaveProperty('Session');
  });
});
