/** Tests the client stream against third-party servers, our own server and misbehaving servers. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { Metadata, Server, ServerCredentials, type ServerReadableStream, type sendUnaryData } from '@grpc/grpc-js';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { CallEnd } from '../../../src/net/grpc/call-headers.js';
import {
  ClientStream,
  type ClientStreamEvents,
  type ClientStreamOptions,
} from '../../../src/net/grpc/client-stream.js';
import { ErrorCode, Flag, FrameType, Setting } from '../../../src/net/grpc/frames.js';
import { INTERNAL, UNAVAILABLE, UNKNOWN } from '../../../src/net/grpc/status.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { until } from '../../support/until.js';
import { block } from './hpack-encoder.js';
import { data, frame, RawClient, settings, word } from './raw-client.js';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Starts a call and records its events. */
async function call(
  port: number,
  options: Partial<ClientStreamOptions> = {},
  events: Partial<ClientStreamEvents> = {},
) {
  const socket = connect({ port, host: '127.0.0.1' });
  await once(socket, 'connect');
  const observed = { accepted: [] as string[], sent: 0, ends: [] as CallEnd[], bugs: [] as unknown[] };
  const stream = new ClientStream(
    socket,
    {
      path: '/test/Collect',
      authority: `127.0.0.1:${port}`,
      metadata: { 'a-word': 'hello' },
      windowBytes: 1 << 20,
      keepaliveTimeMs: 30_000,
      keepaliveTimeoutMs: 10_000,
      slowPeerMs: 0,
      onBug: (thrown) => observed.bugs.push(thrown),
      ...options,
    },
    {
      onAccepted: (metadata) => void observed.accepted.push(String(metadata.get('an-answer')[0])),
      onSent: () => void observed.sent++,
      onEnded: (end) => void observed.ends.push(end),
      ...events,
    },
  );
  cleanups.push(() => {
    stream.cancel();
    expect(observed.bugs).toEqual([]);
  });
  const ended = () => until('the call has ended', () => observed.ends[0]);
  return { socket, stream, told: observed, ended };
}

/** Starts a call to a raw server that sends only the frames that the test provides. */
async function rawCall(
  options: Partial<ClientStreamOptions> = {},
  first = settings(),
  events: Partial<ClientStreamEvents> = {},
) {
  let called: ReturnType<typeof call> | undefined;
  const server = await RawClient.accept((port) => {
    called = call(port, options, events);
  });
  cleanups.push(() => server.close());
  if (first.length > 0) server.send(first);
  return { server, ...(await (called ?? Promise.reject(new Error('nobody was told of the port')))) };
}

const headers = (fields: Readonly<Record<string, string>>, flags = 0) =>
  frame(FrameType.HEADERS, Flag.END_HEADERS | flags, 1, block(fields));
const accepted = headers({ ':status': '200', 'content-type': 'application/grpc', 'an-answer': 'yes' });
const ok = headers({ 'grpc-status': '0' }, Flag.END_STREAM);
/** Boundary sizes for frames, buffer copies and flow control windows. */
const sizes = [0, 1, 4_096, 4_097, 16_379, 16_380, 65_535, 3_000_000, 7, 300_000];
const messages = sizes.map((size, n) => Buffer.alloc(size, n + 1));

describe('a grpc-js server', () => {
  const same = (bytes: Buffer) => bytes;
  async function serve(collect: (call: ServerReadableStream<Buffer, Buffer>, response: sendUnaryData<Buffer>) => void) {
    const server = new Server({ 'grpc.max_receive_message_length': 16 << 20 });
    cleanups.push(() => server.forceShutdown());
    const definition = { path: '/test/Collect', requestStream: true, responseStream: false };
    const coders = { requestSerialize: same, requestDeserialize: same };
    server.addService(
      { collect: { ...definition, ...coders, responseSerialize: same, responseDeserialize: same } },
      { collect },
    );
    return new Promise<number>((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) =>
        error ? reject(error) : resolve(port),
      );
    });
  }

  test('receives every message, including those larger than its windows', async () => {
    const heard: Buffer[] = [];
    let word: unknown;
    const port = await serve((incoming, respond) => {
      [word] = incoming.metadata.get('a-word');
      const metadata = new Metadata();
      metadata.set('an-answer', 'yes');
      incoming.sendMetadata(metadata);
      incoming.on('data', (message: Buffer) => {
        heard.push(message);
        if (heard.length === messages.length) respond(null, Buffer.alloc(10));
      });
    });
    const { stream, told, ended } = await call(port);
    for (const message of messages) stream.write(message);
    stream.flush();
    expect(await ended()).toMatchObject({ code: 0 });
    expect(heard.map((message, n) => message.equals(messages[n] ?? Buffer.alloc(0)))).toEqual(messages.map(() => true));
    expect([word, told.accepted, stream.queuedBytes]).toEqual(['hello', ['yes'], 0]);
    expect(told.sent).toBeGreaterThan(0);
  });

  test('can fail the call with a status, message and metadata', async () => {
    const metadata = new Metadata();
    metadata.set('a-reason', 'none');
    const port = await serve((_call, respond) => respond({ code: 9, details: 'K\u00f6ln, 100 %', metadata }));
    const { ended, told } = await call(port);
    const end = await ended();
    expect([end.code, end.details, end.metadata.get('a-reason')]).toEqual([9, 'K\u00f6ln, 100 %', ['none']]);
    expect(told.accepted).toEqual([]);
  });
});

