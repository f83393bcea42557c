/** What each protocol's client sees when a member that is cut off asks it to reconnect. */
import { once } from 'node:events';
import { Agent, get as httpGet } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../src/base/assert.js';
import * as native from '../../src/wire/proto/gen/quorate.js';
import { startMember } from '../protocols/nacos/member.js';
import { overrideLimit } from '../support/override-limit.js';
import { PollingProcess } from '../support/polling-process.js';
import { freePort } from '../support/ports.js';
import { register } from '../support/registered.js';
import { until } from '../support/until.js';

const web = { namespace: 'default', service: 'web' };

async function start() {
  overrideLimit('retireAfterMs', 100);
  const [consul, probes] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const member = await startMember({
    consul: { datacenter: 'dc1', namespace: 'default', address: consul },
    enabled: { apollo: true },
    probes,
  });
  const { replica } = member;
  const { calls } = member.api.server;
  const add = (n: number) => register(replica, { ...web, id: `i${n}`, address: '127.0.0.1', port: n });
  add(1);
  await until('the member is current', () => calls.freshness.staleMs === 0);
  return {
    ...member,
    endpoint: present(member.endpoints[0], 'the member has an address'),
    consul,
    probes,
    calls,
    add,
    cutOff() {
      Object.assign(replica, { quorum: false, leader: 99, leaderContactAgeMs: 60_000 });
      calls.freshness.check();
      replica.leader = undefined;
    },
    heal: () => Object.assign(replica, { quorum: true, leader: replica.memberId, leaderContactAgeMs: 0 }),
  };
}

/** Returns a function that sends requests over one keep-alive connection. */
function keepAlive(address: string) {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  return async (url: string, headers = {}) => {
    const [response] = await once(httpGet(`http://${address}${url}`, { agent, headers }), 'response');
    await once(response.resume(), 'end');
    return { status: response.statusCode, ...response.headers };
  };
}

function session(address: string) {
  const client = connectHttp2(`http://${address}`);
  const goAways: number[][] = [];
  client.on('goaway', (code, lastStream) => goAways.push([code, lastStream]));
  onTestFinished(() => client.destroy());
  const call = (path: string, message: Buffer = Buffer.alloc(0)) => {
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
    return client.request(headers).end(Buffer.concat([prefix, message]));
  };
  return { call, goAways };
}

it('gRPC clients get a GOAWAY in two steps, which ends no stream and spares health probes', async () => {
  const { endpoint, cutOff, heal, add } = await start();
  const [probe, balancing, program] = [session(endpoint), session(endpoint), session(endpoint)];
  await once(probe.call('/grpc.health.v1.Health/Check').resume(), 'end');
  await once(balancing.call('/grpc.health.v1.Health/Watch'), 'data');
  const request = native.WatchRegistryRequest.encode({ namespace: 'default', allowStale: true });
  let received = '';
  const watch = program.call('/quorate.v1.RegistryService/Watch', request).on('data', (chunk) => {
    received += chunk;
  });
  await once(watch, 'data');
  cutOff();
  await until('both GOAWAY frames arrive', () => program.goAways.length + balancing.goAways.length === 4);
  expect(program.goAways).toEqual([
    [0, 2 ** 31 - 1],
    [0, 1],
  ]);
  heal();
  add(22);
  await until('the watch gets the change', () => received.includes('i22'));
  expect(probe.goAways).toEqual([]);
});

it('HTTP clients get their stale list with "Connection: close", but probes and Nacos keep their connections', async () => {
  const { endpoint, consul, probes, address: nacos, cutOff } = await start();
  const spared = [
    [endpoint, '/livez'],
    [endpoint, '/readyz?verbose'],
    [probes, '/readyz'],
    [nacos, '/nacos/v1/ns/instance/list?serviceName=web'],
  ].map(([address = '', url = '']) => keepAlive(address).bind(undefined, url));
  const moved = [
    [endpoint, '/api/v1/services/default/web?stale=fallback'],
    [endpoint, '/eureka/apps/WEB'],
    [consul, '/v1/health/service/web'],
  ].map(([address = '', url = '']) => keepAlive(address).bind(undefined, url));
  for (const get of [...spared, ...moved]) expect((await get()).connection).toBe('keep-alive');
  cutOff();
  for (const get of moved)
    await until('the connection is closed', async () => {
      const { status, connection } = await get();
      expect(status).toBe(200);
      return connection === 'close';
    });
  for (const get of spared) expect((await get()).connection).toBe('keep-alive');
});

it('long polls end, because only a response can close their connection', async () => {
  const { endpoint, native, calls, cutOff } = await start();
  await native.config.put('default/app', 'one');
  const process = new PollingProcess(endpoint, 'a', { documents: ['default/app'] });
  await process.sync();
  const [consul, conditional, apollo] = [keepAlive(endpoint), keepAlive(endpoint), keepAlive(endpoint)];
  const [health, list] = ['/v1/health/service/web', '/api/v1/services/default/web'];
  const [index, etag] = [(await consul(health))['x-consul-index'], (await conditional(list)).etag];
  const notifications = encodeURIComponent('[{"namespaceName":"application"}]');
  const held = [
    conditional(`${list}?stale=fallback&wait=10m`, { 'if-none-match': etag }),
    apollo(`/notifications/v2?appId=none&cluster=default&notifications=${notifications}`),
    process.poll({ waitMs: 600_000 }).catch(({ reason }) => reason),
  ];
  await until('the polls wait', () => calls.open.all().filter(({ endsAtStop }) => endsAtStop).length === 3);
  cutOff();
  // A blocking query that arrives now would wait to its end.
  held.push(consul(`${health}?index=${index}&wait=10m`));
  const isAged = expect.toSatisfy((ms) => Number(ms) >= 60_000);
  expect(await Promise.all(held)).toMatchObject([
    { status: 304, connection: 'close', 'quorate-stale-ms': isAged },
    { status: 304, connection: 'close' },
    'NO_QUORUM',
    { status: 200, connection: 'close', 'x-consul-lastcontact': isAged },
  ]);
});
