/** Requests through a real Envoy. Instances have long leases and no checks, so the registry never notices a crash. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { credentials, Client as GrpcClient, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it, type TestContext } from 'vitest';
import { connect, type QuorateClient } from '../../../../src/client/index.js';
import { freePort, startCluster, type TemporaryCluster, until } from '../../../../src/testing/index.js';
import { httpGet } from '../../../support/http-get.js';
import { Programs } from '../../../support/programs.js';
import { startEnvoy } from './envoy.js';

let cluster: TemporaryCluster;
let quorate: QuorateClient;
let namespaces = 0;

beforeAll(async () => {
  cluster = await startCluster({ members: 3, listeners: ['xds'] });
  quorate = connect({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
});

afterAll(async () => {
  await quorate?.close();
  await cluster?.dispose();
});

/** Gives a test the service `web` in a namespace of its own. */
function setUp({ onTestFinished, expect }: TestContext) {
  const namespace = `ns${++namespaces}`;
  const programs = new Programs();
  onTestFinished(async () => {
    await programs.endAll();
    expect(programs.output.match(/.*(?:rejected|fetch timed out).*/g)).toBeNull();
  });

  async function serve(name: string, statusCode = 200) {
    const port = await freePort();
    const server = createServer((_, response) => response.writeHead(statusCode).end(name));
    await once(server.listen(port, '127.0.0.1'), 'listening');
    const crash = () => server.close().closeAllConnections();
    onTestFinished(crash);
    return { port, crash };
  }

  async function add(id: string, fields: object = {}, statusCode?: number) {
    const { port, crash } = await serve(id, statusCode);
    const instance = { namespace, service: 'web', id, address: '127.0.0.1', port, zone: 'a', ...fields };
    return { crash, registration: await quorate.registry.register(instance, { ttlMs: 600_000 }) };
  }

  async function envoy(routes?: string) {
    const servers = cluster.members.flatMap(({ xds }) => xds ?? []);
    const address = await startEnvoy(programs, { servers, namespace, routes });
    const get = (host = `web.${namespace}`, user = 0) =>
      httpGet(`http://${address}/`, { host, 'x-user': user }).catch((error: Error) => error.message);
    await until('Envoy listens', async () => !(await get()).includes('ECONNREFUSED'));
    /** Returns the distinct outcomes of consecutive requests. */
    const sample = async (count: number, user?: number) => {
      const seen = new Set<string>();
      for (let n = 0; n < count; n++) seen.add(await get(undefined, user ?? n));
      return [...seen].sort().join();
    };
    /** Returns the distinct outcomes of the requests during an action. */
    const during = async (action: () => Promise<unknown>) => {
      const seen = new Set([await get()]);
      const done = action().then(() => true);
      while (!(await Promise.race([done, delay(2, false)]))) seen.add(await get());
      return [...seen.add(await get())].sort().join();
    };
    const settlesOn = (outcomes: string) =>
      expect.poll(() => sample(50), { timeout: 20_000, interval: 250 }).toBe(outcomes);
    return { address, get, sample, during, settlesOn };
  }

  const configure = (settings: Parameters<QuorateClient['registry']['putService']>[2]) =>
    quorate.registry.putService(namespace, 'web', settings);
  return { namespace, serve, add, envoy, configure };
}

it.concurrent.for([
  ['another zone', 'b'],
  ['the same zone', 'a'],
])('uses the two survivors in %s when three instances die', async ([, zone], context) => {
  const { add, envoy } = setUp(context);
  const doomed = await Promise.all(['a1', 'a2', 'a3'].map((id) => add(id)));
  await Promise.all(['s1', 's2'].map((id) => add(id, { zone })));
  const { sample, settlesOn, during } = await envoy();
  expect(await sample(50)).toBe(zone === 'a' ? 'a1,a2,a3,s1,s2' : 'a1,a2,a3');
  for (const { crash } of doomed) crash();
  await settlesOn('s1,s2');
  // Longer than an outlier's ejection.
  expect(await during(() => delay(16_000))).toBe('s1,s2');
});

it.concurrent('retries a hashed request on another instance', async (context) => {
  const { add, envoy, configure } = setUp(context);
  await configure({ policy: 'consistent_hash', routing: { hashHeader: 'x-user', retry: { maxAttempts: 3 } } });
  const [{ crash }] = await Promise.all([add('a1'), add('a2')]);
  const { sample } = await envoy();
  expect(await sample(50)).toBe('a1,a2');
  crash();
  expect(await sample(200)).toBe('a2');
});