test('measures the round-trip time every five seconds with one dedicated ping at a time', async () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(1_000);
  cleanups.push(() => clock.mockRestore());
  const trips: number[] = [];
  const { server, stream } = await rawCall({}, settings(), { onRoundTrip: (ms) => trips.push(ms) });
  const pings = () => server.of(0, FrameType.PING).filter(({ flags }) => flags === 0);
  const pingsAt = async (now: number, ...frames: Buffer[]) => {
    clock.mockReturnValue(now);
    await server.send(...frames).settled();
    stream.checkAlive(now);
    await server.settled();
    return pings().length;
  };
  expect(await pingsAt(1_000)).toBe(0);
  expect(await pingsAt(1_000, accepted)).toBe(1);
  const response = frame(FrameType.PING, Flag.ACK, 0, pings()[0]?.payload ?? Buffer.alloc(0));
  expect(await pingsAt(1_010, frame(FrameType.PING, Flag.ACK, 0, Buffer.alloc(8)))).toBe(1);
  expect(await pingsAt(1_030, response, response)).toBe(1);
  expect(await pingsAt(6_000)).toBe(2);
  expect(await pingsAt(12_000)).toBe(2);
  await pingsAt(13_000, response);
  expect(trips).toEqual([30, 7_000]);
});

test('our own server receives all messages written before the call was canceled', async () => {
  const server = await TestGrpcServer.start();
  cleanups.push(() => server.stop());
  const heard: number[] = [];
  let over = false;
  server.server.register('/test/Collect', {
    kind: 'bidi',
    onCall: (incoming) => {
      incoming.accept({ 'an-answer': String(incoming.metadata.get('a-word')[0]) });
      incoming.onClose({
        onClose() {
          over = true;
        },
      });
      return { onMessage: (message) => void heard.push(message.length), onEnd: () => {} };
    },
  });
  const { stream, told } = await call(server.port);
  await until('the call is accepted', () => told.accepted.length === 1);
  for (let size = 0; size < 100; size++) stream.write(Buffer.alloc(size));
  stream.cancel();
  stream.write(Buffer.alloc(1));
  await until('the server knows', () => over);
  expect(heard).toEqual(Array.from({ length: 100 }, (_, size) => size));
  expect(told).toMatchObject({ accepted: ['hello'], ends: [] });
});

