import { once } from 'node:events';
import { Agent, createServer, get, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect as connectTcp } from 'node:net';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { Client, credentials, Server, ServerCredentials, type sendUnaryData, status } from '@grpc/grpc-js';
import { Server as OtherServer } from 'grpc-js-1.13';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { present } from '../../../src/base/assert.js';
import { serverInterceptor } from '../../../src/client/grpc/index.js';
import type { Service, ServiceOptions } from '../../../src/client/index.js';
import { isDocumentSubscription } from '../../../src/replica/watch/subscriptions.js';
import { freePort } from '../../../src/testing/index.js';
import { startAnalysisApi } from '../../server/config/analysis-api.js';
import { httpGet } from '../../support/http-get.js';
import { until } from '../../support/until.js';

const [encode, decode] = [(value: string) => Buffer.from(value), (bytes: Buffer) => bytes.toString()];

afterEach(() => {
  vi.unstubAllEnvs();
  vi.useRealTimers();
});

async function setUp(options: ServiceOptions = {}) {
  const api = await startAnalysisApi();
  const [admin, client, port] = [api.client(), api.client(), await freePort()];
  await admin.config.put('prod/limit', 'old');
  const service = await client.service('prod/web', { port, ...options });
  onTestFinished(() => service.stop(undefined, { signal: AbortSignal.abort() }).catch(() => {}));
  const listed = async () =>
    (await admin.registry.listInstances('prod/web')).map(({ id, status }) => `${id} ${status}`);
  /** Makes the service a canary, because members keep an ended watch only during a release. */
  const reports = async () => {
    const binding = client.config.bind('prod/limit', z.string());
    await binding.ready();
    const { subject } = present([...api.replica.subscribers.all].find(isDocumentSubscription), 'it watches');
    await admin.config.release('prod/limit', 'new', { steps: [{ count: 1 }], manual: true });
    await until('it is the canary', () => binding.current === 'new');
    const found = present(subject.reports, 'it reports');
    await until('the release is confirmed', () => found.revision >= binding.revision);
    return found;
  };
  return { api, admin, client, service, port, listed, reports };
}

/** A server, with a caller that sends `ok`, `fail` or `wait`. */
interface Kind {
  create(service: Service, waiting: (() => void)[]): Parameters<Service['serve']>[0];
  send(port: number, request: string): Promise<string>;
}

const http = {
  create: (_, waiting) =>
    createServer(({ url }, response) => {
      if (url === '/wait') waiting.push(() => response.end('late'));
      else response.writeHead(url === '/fail' ? 500 : 200).end('ok');
    }),
  send: (port, request) => httpGet(`http://127.0.0.1:${port}/${request}`, { connection: 'close' }),
} satisfies Kind;

function withHandler(server: Server, waiting: (() => void)[]): Server {
  const handle = ({ request }: { request: string }, done: sendUnaryData<string>) => {
    if (request === 'wait') waiting.push(() => done(null, 'late'));
    else done(request === 'fail' ? { code: status.INTERNAL } : null, 'ok');
  };
  server.register('/t.T/Call', handle, encode, decode, 'unary');
  return server;
}

const grpc = {
  create: (service, waiting) => withHandler(new Server({ interceptors: [service.interceptor] }), waiting),
  send(port, request) {
    const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), {
      'grpc.use_local_subchannel_pool': 1,
    });
    return new Promise<string>((resolve, reject) =>
      client.makeUnaryRequest('/t.T/Call', encode, decode, request, (error, response) =>
        error ? reject(error) : resolve(response ?? ''),
      ),
    ).finally(() => client.close());
  },
} satisfies Kind;

