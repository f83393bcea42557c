import { readFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { promisify } from 'node:util';
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  ServerInterceptingCall,
  type ServerInterceptor,
  type sendUnaryData,
  status,
} from '@grpc/grpc-js';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import type { CountedRequest } from '../../../src/client/config/request-tally.js';
import { serverInterceptor } from '../../../src/client/grpc/index.js';
import { countingInterceptor } from '../../../src/client/grpc/server-interceptor.js';

const [encode, decode] = [(text: string) => Buffer.from(text), (bytes: Buffer) => bytes.toString()];
const monitors = ['/grpc.health.v1.Health/Check', '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo'];

afterEach(() => void vi.useRealTimers());

/** A server whose unary handler follows the request: a status code, `throw`, `invalid` or `wait`. */
async function start(...others: ServerInterceptor[]) {
  const counted: CountedRequest[] = [];
  const waiting: sendUnaryData<string>[] = [];
  const streams: ServerDuplexStream<string, string>[] = [];
  const seen = { started: 0, ended: 0 };
  const observer: ServerInterceptor = (_, call) => {
    seen.started++;
    return new ServerInterceptingCall(call, { start: (next) => next({ onCancel: () => void seen.ended++ }) });
  };
  const server = new Server({
    interceptors: [countingInterceptor({ countServed: (each) => counted.push(each) }), observer, ...others],
  });
  const unary = ({ request }: { request: string }, done: sendUnaryData<string>) => {
    if (request === 'throw') throw new Error('broken');
    if (request === 'wait') waiting.push(done);
    else if (request === 'invalid') done(null, undefined);
    else done(request === '0' ? null : { code: Number(request) }, 'done');
  };
  for (const path of ['/t.T/Unary', '/grpc.testing.T/Unary', ...monitors])
    server.register(path, unary, encode, decode, 'unary');
  server.register('/t.T/Stream', (call: (typeof streams)[0]) => void streams.push(call), encode, decode, 'bidi');
  const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  const call = (request: string, path = '/t.T/Unary') =>
    new Promise<number>((done) => client.makeUnaryRequest(path, encode, decode, request, (e) => done(e?.code ?? 0)));
  const until = async (condition: () => unknown) => {
    while (!condition()) await new Promise(setImmediate);
  };
  /** Returns the outcomes once every call has ended. */
  const outcomes = async () => {
    await until(() => seen.ended === seen.started);
    return counted.map(({ outcome, ms }) => (ms === undefined ? outcome : `${outcome}, timed`));
  };
  /** Opens a unary call whose deadline only the server knows. */
  const open = (headers: Record<string, string> = {}) => {
    const session = connectHttp2(`http://127.0.0.1:${port}`).on('error', () => {});
    onTestFinished(() => session.destroy());
    const request = { ':method': 'POST', ':path': '/t.T/Unary', 'content-type': 'application/grpc', ...headers };
    return session.request(request).on('error', () => {});
  };
  const wait = async (headers?: Record<string, string>) => {
    const before = waiting.length;
    const stream = open(headers).end(Buffer.from('\0\0\0\0\x04wait'));
    await until(() => waiting.length > before);
    return () => stream.close(8);
  };
  const stream = async () => {
    const caller = client.makeBidiStreamRequest('/t.T/Stream', encode, decode).on('error', () => {});
    await until(() => streams.length);
    return { caller, handler: streams.pop() as (typeof streams)[0] };
  };
  return { call, counted, open, outcomes, seen, stream, until, wait, waiting };
}

const fakeTime = () => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });

test('every status has the outcome in the documented table', async () => {
  const page = readFileSync(new URL('../../../docs/reference/libraries.md', import.meta.url), 'utf8');
  const rows = [...page.matchAll(/^\| (`[A-Z_]+`.*) \| (Succeeded|Refused|Failed) \|$/gm)];
  const codes = Array.from({ length: 17 }, (_, code) => code);
  const documented = codes.map((code) => rows.find(([row]) => row.includes(`\`${status[code]}\``))?.[2]?.toLowerCase());
  const { call, counted } = await start();
  for (const code of codes) expect(await call(String(code))).toBe(code);
  expect(counted.map(({ outcome }) => outcome)).toEqual(documented);
});