describe('a server that', () => {
  test('opens its window gradually never receives more than it allows', async () => {
    const { server, stream, told } = await rawCall({}, settings([Setting.INITIAL_WINDOW_SIZE, 10]));
    await server.settled();
    server.send(accepted);
    await until('the call is accepted', () => told.accepted.length === 1);
    stream.write(Buffer.alloc(100, 1));
    stream.write(Buffer.alloc(50, 2));
    const came = () => server.of(1, FrameType.DATA).reduce((sum, { payload }) => sum + payload.length, 0);
    for (const [more, expected] of [
      [0, 10],
      [1, 11],
      [95, 106],
      [1_000, 160],
    ] as const) {
      if (more > 0) server.send(frame(FrameType.WINDOW_UPDATE, 0, 1, word(more)));
      await server.settled();
      expect([came(), stream.queuedBytes]).toEqual([expected, 160 - expected]);
    }
    expect(server.messages(1)).toEqual([Buffer.alloc(100, 1), Buffer.alloc(50, 2)]);
  });

  test('shrinks its window receives nothing until it reopens it', async () => {
    const { server, stream } = await rawCall();
    stream.write(Buffer.alloc(1_000));
    await server.settled();
    server.send(settings([Setting.INITIAL_WINDOW_SIZE, 0]));
    await server.settled();
    stream.write(Buffer.alloc(10));
    await server.settled();
    expect(server.messages(1)).toHaveLength(1);
    server.send(settings([Setting.INITIAL_WINDOW_SIZE, 2_000]));
    await server.settled();
    expect(server.messages(1)).toHaveLength(2);
  });

  test('sends one byte at a time is parsed correctly', async () => {
    const { server, told, ended } = await rawCall();
    const trailers = headers({ 'grpc-status': '10', 'grpc-message': 'no%20more' }, Flag.END_STREAM);
    for (const byte of Buffer.concat([accepted, data(1, Buffer.alloc(5)), trailers])) {
      server.send(Buffer.of(byte));
      await new Promise(setImmediate);
    }
    expect(await ended()).toMatchObject({ code: 10, details: 'no more' });
    expect(told.accepted).toEqual(['yes']);
  });

  test('sends GOAWAY can still complete an accepted call', async () => {
    const { server, told, ended } = await rawCall();
    server.send(accepted, frame(FrameType.GOAWAY, 0, 0, Buffer.concat([word(1), word(0)])));
    await server.settled();
    expect(told.ends).toEqual([]);
    server.send(ok);
    expect(await ended()).toMatchObject({ code: 0 });
  });

  const half = accepted.subarray(0, 20);
  test.each<[string, readonly Buffer[], number, RegExp]>([
    [
      'sends GOAWAY immediately',
      [frame(FrameType.GOAWAY, 0, 0, Buffer.alloc(8))],
      UNAVAILABLE,
      /not accepting new calls/,
    ],
    ['refuses the stream', [frame(FrameType.RST_STREAM, 0, 1, word(ErrorCode.REFUSED_STREAM))], UNAVAILABLE, /code 7/],
    ['resets the stream', [accepted, frame(FrameType.RST_STREAM, 0, 1, word(ErrorCode.CANCEL))], INTERNAL, /code 8/],
    ['returns an HTTP error', [headers({ ':status': '404' }, Flag.END_STREAM)], UNKNOWN, /HTTP status 404/],
    ['omits the status', [accepted, data(1, Buffer.alloc(5), Flag.END_STREAM)], INTERNAL, /without a status/],
    ['sends an invalid status', [headers({ 'grpc-status': 'x' }, Flag.END_STREAM)], UNKNOWN, /^$/],
    [
      'sends an endless response',
      [accepted, ...Array(70).fill(data(1, Buffer.alloc(16_000)))],
      INTERNAL,
      /response is too large/,
    ],
    ['sends response headers twice', [accepted, accepted], UNAVAILABLE, /in the middle of a response/],
    ['opens another stream', [frame(FrameType.HEADERS, 4, 3, block({ ':status': '200' }))], UNAVAILABLE, /not open/],
    ['pushes', [frame(FrameType.PUSH_PROMISE, 4, 1, Buffer.alloc(4))], UNAVAILABLE, /push/],
    ['overflows a window', [frame(FrameType.WINDOW_UPDATE, 0, 1, word(0x7fff_ffff))], UNAVAILABLE, /window overflow/],
    ['sends malformed headers', [frame(FrameType.HEADERS, 4, 1, Buffer.of(0xff, 0xff))], UNAVAILABLE, /header/],
    ['sends noise', [Buffer.alloc(5_000, 0xff)], UNAVAILABLE, /frame too large/],
  ])('%s ends the call exactly once', async (_what, bytes, code, details) => {
    const { server, told, ended } = await rawCall();
    server.send(...bytes, ok);
    expect(await ended()).toMatchObject({ code, details: expect.stringMatching(details) });
    await server.closed();
    expect(told.ends).toHaveLength(1);
  });

  test.each<[string, (server: RawClient) => void]>([
    ['ends the connection in the middle of a frame', (server) => void server.socket.end(half)],
    ['breaks the connection', (server) => void server.socket.resetAndDestroy()],
  ])('%s ends the call exactly once', async (_what, leave) => {
    const { server, told, ended } = await rawCall();
    leave(server);
    expect(await ended()).toMatchObject({ code: UNAVAILABLE });
    expect(told.ends).toHaveLength(1);
  });

  test('does not speak HTTP/2 ends the call', async () => {
    const { server, ended } = await rawCall({}, Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'));
    expect(await ended()).toMatchObject({ code: UNAVAILABLE });
    await server.closed();
  });

  test('stops reading times out, and the socket buffer stays bounded', async () => {
    const { server, socket, stream, ended } = await rawCall({ keepaliveTimeMs: 100, keepaliveTimeoutMs: 200 });
    const window = word(0x7000_0000);
    server.send(frame(FrameType.WINDOW_UPDATE, 0, 0, window), frame(FrameType.WINDOW_UPDATE, 0, 1, window));
    await server.settled();
    server.socket.pause();
    for (let n = 0; n < 40; n++) stream.write(Buffer.alloc(1 << 20));
    stream.flush();
    expect(stream.queuedBytes).toBeGreaterThan(8 << 20);
    expect(socket.writableLength).toBeLessThan(1 << 20);
    expect(await ended()).toMatchObject({ code: UNAVAILABLE });
    expect(stream.queuedBytes).toBeLessThan(1 << 20);
  });

  test('responds only to pings does not time out', async () => {
    const { server, told } = await rawCall({ keepaliveTimeMs: 20, keepaliveTimeoutMs: 60_000 });
    const asked = () => server.of(0, FrameType.PING);
    for (let round = 1; round <= 3; round++) {
      await until('it is asked', () => asked().length === round);
      server.send(frame(FrameType.PING, Flag.ACK, 0, asked()[0]?.payload ?? Buffer.alloc(8)));
    }
    expect(told.ends).toEqual([]);
  });
});
