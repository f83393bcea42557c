/** The lifecycle of calls and connections: statuses, cancellation, deadlines, draining, keepalive and handler bugs. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ErrorCode, Flag, FrameType, maxStreamId, preface, Setting } from '../../../src/net/grpc/frames.js';
import { INTERNAL, OK, UNIMPLEMENTED } from '../../../src/net/grpc/status.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { until } from '../../support/until.js';
import { TestMethods } from './methods.js';
import { data, frame, headers, message, RawClient, request, settings, word } from './raw-client.js';

let server: TestGrpcServer;
let methods: TestMethods;
let client: RawClient;
async function begin(options: Parameters<typeof TestGrpcServer.start>[0] = {}): Promise<void> {
  server = await TestGrpcServer.start(options);
  methods = new TestMethods(server.server);
  client = await RawClient.open(server.port);
}
beforeEach(() => begin());
afterEach(() => {
  client.close();
  server.stop();
});

const hello = Buffer.from('hello');
const cancel = (stream: number): Buffer => frame(FrameType.RST_STREAM, 0, stream, word(ErrorCode.CANCEL));

async function serves(stream = 101): Promise<void> {
  client.send(request(stream, '/test/Echo', hello));
  expect(await client.trailers(stream)).toMatchObject({ status: '0' });
}

describe('a status', () => {
  test.each([
    ['plain words', 'plain words'],
    ['100 %', '100 %25'],
    ['K\u00f6ln \u2192 \u{1f600}', 'K%C3%B6ln %E2%86%92 %F0%9F%98%80'],
    ['two\nlines', 'two%0Alines'],
    ['', undefined],
  ])('percent-encodes %j in a trailers-only response', async (details, encoded) => {
    server.server.register('/test/Say', {
      kind: 'unary',
      onCall: (_request, call) => call.respond({ code: 9, details }),
    });
    client.send(request(1, '/test/Say', hello));
    const { headers: read, message: said } = await client.trailers(1);
    expect(Object.fromEntries(read)).toMatchObject({
      ':status': '200',
      'content-type': 'application/grpc',
      'grpc-status': '9',
    });
    expect(said).toBe(encoded);
    expect(client.of(1, FrameType.HEADERS)).toHaveLength(1);
  });

  test('can carry binary metadata', async () => {
    const metadata = { 'a-bin': Buffer.of(0, 255, 128) };
    server.server.register('/test/Say', {
      kind: 'unary',
      onCall: (_request, call) => call.respond({ code: 9, details: 'x', metadata }),
    });
    client.send(request(1, '/test/Say', hello));
    expect((await client.trailers(1)).headers.get('a-bin')).toBe('AP+A');
  });

  test('that is large is split into default-size frames, and its message is truncated', async () => {
    const metadata = { 'a-bin': Buffer.alloc(20_000, 1) };
    server.server.register('/test/Say', {
      kind: 'unary',
      onCall: (_request, call) => call.respond({ code: 9, details: '\u2192'.repeat(50_000), metadata }),
    });
    client.send(request(1, '/test/Say', hello));
    await until('all is there', () =>
      client.of(1).some(({ type, flags }) => type === FrameType.CONTINUATION && flags === Flag.END_HEADERS),
    );
    const frames = client.of(1);
    expect(frames[0]).toMatchObject({ type: FrameType.HEADERS, flags: Flag.END_STREAM });
    expect(Math.max(...frames.map(({ payload }) => payload.length))).toBe(16_384);
    expect(frames.reduce((sum, { payload }) => sum + payload.length, 0)).toBeLessThan(50_000);
    await serves();
  });

  test('is UNIMPLEMENTED for an unknown path, with any request body', async () => {
    client.send(request(1, '/test/None', hello), headers(3, '/test/None', {}, Flag.END_STREAM));
    client.send(headers(5, '/test/None'));
    for (const stream of [1, 3, 5])
      expect(await client.trailers(stream)).toMatchObject({ status: String(UNIMPLEMENTED) });
    await serves();
  });

  test.each([
    ['no message', headers(1, '/test/Echo', {}, Flag.END_STREAM)],
    [
      'two messages',
      Buffer.concat([
        headers(1, '/test/Echo'),
        data(1, Buffer.concat([message(hello), message(hello)]), Flag.END_STREAM),
      ]),
    ],
    [
      'half a message',
      Buffer.concat([headers(1, '/test/Echo'), data(1, message(hello).subarray(0, 7), Flag.END_STREAM)]),
    ],
  ])('is UNIMPLEMENTED for a unary call with %s', async (_what, bytes) => {
    client.send(bytes);
    expect(await client.trailers(1)).toMatchObject({ status: String(UNIMPLEMENTED) });
    await serves();
  });

  test.each([
    ['GET', 'application/grpc', '405'],
    ['OPTIONS', '', '405'],
    ['POST', 'text/plain', '415'],
    ['POST', 'application/json', '415'],
    ['POST', 'application/grpc-web', '415'],
    ['POST', '', '415'],
  ])('is an HTTP error for %s with content type "%s"', async (method, type, status) => {
    const path = '/test/Echo';
    client.send(headers(1, path, { ':method': method, 'content-type': type }, Flag.END_STREAM));
    expect((await client.trailers(1)).headers.get(':status')).toBe(status);
    client.send(headers(3, path, { ':method': method, 'content-type': type }), data(3, hello, Flag.END_STREAM));
    expect((await client.trailers(3)).headers.get(':status')).toBe(status);
    expect(await client.reset(3)).toBe(ErrorCode.NO_ERROR);
    await serves();
  });

  test.each(['application/grpc+proto', 'application/grpc;charset=utf-8'])(
    'is a gRPC status for content type %s',
    async (type) => {
      client.send(request(1, '/test/Echo', hello, { 'content-type': type }));
      expect(await client.trailers(1)).toMatchObject({ status: '0' });
    },
  );
});

describe('cancellation', () => {
  test('notifies the handler once and drops its response', async () => {
    client.send(request(1, '/test/Wait', hello), request(3, '/test/Open', hello), headers(5, '/test/Stream'));
    await until('the calls have arrived', () => methods.waiting.length === 1 && methods.streams.length === 2);
    client.send(cancel(1), cancel(1), cancel(3), cancel(5));
    await client.settled();
    expect(methods.closed).toBe(3);
    methods.waiting[0]?.call.respond(null, hello);
    for (const call of methods.streams) {
      call.send(hello);
      call.end({ code: OK, details: '' });
      call.resume();
    }
    await serves();
    expect(client.of(1)).toEqual([]);
    client.close();
    await until('the connection is gone', () => !server.holds(client));
    expect(methods.closed).toBe(3);
  });

  test('results from a closed connection, even with a response pending', async () => {
    client.send(request(1, '/test/Wait', hello), headers(3, '/test/Stream'));
    await until('the calls have arrived', () => methods.waiting.length === 1 && methods.streams.length === 1);
    client.close();
    await until('both are told', () => methods.closed === 2);
    methods.waiting[0]?.call.respond(null, Buffer.alloc(1 << 20));
    methods.streams[0]?.send(hello);
    expect(methods.streams[0]?.queuedBytes).toBe(0);
    expect(server.bugs).toEqual([]);
  });

  test('results from a half-closed connection, after completed responses are sent', async () => {
    client.send(request(1, '/test/Wait', hello), request(3, '/test/Echo', hello));
    client.socket.end();
    expect(await client.trailers(3)).toMatchObject({ status: '0' });
    await client.closed();
    await until('the call is told', () => methods.closed === 1);
    methods.waiting[0]?.call.respond(null, hello);
    expect(server.bugs).toEqual([]);
  });

  test.each([
    ['resets', (n: number) => Buffer.concat([headers(2 * n + 1, '/test/Wait'), cancel(2 * n + 1)])],
    // These frames make the server reset the streams (CVE-2025-8671).
    [
      'broken calls',
      (n: number) =>
        Buffer.concat([headers(2 * n + 1, '/test/Wait'), frame(FrameType.WINDOW_UPDATE, 0, 2 * n + 1, word(0))]),
    ],
    ['settings', (n: number) => settings([Setting.INITIAL_WINDOW_SIZE, n])],
  ])('in a flood of %s ends the connection (CVE-2023-44487)', async (_what, flood) => {
    for (let n = 0; n < 40_000 && !client.ended; n += 1_000)
      client.send(...Array.from({ length: 1_000 }, (_, k) => flood(n + k)));
    expect(await client.goAway()).toBe(ErrorCode.ENHANCE_YOUR_CALM);
  });
});

describe('a deadline', () => {
  test('ends a stream and notifies its handler', async () => {
    client.send(headers(1, '/test/Stream', { 'grpc-timeout': '50m' }));
    expect(await client.trailers(1)).toMatchObject({ status: '4' });
    expect(methods.closed).toBe(1);
    await serves();
  });

  test('ends a stream whose caller does not read', async () => {
    client.send(
      settings([Setting.INITIAL_WINDOW_SIZE, 0]),
      request(1, '/test/Open', hello, { 'grpc-timeout': '100m' }),
    );
    const call = await until('the call has arrived', () => methods.streams[0]);
    call.send(hello);
    await until('the handler is told', () => methods.closed === 1);
    expect(await client.reset(1)).toBe(ErrorCode.CANCEL);
    expect(call.queuedBytes).toBe(0);
  });

  test('is passed to handlers as a wall-clock time in milliseconds', async () => {
    const sentAt = Date.now();
    client.send(request(1, '/test/Wait', hello, { 'grpc-timeout': '2M' }), request(3, '/test/Wait', hello));
    await until('the calls have arrived', () => methods.waiting.length === 2);
    const [first, second] = methods.waiting.map(({ call }) => call.deadline);
    expect(first).toBeGreaterThanOrEqual(sentAt + 120_000);
    expect(first).toBeLessThanOrEqual(Date.now() + 120_000);
    expect(second).toBe(Number.POSITIVE_INFINITY);
  });
});

describe('a drain', () => {
  test('lets calls finish, refuses new streams and ignores their frames, then closes the connection', async () => {
    client.send(request(1, '/test/Wait', hello));
    await until('the call has arrived', () => methods.waiting.length === 1);
    server.server.drain();
    // The client has not seen the GOAWAY yet.
    client.send(request(3, '/test/Echo', hello), headers(5, '/test/Echo'), data(5, message(hello)), cancel(5));
    expect(await client.reset(3)).toBe(ErrorCode.REFUSED_STREAM);
    await client.settled();
    const goAways = client.frames.filter(({ type }) => type === FrameType.GOAWAY);
    expect(goAways.map(({ payload }) => [payload.readUInt32BE(0), payload.readUInt32BE(4)])).toEqual([[1, 0]]);
    methods.waiting[0]?.call.respond(null, hello);
    expect(await client.trailers(1)).toMatchObject({ status: '0' });
    await client.closed();
    expect(methods.closed).toBe(0);
  });

  test('closes an idle connection as soon as queued responses are sent', async () => {
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, word(1 << 24)), request(1, '/test/Bytes', Buffer.from('60000')));
    await client.settled();
    server.server.drain();
    await client.closed();
    expect(await client.trailers(1)).toMatchObject({ status: '0' });
    expect(client.messages(1)[0]?.length).toBe(60_000);
  });

  test('also applies to later connections', async () => {
    server.server.drain();
    const late = await RawClient.open(server.port);
    expect(await late.goAway()).toBe(ErrorCode.NO_ERROR);
    await late.closed();
  });
});

describe('a connection that is running out of stream IDs', () => {
  const late = maxStreamId - 1_000;
  const goAways = () => client.of(0, FrameType.GOAWAY).map(({ payload }) => payload.readUInt32BE(0));

  test('serves the calls that crossed its GOAWAY, and closes after the last one', async () => {
    await serves(2 ** 30 + 1);
    expect(goAways()).toEqual([]);
    client.send(request(late, '/test/Wait', hello));
    expect(await client.goAway()).toBe(ErrorCode.NO_ERROR);
    await serves(late + 2);
    expect(goAways()).toEqual([maxStreamId]);
    const [ping] = client.of(0, FrameType.PING);
    client.send(frame(FrameType.PING, Flag.ACK, 0, ping?.payload), request(late + 4, '/test/Echo', hello));
    expect(await client.reset(late + 4)).toBe(ErrorCode.REFUSED_STREAM);
    expect(goAways()).toEqual([maxStreamId, late + 2]);
    methods.waiting[0]?.call.respond(null, hello);
    expect(await client.trailers(late)).toMatchObject({ status: '0' });
    await client.closed();
  });

  test('is drained like any other while the client has not responded', async () => {
    await serves(late);
    server.server.drain();
    await client.closed();
    expect(goAways()).toEqual([maxStreamId, late]);
  });
});

describe('a silent peer', () => {
  test('is pinged, and dropped if it does not respond', async () => {
    client.close();
    server.stop();
    await begin({ keepaliveTimeMs: 200, keepaliveTimeoutMs: 200 });
    const [quiet, answering] = [client, await RawClient.open(server.port)];
    const beat = setInterval(() => answering.send(frame(FrameType.PING, Flag.ACK, 0, Buffer.from('quorate?'))), 50);
    try {
      quiet.send(request(1, '/test/Wait', hello));
      await quiet.closed();
      expect(quiet.of(0, FrameType.PING)).toMatchObject([{ flags: 0, payload: Buffer.from('quorate?') }]);
      await until('the handler is told', () => methods.closed === 1);
      expect(answering.ended).toBe(false);
    } finally {
      clearInterval(beat);
      answering.close();
    }
  });

  test('that keeps a connection half-open after an error is dropped', async () => {
    client.close();
    server.stop();
    await begin({ keepaliveTimeMs: 200, keepaliveTimeoutMs: 200 });
    client.close();
    client = await RawClient.open(server.port, preface);
    client.socket.pause();
    client.socket.allowHalfOpen = true;
    client.send(frame(FrameType.PING, 0, 0, Buffer.alloc(8)));
    await until('the server has let go', () => !server.holds(client));
  });
});

test('sends WINDOW_UPDATE while a large message trickles in, so that the client sees progress', async () => {
  await serves(1);
  const updates = () => client.of(0, FrameType.WINDOW_UPDATE).length;
  const before = updates();
  client.send(
    headers(3, '/test/Echo'),
    frame(FrameType.DATA, 0, 3, message(Buffer.alloc(100_000)).subarray(0, 16_384)),
  );
  await until('the window is given back', () => updates() > before);
  expect(client.of(0, FrameType.WINDOW_UPDATE).at(-1)?.payload).toEqual(word(16_384 + message(hello).length));
});

describe('a handler that throws', () => {
  const bug = (): never => {
    throw new Error('a slip');
  };

  test('fails only its own call, in any callback', async () => {
    server.server.register('/test/ThrowStream', { kind: 'serverStream', onCall: bug });
    server.server.register('/test/ThrowBidi', { kind: 'bidi', onCall: bug });
    server.server.register('/test/ThrowMessage', { kind: 'bidi', onCall: () => ({ onMessage: bug, onEnd: bug }) });
    const paths = ['/test/Throw', '/test/ThrowStream', '/test/ThrowBidi', '/test/ThrowMessage'];
    client.send(request(1, '/test/Wait', hello));
    client.send(...paths.map((path, n) => request(2 * n + 3, path, hello)));
    client.send(headers(21, '/test/ThrowMessage', {}, Flag.END_STREAM));
    for (const stream of [3, 5, 7, 9, 21])
      expect(await client.trailers(stream)).toMatchObject({
        status: String(INTERNAL),
        message: 'the server failed to handle this call',
      });
    expect(server.bugs).toHaveLength(5);
    methods.waiting[0]?.call.respond(null, hello);
    expect(await client.trailers(1)).toMatchObject({ status: '0' });
  });

  test('in onClose does not keep other handlers from being notified', async () => {
    client.send(headers(1, '/test/Stream'), headers(3, '/test/Stream'), headers(5, '/test/Stream'));
    await until('the calls have arrived', () => methods.streams.length === 3);
    methods.streams[0]?.onClose({ onClose: bug });
    client.send(cancel(1));
    await client.settled();
    expect(methods.closed).toBe(1);
    methods.streams[1]?.onClose({ onClose: bug });
    client.close();
    await until('all are told', () => methods.closed === 3);
    expect(server.bugs).toHaveLength(2);
  });

  test('in onSent fails its call', async () => {
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 0]), request(1, '/test/Open', hello));
    const call = await until('the call has arrived', () => methods.streams[0]);
    call.onSent(bug);
    call.send(hello);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, word(100)));
    expect(await client.trailers(1)).toMatchObject({ status: String(INTERNAL) });
    expect(server.bugs).toHaveLength(1);
  });
});

test('a stream does not retain its request, which would pin the entire read buffer', async () => {
  client.send(request(1, '/test/Open', hello), request(3, '/test/Echo', Buffer.alloc(10_000)));
  const call = await until('the call has arrived', () => methods.streams[0]);
  const kept = Object.values(call).filter((value) => Buffer.isBuffer(value));
  expect(kept).toEqual([]);
});

test('ignores messages that arrive after the status is set', async () => {
  client.send(settings([Setting.INITIAL_WINDOW_SIZE, 0]), headers(1, '/test/Stream'), data(1, message(hello)));
  const call = await until('the call has arrived', () => methods.streams[0]);
  await client.settled();
  call.send(hello);
  call.end({ code: OK, details: '' });
  client.send(data(1, message(Buffer.from('late')), Flag.END_STREAM));
  await client.settled();
  client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, word(100)));
  expect(await client.trailers(1)).toMatchObject({ status: '0' });
  expect(methods.received).toEqual(['hello']);
  expect(methods.closed).toBe(1);
});