describe.each<[string, Kind]>([
  ['HTTP', http],
  ['gRPC', grpc],
])('an %s server', (_, { create, send }) => {
  test('is registered, counted, drained and finished, and exits as orderly', async () => {
    const { service, port, listed, reports } = await setUp();
    const [reported, waiting, handlers] = [await reports(), [] as (() => void)[], process.listenerCount('SIGTERM')];
    await service.serve(create(service, waiting));
    expect(await listed()).toEqual([`127.0.0.1-${port} UP`]);
    expect(await send(port, 'ok')).toBe('ok');
    await expect(send(port, 'fail')).rejects.toThrow();
    const slow = send(port, 'wait');
    await until('a request is in progress', () => waiting.length > 0);
    const stopped = service.stop();
    await until('it is draining', async () => (await listed())[0]?.endsWith('DRAINING'));
    expect(reported.exit).toBeUndefined();
    waiting[0]?.();
    expect(await slow).toBe('late');
    await stopped;
    expect(await until('the exit is reported', () => reported.exit)).toMatchObject({ cause: 'orderly' });
    expect(reported.countsFrom(0, 0)).toMatchObject({ calls: 3, errors: 1 });
    expect([await listed(), process.listenerCount('SIGTERM')]).toEqual([[], handlers]);
    await expect(send(port, 'ok')).rejects.toThrow('ECONNREFUSED');
  });

  test('gives up on a request after the grace period', async () => {
    const { service, port, listed } = await setUp({ graceMs: 20 });
    const waiting: (() => void)[] = [];
    await service.serve(create(service, waiting));
    const slow = send(port, 'wait').catch(() => 'cut off');
    await until('a request is in progress', () => waiting.length > 0);
    await service.stop();
    expect([await slow, await listed()]).toEqual(['cut off', []]);
  });

  test('is not registered while its port is taken, and can be served again', async () => {
    const { service, port, listed } = await setUp();
    const [other, handlers] = [createServer(), process.listenerCount('SIGTERM')];
    await once(other.listen(port, '127.0.0.1'), 'listening');
    await expect(service.serve(create(service, []))).rejects.toThrow('EADDRINUSE');
    expect([await listed(), process.listenerCount('SIGTERM')]).toEqual([[], handlers]);
    await once(other.close(), 'close');
    await service.serve(create(service, []));
    await expect(service.start()).rejects.toThrow('already started');
    expect(await send(port, 'ok')).toBe('ok');
  });

  test('stops listening if the cluster rejects the instance', async () => {
    const { service, port } = await setUp({ id: 'not/valid' });
    await expect(service.serve(create(service, []))).rejects.toMatchObject({ name: 'QuorateError' });
    await expect(send(port, 'ok')).rejects.toThrow('ECONNREFUSED');
  });

  test('of a framework finishes its requests before stop() closes the client', async () => {
    const { client, service, port, listed } = await setUp();
    const waiting: (() => void)[] = [];
    const server = create(service, waiting);
    if ('listen' in server) {
      onTestFinished(() => void server.close());
      await once(server.listen(service.listenOptions), 'listening');
    } else {
      onTestFinished(() => server.forceShutdown());
      await promisify(server.bindAsync.bind(server))(service.listenAddress, ServerCredentials.createInsecure());
    }
    await service.start('listen' in server ? server : undefined);
    const slow = send(port, 'wait');
    await until('a request is in progress', () => waiting.length > 0);
    const stopped = service.stop();
    await until('it is draining', async () => (await listed())[0]?.endsWith('DRAINING'));
    for (let read = 0; read < 10; read++) await client.config.get('prod/limit');
    waiting[0]?.();
    expect(await Promise.all([slow, stopped])).toEqual(['late', undefined]);
  });
});

test.for(['no interceptor', 'serverInterceptor()'])('a gRPC server with %s counts each call once', async (has) => {
  const { client, service, port, reports } = await setUp();
  const reported = await reports();
  await service.serve(
    withHandler(new Server({ interceptors: has === 'no interceptor' ? [] : [serverInterceptor(client)] }), []),
  );
  await grpc.send(port, 'fail').catch(() => {});
  await service.stop();
  await until('the exit is reported', () => reported.exit);
  expect(reported.countsFrom(0, 0)).toMatchObject({ calls: 1, errors: 1 });
});

