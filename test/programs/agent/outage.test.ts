/** The agent's cache and its choice of a member for reads, against fake members. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { decode, encode } from 'dns-packet';
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { silentLog } from '../../../src/base/log.js';
import { readQuery } from '../../../src/foreign/dns/query.js';
import { Rcode } from '../../../src/foreign/dns/rcode.js';
import { ClusterDns } from '../../../src/programs/agent/cluster-dns.js';
import { Members } from '../../../src/programs/agent/members.js';
import { ResponseCache } from '../../../src/programs/agent/response-cache.js';
import { isServiceQuery, ServiceQueries } from '../../../src/programs/agent/service-queries.js';
import { queryFor, read } from '../../protocols/dns/zones.js';
import { freePort } from '../../support/ports.js';

interface Behavior {
  status?: number;
  headers?: OutgoingHttpHeaders;
  text?: string;
  /** The number of A records. None means NXDOMAIN. */
  records?: number;
}

function cacheFile(): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return path.join(directory, 'cache.json');
}

/** Starts a member that leaves heartbeats unanswered, as one without a quorum does. */
async function start() {
  const behavior: Behavior = {};
  const requests: IncomingMessage[] = [];
  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    if (request.url?.includes('heartbeat')) return;
    requests.push(request);
    const { status = 200, headers, text = '["web"]', records = 1 } = behavior;
    response.writeHead(status, { 'x-consul-index': '7', ...headers });
    if (request.method === 'GET') return void response.end(text);
    const { id, questions = [] } = decode(body);
    const answers = Array.from({ length: records }, (_, n) => ({ type: 'A', name: 'a', data: `10.0.0.${n}` }) as const);
    response.end(encode({ type: 'response', id, questions, answers, flags: records > 0 ? 0 : Rcode.NXDOMAIN }));
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const stop = () => void server.close().closeAllConnections();
  const address = `127.0.0.1:${port}`;
  const members = new Members([address, `127.0.0.1:${await freePort()}`], undefined);
  onTestFinished(() => void [stop(), members.close()]);
  const session = { headers: { 'x-quorate-node': 'web-1' }, hasJoined: false, sync: async () => {} };
  const agentWith = (cache: ResponseCache) => {
    const services = new ServiceQueries(members, session, cache);
    const dns = new ClusterDns(members, session, { headers: () => ({ authorization: 'Bearer own' }) }, cache);
    return {
      get: (query = '', token = 'secret', headers = {}) =>
        services.serve(
          '/v1/health/service/web',
          query,
          { ...headers, 'x-consul-token': token },
          new AbortController().signal,
        ),
      async resolve(name: string, id = 1, transport: 'udp' | 'tcp' = 'udp') {
        const message = queryFor(name, 'A', { id });
        const response = await dns.resolve(present(readQuery(message), 'it is a query'), message, transport);
        return response && read(response);
      },
    };
  };
  return {
    behavior,
    requests,
    stop,
    address,
    members,
    agentWith,
    ...agentWith(new ResponseCache(undefined, silentLog)),
  };
}

it('does not serve a cached response for another partition', async () => {
  const { get, behavior } = await start();
  await get();
  behavior.status = 500;
  expect((await get('', 'secret', { 'x-consul-partition': 'team' })).status).toBe(500);
  expect((await get()).status).toBe(200);
});

it('drops its saved responses once another cluster responds at its endpoints', async () => {
  const { agentWith, behavior, address } = await start();
  const file = cacheFile();
  const before = new ResponseCache(file, silentLog);
  before.setCluster('a-1');
  await agentWith(before).get();
  await before.flush();
  behavior.status = 500;
  for (const [cluster, status] of [
    ['a-1', 200],
    ['a-2', 500],
  ] as const) {
    const cache = new ResponseCache(file, silentLog);
    await cache.load();
    const members = new Members([address], undefined, (lineage) => cache.setCluster(lineage));
    onTestFinished(() => members.close());
    behavior.headers = { 'quorate-cluster': cluster };
    await members.request('GET', 'any', {}, '', 60_000);
    expect((await agentWith(cache).get()).status).toBe(status);
    await cache.flush();
  }
});

it('serves its last responses after a restart, only to the same token and within max_stale', async () => {
  const { agentWith, behavior, stop } = await start();
  const file = cacheFile();
  const [before, after] = [new ResponseCache(file, silentLog), new ResponseCache(file, silentLog)];
  behavior.headers = { 'x-consul-lastcontact': '60000' };
  await agentWith(before).get('passing');
  await agentWith(before).resolve('web.service.consul');
  await before.flush();
  expect([statSync(file).mode & 0o777, readFileSync(file, 'utf8').includes('secret')]).toEqual([0o600, false]);
  stop();
  await after.load();
  const { get, resolve } = agentWith(after);
  const { body, headers } = await get('stale&passing');
  expect([`${body}`, headers['x-consul-knownleader']]).toEqual(['["web"]', 'false']);
  expect(Number(headers['x-consul-lastcontact'])).toBeGreaterThanOrEqual(60_000);
  await expect(get('passing', 'other')).rejects.toThrow('No known Consul servers');
  await expect(get('passing&max_stale=10s')).rejects.toThrow('No known Consul servers');
  await expect(get('tag=other')).rejects.toThrow('No known Consul servers');
  expect(isServiceQuery('/v1/health/service/web', 'consistent')).toBe(false);
  const replayed = { id: 9, questions: [{ name: 'WEB.service.consul' }], answers: [{ data: '10.0.0.0' }] };
  expect(await resolve('WEB.service.consul', 9)).toMatchObject(replayed);
  expect(await resolve('db.service.consul')).toBeUndefined();
});

