/** Documents and services over plain HTTP, as curl and fetch see them. */
import { afterEach, beforeEach, describe, expect, it, test } from 'vitest';
import { configService } from '../../../../src/wire/proto/gen/quorate.js';
import { type Api, startApi } from '../../../server/api-client.js';
import { deregister, register } from '../../../support/registered.js';
import { until } from '../../../support/until.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const read = (path: string, known?: string, method = 'GET') =>
  fetch(`http://127.0.0.1:${api.server.port}/api/v1/${path}`, {
    method,
    headers: known === undefined ? {} : { 'if-none-match': known },
  });

const publish = (value: string, contentType = 'text/plain') =>
  api.client.call(configService.put, { namespace: 'prod', key: 'db/url', value: Buffer.from(value), contentType });

/** Starts a long poll and resolves once its watch is registered. */
async function waiting(path: string, known?: string): Promise<{ readonly response: Promise<Response> }> {
  const before = api.replica.hub.size;
  const response = read(path, known);
  await until('it waits', () => api.replica.hub.size > before);
  return { response };
}

describe('a document', () => {
  it('is returned as it was published', async () => {
    await publish('postgres://db-1/app');
    const response = await read('config/prod/db/url');
    expect(response.status).toBe(200);
    expect(await response.text()).toBe('postgres://db-1/app');
    expect(Object.fromEntries(response.headers)).toMatchObject({
      'content-type': 'text/plain',
      'content-length': '19',
      'cache-control': 'no-cache',
      etag: '"1"',
    });
    const head = await read('config/prod/db/url', undefined, 'HEAD');
    expect([head.status, head.headers.get('content-length'), await head.text()]).toEqual([200, '19', '']);
  });

  it('is sandboxed in browsers, whatever its content type', async () => {
    await publish('<script>alert(1)</script>', 'text/html');
    const { headers } = await read('config/prod/db/url');
    expect(headers.get('content-security-policy')).toBe('sandbox');
    await publish('x', 'ü/ä');
    expect((await read('config/prod/db/url')).headers.get('content-type')).toBe('application/octet-stream');
  });

  it('that does not exist returns 404 with a reason', async () => {
    const response = await read('config/prod/db/url');
    expect(response.status).toBe(404);
    expect(await response.json()).toEqual({
      reason: 'CONFIG_NOT_FOUND',
      message: 'document prod/db/url not found',
      metadata: { namespace: 'prod', key: 'db/url' },
    });
  });

  it('returns 304 for a matching ETag', async () => {
    await publish('one');
    for (const known of ['"1"', 'W/"1"', '"7", "1"', '*']) {
      const response = await read('config/prod/db/url', known);
      expect([response.status, response.headers.get('etag')]).toEqual([304, '"1"']);
    }
    await publish('two');
    expect(await (await read('config/prod/db/url', '"1"')).text()).toBe('two');
  });

  it('can be long-polled for its creation, a change and its deletion', async () => {
    const first = await waiting('config/prod/db/url?wait=60s');
    await publish('one');
    expect(await (await first.response).text()).toBe('one');
    const change = await waiting('config/prod/db/url?wait=60s', '"1"');
    await publish('two');
    expect(await (await change.response).text()).toBe('two');
    const deletion = await waiting('config/prod/db/url?wait=60s', '"2"');
    await api.client.call(configService.delete, { namespace: 'prod', key: 'db/url' });
    expect((await deletion.response).status).toBe(404);
    expect(api.replica.hub.size).toBe(0);
  });

  it('returns 304 or 404 when a long poll times out', async () => {
    await publish('one');
    expect((await read('config/prod/db/url?wait=10ms', '"1"')).status).toBe(304);
    expect((await read('config/prod/other?wait=10ms')).status).toBe(404);
  });

  it('stops being long-polled when the client disconnects or the member stops', async () => {
    const gone = new AbortController();
    const path = `http://127.0.0.1:${api.server.port}/api/v1/config/prod/db/url?wait=60s`;
    const response = fetch(path, { signal: gone.signal }).catch(() => 'gone');
    await until('it waits', () => api.replica.hub.size === 1);
    gone.abort();
    expect(await response).toBe('gone');
    await until('no request is waiting', () => api.replica.hub.size === 0);
    const stopped = await waiting('config/prod/db/url?wait=60s');
    void api.server.stop(60_000);
    expect(await (await stopped.response).json()).toMatchObject({ reason: 'MEMBER_STOPPING' });
  });
});