test('callers are told to close their connections, also by a response that began before the stop', async () => {
  const { service, port } = await setUp();
  const server = createServer();
  await service.serve(server);
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const send = async (path = '/'): Promise<string | undefined> => {
    const [response] = (await once(get({ host: '127.0.0.1', port, path, agent }), 'response')) as [IncomingMessage];
    await text(response);
    return `${response.statusCode} ${response.headers.connection}`;
  };
  const slow = send('/slow');
  const [, held] = (await once(server, 'request')) as [unknown, ServerResponse];
  server.on('request', (_, response) => response.end());
  expect(await send()).toBe('200 keep-alive');
  const stopped = service.stop();
  await until('the drain is over', () => held.hasHeader('connection'));
  expect([server.listening, await send()]).toEqual([true, '200 close']);
  held.end();
  expect(await Promise.all([slow, stopped])).toEqual(['200 close', undefined]);
});

test('a new connection is served after the close, and a spare one does not use up the grace period', async () => {
  const { service, port } = await setUp({ graceMs: 3_600_000 });
  const server = http.create(service, []);
  await service.serve(server);
  const [late, spare] = [connectTcp(port, '127.0.0.1'), connectTcp(port, '127.0.0.1')];
  await until('both are accepted', async () => (await promisify(server.getConnections.bind(server))()) === 2);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const stopped = service.stop();
  while (server.listening) await new Promise(setImmediate);
  late.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
  expect(await text(late)).toMatch(/^HTTP\/1.1 200 /);
  vi.advanceTimersByTime(6_500);
  vi.useRealTimers();
  await Promise.all([stopped, text(spare)]);
});

test("stop() closes the framework after the drain and before the client, and passes the framework's error on", async () => {
  const { client, service, port, listed } = await setUp();
  await service.start();
  const seen: unknown[] = [];
  const close = async () => {
    seen.push(await listed(), (await client.config.get('prod/limit'))?.text());
    throw new Error('a hook failed');
  };
  await expect(service.stop(close)).rejects.toThrow('a hook failed');
  expect([...seen, await listed()]).toEqual([[`127.0.0.1-${port} DRAINING`], 'old', []]);
  await expect(service.start()).rejects.toThrow('has stopped');
});

test("a restarted canary starts on the canary's value, before it registers", async () => {
  const { api, service, port, reports } = await setUp();
  await reports();
  await service.stop();
  vi.stubEnv('QUORATE_CONSUMER', 'another-name');
  const [again, optedOut] = [api.client(), api.client({ consumer: false })];
  for (const client of [again, optedOut]) await client.service('prod/web', { port });
  const values = [again, optedOut].map(({ config }) => config.bind('prod/limit', z.string()).ready());
  expect(await Promise.all(values)).toEqual(['new', 'old']);
});

test('only PM2 is told that the program is ready', async () => {
  const { api, service, port } = await setUp();
  const sent: unknown[] = [];
  vi.stubGlobal(
    'process',
    Object.create(process, {
      connected: { value: true },
      send: { value: (message: unknown) => sent.push(message) },
    }),
  );
  onTestFinished(() => void vi.unstubAllGlobals());
  await service.start();
  expect(sent).toEqual([]);
  vi.stubEnv('pm_id', '0');
  await (await api.client().service('prod/web', { port })).start();
  vi.unstubAllGlobals();
  expect(sent).toEqual(['ready']);
});

test('mistakes name their fix', async () => {
  const { api, client, service } = await setUp();
  await expect(client.service('prod/api')).rejects.toThrow('already has a service');
  await expect(service.serve((() => {}) as never)).rejects.toThrow('createServer(app)');
  await expect(service.serve(new OtherServer() as never)).rejects.toThrow('npm dedupe');
  await expect(service.start({} as never)).rejects.toThrow('app.server');
  await expect(service.stop({} as never)).rejects.toThrow('() => app.close()');
  const late = api.client();
  await expect(late.service('web')).rejects.toThrow('namespace/service');
  await expect(late.service('prod/web', 8080 as never)).rejects.toThrow('such as { port }');
  await late.config.bind('prod/limit', z.string()).ready();
  await expect(late.service('prod/web')).rejects.toThrow('before config.bind()');
});