test('an exception, an unknown code and a response that cannot be serialized are failures', async () => {
  const { call, outcomes } = await start();
  expect([await call('throw'), await call('invalid')]).toEqual([status.UNKNOWN, status.INTERNAL]);
  await call('99');
  expect(await outcomes()).toEqual(['failed', 'failed', 'failed']);
});

test('health checks and reflection are not counted', async () => {
  const { call, outcomes } = await start();
  for (const path of monitors) expect([await call('0', path), await call('14', path)]).toEqual([0, 14]);
  await call('0', '/grpc.testing.T/Unary');
  expect(await outcomes()).toEqual(['succeeded, timed']);
});

test('a unary call is hung at the limit, and is counted only once', async () => {
  const { counted, outcomes, wait, waiting } = await start();
  fakeTime();
  await wait();
  vi.advanceTimersByTime(34_999);
  expect(counted).toEqual([]);
  vi.advanceTimersByTime(1);
  waiting[0]?.(null, 'late');
  expect(await outcomes()).toEqual(['hung']);
});

test.for([
  ['an early cancellation is not counted', {}, 800, []],
  ['a cancellation at the disconnect threshold is hung', {}, 900, ['hung']],
  ['a cancellation long before the deadline is not counted', { 'grpc-timeout': '200m' }, 100, []],
  ['a cancellation just before the deadline is hung', { 'grpc-timeout': '200m' }, 190, ['hung']],
  ['an expired deadline is hung, however short', { 'grpc-timeout': '20m' }, 20, ['hung']],
] as const)('%s', async ([, headers, ms, expected]) => {
  const { outcomes, wait, waiting } = await start();
  fakeTime();
  const cancel = await wait(headers);
  vi.advanceTimersByTime(ms);
  cancel();
  expect(await outcomes()).toEqual(expected);
  waiting[0]?.({ code: status.CANCELLED });
  vi.advanceTimersByTime(200_000);
  expect(await outcomes()).toEqual(expected);
});

test('a caller that does not send its request is not counted', async () => {
  const { open, outcomes, seen, until } = await start();
  fakeTime();
  const caller = open();
  await until(() => seen.started);
  vi.advanceTimersByTime(200_000);
  caller.destroy();
  expect(await outcomes()).toEqual([]);
});

test('a call that hangs in a later interceptor is hung', async () => {
  const stuck: ServerInterceptor = (_, call) =>
    new ServerInterceptingCall(call, { start: (next) => next({ onReceiveMetadata: () => {} }) });
  const { counted, open, seen, until } = await start(stuck);
  fakeTime();
  open();
  await until(() => seen.started);
  vi.advanceTimersByTime(35_000);
  expect(counted).toEqual([{ outcome: 'hung' }]);
});

test('a stream is never hung or timed', async () => {
  const { outcomes, stream } = await start();
  const [silent, left, ended, broken] = [await stream(), await stream(), await stream(), await stream()];
  await new Promise((received) => left.caller.once('data', received) && left.handler.write('first'));
  silent.caller.cancel();
  left.caller.cancel();
  ended.handler.end();
  broken.handler.emit('error', { code: status.INTERNAL });
  expect((await outcomes()).sort()).toEqual(['failed', 'succeeded', 'succeeded']);
});

test('a silent stream is not counted, however long it lasts', async () => {
  const { call, outcomes, stream } = await start();
  await call('0', monitors[0]);
  fakeTime();
  const { caller } = await stream();
  vi.advanceTimersByTime(200_000);
  caller.cancel();
  expect(await outcomes()).toEqual([]);
});

test('serverInterceptor() names the argument that it needs', () => {
  expect(() => serverInterceptor(undefined as never)).toThrow('a client returned by connect()');
});