test('a 304 repeats the publication time of the version', async () => {
  const before = Date.now() - 1_000;
  await publish('a');
  const { headers } = await read('config/prod/db/url?consumer=c');
  expect(Date.parse(headers.get('last-modified') ?? '')).toBeGreaterThan(before);
  const again = await read('config/prod/db/url?consumer=c', headers.get('etag') ?? '');
  expect([again.status, again.headers.get('last-modified')]).toEqual([304, headers.get('last-modified')]);
});

describe('a service', () => {
  it('lists all instances, or only the usable ones', async () => {
    register(api.replica, { id: 'i1', zone: 'a' });
    register(api.replica, { id: 'i2', status: 3 });
    const response = await read('services/prod/compute');
    expect(response.headers.get('content-type')).toBe('application/json');
    expect(await response.json()).toMatchObject({
      namespace: 'prod',
      service: 'compute',
      instances: [
        { id: 'i1', address: '10.0.0.1', port: 5000, zone: 'a', status: 'UP', health: 'PASSING', usable: true },
        { id: 'i2', status: 'DOWN', usable: false },
      ],
    });
    const usable = (await (await read('services/prod/compute?usable')).json()) as { instances: { id: string }[] };
    expect(usable.instances.map(({ id }) => id)).toEqual(['i1']);
  });

  it('with ?balanced gives each instance its share, and follows the settings', async () => {
    register(api.replica, { id: 'i1', port: 1, zone: 'a', weight: 300 });
    register(api.replica, { id: 'i2', port: 2, zone: 'a', weight: 100 });
    register(api.replica, { id: 'i3', port: 3, zone: 'b', weight: 100 });
    register(api.replica, { id: 'i4', port: 4, zone: 'a', status: 3 });
    const path = 'services/prod/compute?balanced&zone=a';
    const response = await read(path);
    expect(await response.json()).toMatchObject({
      instances: [
        { id: 'i1', share: 0.75, standby: false },
        { id: 'i2', share: 0.25, standby: false },
        { id: 'i3', share: 1, standby: true },
      ],
    });
    const change = await waiting(`${path}&wait=60s`, response.headers.get('etag') ?? '');
    const set = await fetch(`http://127.0.0.1:${api.server.port}/api/v1/services/prod/compute/settings`, {
      method: 'PUT',
      body: JSON.stringify({ policy: 'round_robin' }),
    });
    expect(await set.text()).toContain('"version":1');
    expect(await (await change.response).json()).toMatchObject({
      instances: [{ share: 0.5 }, { share: 0.5 }, { share: 1 }],
    });
  });

  it('without instances is an empty list and can be long-polled', async () => {
    const nobody = await read('services/prod/compute');
    expect(await nobody.json()).toEqual({ namespace: 'prod', service: 'compute', instances: [] });
    const change = await waiting('services/prod/compute?wait=60s', nobody.headers.get('etag') ?? '');
    register(api.replica, { id: 'i1' });
    expect(await (await change.response).json()).toMatchObject({ instances: [{ id: 'i1' }] });
    const tag = (await read('services/prod/compute')).headers.get('etag') ?? '';
    const end = await waiting('services/prod/compute?wait=60s', tag);
    deregister(api.replica, 'i1');
    expect(await (await end.response).json()).toMatchObject({ instances: [] });
  });
});

test.each([
  ['config/prod/%2Fetc', 400, 'INVALID_KEY'],
  ['config/a%20b/key', 400, 'INVALID_NAME'],
  ['services/prod/compute?waite=30s', 400, 'INVALID_FIELD'],
  ['services/prod/compute?wait=30', 400, 'INVALID_FIELD'],
  ['services/prod/compute?wait=11m', 400, 'INVALID_FIELD'],
  ['services/prod/compute?usable=maybe', 400, 'INVALID_FIELD'],
  ['services/prod/compute?usable&balanced', 400, 'INVALID_FIELD'],
  ['services/prod/compute?zone=a', 400, 'INVALID_FIELD'],
])('rejects %s', async (path, status, reason) => {
  const response = await read(path);
  expect([response.status, await response.json()]).toMatchObject([status, { reason }]);
});

test('the read endpoints reject writes', async () => {
  const response = await read('config/prod/db/url', undefined, 'PUT');
  expect([response.status, response.headers.get('allow')]).toEqual([405, 'GET, HEAD']);
});
