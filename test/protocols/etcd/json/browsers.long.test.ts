/** Browser support in the JSON gateway: WebSocket and CORS. */
import { once } from 'node:events';
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { type ClientOptions, WebSocket } from 'ws';
import { limits } from '../../../../src/base/limits.js';
import { type Api, startApi } from '../../../server/api-client.js';
import { HttpStream } from '../../../server/http/http-client.js';
import { until } from '../../../support/until.js';
import { Users } from '../../../support/users.js';
import { fill } from '../shorthands.js';

const origin = 'https://admin.example.com';
const watchOfA = { create_request: { key: 'YQ' } };
let api: Api;
beforeEach(async () => {
  api = await startApi(undefined, { etcd: { origins: [origin], progressMs: 20 } });
});
afterEach(() => api.stop());

async function open(path: string, first: object, options: ClientOptions = {}, protocols: string[] = []) {
  const socket = new WebSocket(`ws://127.0.0.1:${api.server.port}${path}`, protocols, options);
  onTestFinished(() => socket.terminate());
  const texts: string[] = [];
  socket.on('message', (data, isBinary) => texts.push(isBinary ? 'binary' : data.toString()));
  const closed = new Promise((resolve) => socket.on('close', resolve));
  await once(socket, 'open');
  socket.send(JSON.stringify(first));
  const next = async (): Promise<unknown> => JSON.parse(await until('a message arrives', () => texts.shift()));
  return { socket, texts, closed, next };
}

describe('a WebSocket', () => {
  test('carries a bidirectional watch, which ends when the socket closes', async () => {
    const { socket, next } = await open('/v3/watch', watchOfA);
    expect(await next()).toMatchObject({ result: { created: true } });
    await fill(api, 'a=1');
    expect(await next()).toMatchObject({ result: { events: [{ kv: { key: 'YQ==', value: 'MQ==' } }] } });
    socket.send('{"progress_request":{}}');
    expect(await next()).toMatchObject({ result: { watch_id: '-1' } });
    socket.ping();
    await once(socket, 'pong');
    socket.terminate();
    await until('the watch is gone', () => api.replica.hub.size === 0);
  });

  test('coalesces a flood of pings and answers the last one', async () => {
    const { socket } = await open('/v3/watch', watchOfA);
    const pongs: string[] = [];
    socket.on('pong', (data) => pongs.push(data.toString()));
    for (let at = 1; at <= 1_000; at++) socket.ping(String(at));
    await until('the last ping is answered', () => pongs.at(-1) === '1000');
    expect(pongs.length).toBeLessThan(1_000);
  });

  test('sends progress notifications at the configured interval', async () => {
    const { next } = await open('/v3/watch', { create_request: { key: 'YQ', progress_notify: true } });
    await next();
    expect(await next()).toEqual({ result: { header: expect.objectContaining({ revision: '1' }) } });
  });

  test('carries a server-streaming RPC', async () => {
    await fill(api, 'a/1=me');
    const { next } = await open('/v3/election/observe', { name: 'YQ' });
    expect(await next()).toMatchObject({ result: { kv: { value: 'bWU=' } } });
  });

  test('resumes after backpressure', async () => {
    const { socket, texts, next } = await open('/v3/watch', watchOfA);
    await next();
    socket.pause();
    await fill(api, ...Array<string>(8).fill(`a=${'x'.repeat(limits.watchQueueBytes)}`), 'a=last');
    socket.resume();
    await until('the last event arrives', () => texts.at(-1)?.includes(btoa('last')));
    expect(texts.join().match(/"kv"/g)).toHaveLength(9);
  });

  test('needs a token, as a header or as a subprotocol', async () => {
    const { secret } = new Users(api.replica).enable().with('key read a');
    const nameless = await open('/v3/watch', watchOfA);
    expect(await nameless.next()).toMatchObject({ result: { canceled: true } });
    const program = await open('/v3/watch', watchOfA, { headers: { authorization: secret } });
    const page = await open('/v3/watch', watchOfA, { origin }, ['Bearer', secret]);
    for (const { next } of [program, page])
      expect(await next()).toEqual({ result: { header: expect.anything(), created: true } });
  });

  test('reports why it closes', async () => {
    const wrong = await open('/v3/election/observe', { name: 5 });
    expect([await wrong.next(), await wrong.closed]).toMatchObject([{ error: { code: 3 } }, 1000]);
    const large = await open('/v3/watch', { text: 'x'.repeat(limits.httpBodyBytes) });
    expect(await large.closed).toBe(1009);
    const { next } = await open('/v3/watch', watchOfA);
    await next();
    await api.server.stop(1_000);
    expect(await next()).toMatchObject({ error: { code: 14, message: 'etcdserver: server stopped' } });
  });

  test('is rejected for other origins and for unary methods', async () => {
    await expect(open('/v3/watch', {}, { origin: 'https://example.org' })).rejects.toThrow('403');
    await expect(open('/v3/kv/put', {})).rejects.toThrow('405');
  });

  test("is the only upgrade, so Java's h2c offer is ignored", async () => {
    const stream = new HttpStream(api.server.port, '/v3/watch', { connection: 'Upgrade', upgrade: 'h2c' });
    expect(await stream.end(JSON.stringify(watchOfA)).message(0)).toMatchObject({ result: { created: true } });
  });
});

describe('a cross-origin page', () => {
  async function ask(method: string, path: string, from = origin) {
    const headers = { origin: from, 'access-control-request-headers': 'authorization' };
    const response = await fetch(`http://127.0.0.1:${api.server.port}${path}`, { method, headers });
    return [
      response.status,
      ...['origin', 'headers'].map((name) => response.headers.get(`access-control-allow-${name}`)),
    ];
  }

  test('from an allowed origin may read gateway responses, including errors', async () => {
    expect(await ask('OPTIONS', '/v3/kv/put')).toEqual([200, origin, 'authorization']);
    expect(await ask('POST', '/v3/kv/put')).toEqual([400, origin, null]);
    expect(await ask('GET', '/version')).toEqual([200, origin, null]);
  });

  test.each(['/api/v1/session', '/v1/kv/a', '/metrics'])('may not call %s', async (path) => {
    expect(await ask('GET', path)).toEqual([403, null, null]);
  });

  test.each(['http://admin.example.com', `${origin}:8443`, 'null'])('at %s may call nothing', async (from) => {
    for (const method of ['OPTIONS', 'POST']) expect(await ask(method, '/v3/kv/txn', from)).toEqual([403, null, null]);
  });
});