it('holds a blocking query without a member, unless the cache has something newer', async () => {
  const { get, stop } = await start();
  await get();
  stop();
  expect((await get('index=6&wait=10m')).status).toBe(200);
  const startedAt = performance.now();
  expect((await get('index=7&wait=200ms')).headers['x-consul-index']).toBe('7');
  expect(performance.now() - startedAt).toBeGreaterThan(190);
});

it('prefers its cache to an older list, and forgets what a token may no longer read', async () => {
  const { get, behavior, stop } = await start();
  await get();
  Object.assign(behavior, { text: '["old"]', headers: { 'x-consul-lastcontact': '60000' } });
  expect(`${(await get()).body}`).toBe('["web"]');
  behavior.status = 403;
  expect((await get()).status).toBe(403);
  stop();
  await expect(get()).rejects.toThrow('No known Consul servers');
});

it("obeys the members' limit on the age of a DNS response, and a smaller size limit", async () => {
  const { resolve, behavior, stop } = await start();
  behavior.records = 100;
  await resolve('large.service.consul', 1, 'tcp');
  behavior.headers = { 'quorate-stale-ms': '2000', 'quorate-max-stale-ms': '1000' };
  await resolve('old.service.consul');
  stop();
  expect(await resolve('old.service.consul')).toBeUndefined();
  expect(await resolve('large.service.consul')).toMatchObject({ flag_tc: true, answers: [] });
});

it('merges identical queries, caches missing names, and resolves before it has joined', async () => {
  const { get, resolve, behavior, requests } = await start();
  const ids = [1, 2, 3];
  expect(await Promise.all(ids.map((id) => resolve('web.service.consul', id)))).toMatchObject(
    ids.map((id) => ({ id })),
  );
  expect(requests).toMatchObject([
    { url: expect.stringContaining('node=web-1'), headers: { authorization: 'Bearer own' } },
  ]);
  await Promise.all([get(), get(), get('index=1'), get('index=1'), get('', 'other')]);
  expect(requests).toHaveLength(4);
  behavior.records = 0;
  for (const id of ids) expect(await resolve('none.service.consul', id)).toMatchObject({ id, rcode: 'NXDOMAIN' });
  expect(requests).toHaveLength(5);
});

it('keeps reading from a member that responds while heartbeats try the others', async () => {
  const { get, members, address } = await start();
  await get();
  members.current = address;
  for (const _attempt of [1, 2, 3]) {
    await expect(members.put('internal/agent/heartbeat/web-1', {}, '', 20)).rejects.toThrow();
    expect(members.reader).toBe(address);
  }
  expect(members.current).not.toBe(address);
});

it('drops empty responses that no query has renewed, but not during an outage', () => {
  const cache = new ResponseCache(undefined, silentLog);
  const response = { currentAtMs: Date.now() - 3_600_000, version: '', headers: {}, body: Buffer.alloc(0) };
  const kept = () => ['quiet', 'removed'].filter((key) => cache.get(key));
  cache.update('quiet', { ...response, isEmpty: false }, true);
  cache.update('removed', { ...response, isEmpty: true }, true);
  expect(kept()).toEqual(['quiet', 'removed']);
  cache.update('other', { ...response, currentAtMs: Date.now(), isEmpty: false }, false);
  expect(kept()).toEqual(['quiet']);
});

it('bounds the cache, evicts empty responses first, and ignores a damaged file', async () => {
  const file = cacheFile();
  writeFileSync(file, '{"format":1,"entries":[{"key":5},null');
  const cache = new ResponseCache(file, silentLog, 10_000);
  await cache.load();
  const add = (key: string, isEmpty: boolean, bytes = 100) =>
    cache.update(key, { currentAtMs: Date.now(), isEmpty, version: '', headers: {}, body: Buffer.alloc(bytes) }, false);
  add('service', false);
  add('huge', false, 5_000);
  for (let n = 0; n < 100; n++) add(`missing ${n}`, true);
  const kept = ['service', 'huge', 'missing 0', 'missing 99'].filter((key) => cache.get(key));
  expect(kept).toEqual(['service', 'missing 99']);
  for (let n = 0; n < 100; n++) add(`service ${n}`, false);
  expect(cache.get('service')).toBeUndefined();
  await cache.flush();
  expect(statSync(file).size).toBeLessThan(10_000);
});
