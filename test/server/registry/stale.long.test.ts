/** Service discovery on a member that is cut off from the quorum, in every protocol. */
import { on } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Client, credentials, status } from '@grpc/grpc-js';
import { expect, it, onTestFinished, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { silentLog } from '../../../src/base/log.js';
import { stateAge } from '../../../src/member/state-age.js';
import { typeUrls } from '../../../src/protocols/xds/resources.js';
import * as native from '../../../src/wire/proto/gen/quorate.js';
import { queryFor, read } from '../../protocols/dns/zones.js';
import { startMember } from '../../protocols/nacos/member.js';
import { AdsClient, addressesIn } from '../../protocols/xds/ads-client.js';
import { PollingProcess } from '../../support/polling-process.js';
import { freePort } from '../../support/ports.js';
import { register } from '../../support/registered.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';

const web = { namespace: 'default', service: 'web' };
const ageMs = 60_000;
const isTrueAge = (value: unknown) => Number(value) >= ageMs && Number(value) < 2 * ageMs;

async function start(maxStaleMs?: number) {
  const xds = `127.0.0.1:${await freePort()}`;
  const member = await startMember({
    xds: { address: xds, bound: xds, advertised: undefined, tls: undefined },
    dns: { namespace: 'default', ttlSeconds: 0, nameServers: [], maxStaleMs },
  });
  const { replica, api } = member;
  const { freshness } = api.server.calls;
  const endpoint = present(member.endpoints[0], 'the member has an address');
  const add = (n: number) => register(replica, { ...web, id: `i${n}`, address: `10.0.0.${n}`, port: 80 });
  add(1);
  await until('the member is current', () => freshness.staleMs === 0);
  const grpc = new Client(endpoint, credentials.createInsecure());
  onTestFinished(() => grpc.close());
  return {
    ...member,
    endpoint,
    add,
    cutOff() {
      // The last contact with a leader was a minute ago.
      Object.assign(replica, { quorum: false, leader: 99, leaderContactAgeMs: ageMs });
      freshness.check();
      replica.leader = undefined;
    },
    async heal() {
      Object.assign(replica, { quorum: true, leader: replica.memberId, leaderContactAgeMs: 0 });
      await until('the member is current', () => freshness.staleMs === 0);
    },
    get: (url: string, init?: RequestInit) => fetch(`http://${endpoint}${url}`, init),
    list: (allowStale: boolean) =>
      new Promise<native.ListInstancesResponse | undefined>((resolve, reject) =>
        grpc.makeUnaryRequest(
          '/quorate.v1.RegistryService/ListInstances',
          native.ListInstancesRequest.encode,
          (bytes) => native.ListInstancesResponse.decode(bytes),
          { ...web, read: { allowStale } },
          { deadline: Date.now() + (allowStale ? 30_000 : 200) },
          (error, response) => (error ? reject(error) : resolve(response)),
        ),
      ),
    watch(afterRevision?: number) {
      const stream = grpc.makeServerStreamRequest(
        '/quorate.v1.RegistryService/Watch',
        native.WatchRegistryRequest.encode,
        (bytes) => native.WatchRegistryResponse.decode(bytes),
        { namespace: 'default', allowStale: true, afterRevision },
      );
      const messages = on(
        stream.on('error', () => {}),
        'data',
      );
      onTestFinished(() => stream.cancel());
      return async (): Promise<native.WatchRegistryResponse> => (await messages.next()).value[0];
    },
    ads() {
      const client = new AdsClient(xds);
      onTestFinished(() => client.close());
      return client;
    },
  };
}

it('the native API serves stale lists only on request, with their age, and catches up on the same watch', async () => {
  const { list, watch, get, cutOff, heal, add, replica } = await start();
  expect((await list(true))?.header?.staleMs).toBe(0);
  replica.quorum = false;
  const waiting = list(true);
  await until('the read waits for a quorum', () => replica.waiting > 0);
  cutOff();
  const listed = await waiting;
  expect([listed?.instances.length, isTrueAge(listed?.header?.staleMs)]).toEqual([1, true]);
  await expect(list(false)).rejects.toThrow();
  const { headers } = await get('/api/v1/services/default/web?stale=fallback');
  expect(headers.get('quorate-stale-ms')).toSatisfy(isTrueAge);
  await expect(watch(replica.machine.revision + 1)()).rejects.toMatchObject({ code: status.UNAVAILABLE });
  const next = watch();
  const { snapshot, header } = await next();
  expect([snapshot?.instances.length, isTrueAge(header?.staleMs)]).toEqual([1, true]);
  await heal();
  add(2);
  let message = await next();
  while (message.progress) message = await next();
  expect([message.changes?.updated[0]?.id, message.header?.staleMs]).toEqual(['i2', 0]);
});

it('a poll gets stale lists but no documents, and never a list that is older than its own', async () => {
  const { endpoint, native, cutOff, heal, replica } = await start();
  await native.config.put('default/app', 'one');
  const names = { documents: ['default/app'], services: ['default/web'] };
  const [running, started] = [new PollingProcess(endpoint, 'a', names), new PollingProcess(endpoint, 'b', names)];
  await running.sync();
  const held = running.poll({ allowStale: true, waitMs: 600_000 });
  cutOff();
  expect((await held).staleMs).toSatisfy(isTrueAge);
  const holding = (ageMs: number) => ({ allowStale: true, services: [{ name: 'default/web', tag: 'other', ageMs }] });
  expect((await started.send(holding(1_000))).services).toEqual([]);
  expect((await started.send(holding(10 * ageMs))).services).toHaveLength(1);
  expect((await started.poll({ allowStale: true })).documents).toEqual([]);
  expect([started.idsOf('default/web'), replica.subscribers.all.size]).toEqual([['i1'], 4]);
  await heal();
  expect((await started.poll({ allowStale: true })).staleMs).toBeUndefined();
  expect(started.valueOf('default/app')).toBe('one');
});

it('Consul reports the age, and obeys max_stale and consistent', async () => {
  const { get, cutOff, heal } = await start();
  cutOff();
  for (const query of ['', 'stale', 'max_stale=1h']) {
    const response = await get(`/v1/health/service/web?${query}`);
    expect(await response.json()).toHaveLength(1);
    expect(response.headers.get('x-consul-lastcontact')).toSatisfy(isTrueAge);
    expect(response.headers.get('x-consul-knownleader')).toBe('false');
    expect(response.headers.get('x-consul-effective-consistency')).toBe('stale');
  }
  expect((await get('/v1/health/service/web?max_stale=soon')).status).toBe(400);
  const modes = ['consistent', 'leader', 'stale&max_stale=10s', 'index=999999&wait=1ms'];
  const waiting = [...modes.map((mode) => `/v1/health/service/web?${mode}`), '/v1/kv/a'].map((url) => get(url));
  await get('/v1/catalog/services');
  await heal();
  for (const { headers } of await Promise.all(waiting)) expect(headers.get('x-consul-lastcontact')).toBe('0');
});

it('Eureka and Nacos serve stale lists, and send a client elsewhere once if it can move', async () => {
  const { get, http, connect, cutOff } = await start();
  cutOff();
  for (const url of ['apps', 'apps/WEB', 'apps/WEB/i1', 'instances/i1'])
    expect(await (await get(`/eureka/${url}`)).text()).toContain('10.0.0.1');
  expect([(await get('/eureka/apps/delta')).status, (await get('/eureka/apps/delta')).status]).toEqual([503, 200]);
  const { hosts, lastRefTime } = (await http('GET', 'v1/ns/instance/list', { serviceName: 'web' })).json();
  expect([hosts.length, isTrueAge(Date.now() - lastRefTime)]).toEqual([1, true]);
  await expect(connect()).rejects.toThrow();
  const subscribed = await (await connect()).request('SubscribeServiceRequest', {
    serviceName: 'web',
    subscribe: true,
  });
  expect(JSON.stringify(subscribed)).toContain('10.0.0.1');
});

it('xDS makes running clients try other members, serves new ones, and replaces no newer list', async () => {
  const { ads, cutOff, replica } = await start();
  const running = ads().request('endpoints', 'web.default');
  await running.accept();
  cutOff();
  expect((await running.ended).code).toBe(status.UNAVAILABLE);
  // The next attempt from this address is refused, if it comes at once.
  const attempt = () =>
    ads()
      .request('endpoints', 'web.default')
      .next()
      .catch(() => undefined);
  expect(addressesIn(await until('a new client is served', attempt))).toEqual(['10.0.0.1:80']);
  const versionInfo = String(replica.machine.revision + 1);
  const ahead = ads().send({ typeUrl: typeUrls.endpoints, resourceNames: ['web.default'], versionInfo });
  expect((await ahead.ended).details).toContain('older lists');
});

// The Node client fails its first call if the stream breaks, and drops the service 15 s later even if it is served.
it('a Consul blocking query that still waits for its read barrier learns the age', async () => {
  const { get, cutOff, replica, api } = await start();
  const { cutOffListeners } = api.server.calls.freshness;
  const index = (await get('/v1/health/service/web')).headers.get('x-consul-index');
  const listeners = cutOffListeners.size;
  replica.quorum = false;
  const blocked = get(`/v1/health/service/web?index=${index}&wait=10m`, { signal: AbortSignal.timeout(30_000) });
  await until('the query waits', () => cutOffListeners.size > listeners);
  cutOff();
  expect((await blocked).headers.get('x-consul-lastcontact')).toSatisfy(isTrueAge);
});

it('a Consul blocking query that waits for a change learns the age, or fails if that exceeds max_stale', async () => {
  const { get, cutOff, replica, api } = await start();
  const { cutOffListeners } = api.server.calls.freshness;
  const index = (await get('/v1/health/service/web')).headers.get('x-consul-index');
  const listeners = cutOffListeners.size;
  const block = (query: string) =>
    get(`/v1/health/service/web?index=${index}&wait=10m${query}`, { signal: AbortSignal.timeout(30_000) });
  const [blocked, bounded] = [block(''), block('&max_stale=1s')];
  await until('both wait for a change', () => cutOffListeners.size === listeners + 2 && replica.waiting === 0);
  // From now on, a read barrier is at its deadline at once.
  const readBarrier = replica.readBarrier.bind(replica);
  vi.spyOn(replica, 'readBarrier').mockImplementation((_, done) => readBarrier(performance.now(), done));
  cutOff();
  expect((await blocked).headers.get('x-consul-lastcontact')).toSatisfy(isTrueAge);
  expect((await bounded).status).toBe(500);
});

it('xDS keeps the connection of a client that is subscribing when the member is cut off', async () => {
  const { ads, cutOff, replica } = await start();
  replica.quorum = false;
  const starting = ads().request('listener', 'web.default');
  await until("the stream and the port's own check wait for a quorum", () => replica.waiting === 2);
  cutOff();
  await starting.accept();
  expect(addressesIn(await starting.request('endpoints', 'web.default').accept())).toEqual(['10.0.0.1:80']);
  expect((await starting.ended).code).toBe(status.UNAVAILABLE);
});

it.each([
  [undefined, 'NOERROR'],
  [ageMs / 2, 'SERVFAIL'],
])('DNS with a limit of %s ms returns %s', async (maxStaleMs, rcode) => {
  const { get, cutOff } = await start(maxStaleMs);
  cutOff();
  const body = new Uint8Array(queryFor('web.service.quorate', 'A'));
  const response = await get('/v1/internal/agent/dns?node=host', { method: 'PUT', body });
  expect(read(Buffer.from(await response.arrayBuffer())).rcode).toBe(rcode);
  expect(response.headers.get('quorate-stale-ms')).toSatisfy(isTrueAge);
});

it('permissions apply to stale lists', async () => {
  const { get, cutOff, replica } = await start();
  const users = new Users(replica).enable();
  const [reader, other] = [users.with('service read default/web'), users.with('service read default/db')];
  cutOff();
  const statuses = ({ secret }: { secret: string }) => {
    const headers = { authorization: `Bearer ${secret}` };
    const urls = ['/api/v1/services/default/web?stale=fallback', '/eureka/apps/WEB'];
    const dns = get('/v1/internal/agent/dns?node=host', { method: 'PUT', headers });
    return Promise.all([...urls.map((url) => get(url, { headers })), dns].map(async (each) => (await each).status));
  };
  expect(await Promise.all([statuses(reader), statuses(other)])).toEqual([
    [200, 200, 403],
    [403, 403, 403],
  ]);
});

it('a drain does not count a poller that has read a stale list', async () => {
  const { get, cutOff, heal, replica } = await start();
  const query = { ...web, revision: replica.machine.revision, sought: [] };
  await get('/eureka/apps/WEB');
  expect(replica.subscribers.report(query).unnamed).toBe(0);
  cutOff();
  await heal();
  expect(replica.subscribers.report(query).unnamed).toBe(1);
});

it('the age of a member that is cut off survives its restarts', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const restart = () => stateAge(directory, 5, silentLog);
  restart().onChange?.(ageMs);
  await expect.poll(() => restart().ageAtStartMs).toSatisfy(isTrueAge);
  restart().onChange?.(0);
  await expect.poll(() => restart().ageAtStartMs).toBe(5);
});