it.concurrent('keeps an outlier ejected although it accepts connections', async (context) => {
  const { add, envoy } = setUp(context);
  await Promise.all([add('a1'), add('a2'), add('a3', {}, 500)]);
  const { during } = await envoy();
  await until('three health checks pass without an error', async () => (await during(() => delay(6_000))) === 'a1,a2');
});

it.concurrent('reports a service without instances as unavailable', async (context) => {
  const { namespace, add, envoy } = setUp(context);
  const { address, get, settlesOn } = await envoy();
  expect(await get()).toBe('HTTP 503');
  const options = { 'grpc.default_authority': `web.${namespace}`, 'grpc.enable_http_proxy': 0 };
  const client = new GrpcClient(address, credentials.createInsecure(), options);
  context.onTestFinished(() => client.close());
  const error = await new Promise((done) => client.makeUnaryRequest('/a/b', () => Buffer.of(), String, '', done));
  expect(error).toMatchObject({ code: status.UNAVAILABLE, details: expect.stringContaining('no instances') });
  const { registration } = await add('a1');
  await settlesOn('a1');
  await registration.close();
  await settlesOn('HTTP 503');
});

it.concurrent('selects a service by any of its host names, but never a named port', async (context) => {
  const { namespace, serve, add, envoy } = setUp(context);
  await add('a1', { ports: { admin: (await serve('admin')).port } });
  const { get } = await envoy();
  for (const suffix of ['', ':80', '.service.quorate', '.service.quorate:80', '.1.quorate'])
    expect(await get(`web.${namespace}${suffix}`), suffix).toBe('a1');
  expect(await get(`_admin._tcp.web.${namespace}`)).toBe('HTTP 503');
});

it.concurrent.for([
  ['web.NS', 'a1'],
  ['web.NS.service.quorate', 'a1'],
  ['_admin._tcp.web.NS', 'admin'],
  ['web.NS-other', 'other'],
  ['empty.NS', 'HTTP 503'],
] as const)('serves the route configuration %s', async ([name, expected], context) => {
  const { namespace, serve, add, envoy } = setUp(context);
  await add('a1', { ports: { admin: (await serve('admin')).port } });
  await add('other', { namespace: `${namespace}-other` });
  const { get } = await envoy(name.replace('NS', namespace));
  expect(await get('example.test')).toBe(expected);
});

it.concurrent('stops calling a drained instance that still accepts connections', async (context) => {
  const { add, envoy } = setUp(context);
  const [{ registration }] = await Promise.all([add('a1'), add('a2')]);
  const { sample } = await envoy();
  expect(await sample(50)).toBe('a1,a2');
  expect((await registration.drain()).missing).toEqual([]);
  expect(await sample(50)).toBe('a2');
});

it.concurrent('applies a new policy promptly, without failing a request', async (context) => {
  const { add, envoy, configure } = setUp(context);
  await Promise.all([add('a1'), add('a2')]);
  const { sample, during } = await envoy();
  const outcomes = await during(async () => {
    await configure({ policy: 'consistent_hash', routing: { hashHeader: 'x-user' } });
    await until('one user stays on one instance', async () => /^a\d$/.test(await sample(30, 7)), 10_000);
  });
  expect(outcomes).toMatch(/^(a\d,?)+$/);
});

it.concurrent('fails no request when a split replaces all instances at once', async (context) => {
  const { add, envoy, configure } = setUp(context);
  const switchTo = (version: string) => configure({ routing: { split: [{ version, percent: 100 }] } });
  await Promise.all([add('blue', { version: 'blue' }), add('green', { version: 'green' }), switchTo('blue')]);
  const { during, settlesOn } = await envoy();
  const outcomes = await during(async () => {
    for (const version of ['green', 'blue', 'green']) await switchTo(version).then(() => settlesOn(version));
  });
  expect(outcomes).toBe('blue,green');
});

it('keeps the cluster of a named port while it moves between members', async (context) => {
  const { namespace, serve, add, envoy } = setUp(context);
  await add('a1', { ports: { admin: (await serve('first')).port } });
  const { during, settlesOn } = await envoy(`_admin._tcp.web.${namespace}`);
  const outcomes = await during(async () => {
    for (const { name } of cluster.members) await cluster.restart(name);
    await add('a2', { ports: { admin: (await serve('second')).port } });
    await settlesOn('first,second');
  });
  expect(outcomes).toMatch(/^first(,second)?$/);
});
