/** Tests both transports against Node's HTTP/2 server, which shares no code with ours. */
import { randomBytes } from 'node:crypto';
import { constants, createSecureServer, createServer, type ServerHttp2Stream } from 'node:http2';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import type { TlsOptions } from '../../../src/client/connection/tls.js';
import type { Transport } from '../../../src/client/connection/transport.js';
import { type CallFailure, failureOf, mayHaveBeenApplied } from '../../../src/client/errors.js';
import { defaultTuning } from '../../../src/client/options.js';
import { authority, clientTexts, memberTexts } from '../../support/certificates.js';
import { freePorts } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { accept, call, echo, type Handler, hello, method, serve, transports } from './http2-server.js';

const failing = (called: Promise<unknown>) =>
  called.then(
    () => expect.unreachable(),
    (failure: CallFailure) => failure,
  );

describe.each(transports)('%s', (_name, openTransport) => {
  function open(address: string, tls?: TlsOptions, tuning = {}): Transport {
    const transport = openTransport(address, tls, { ...defaultTuning, pingTimeoutMs: 60_000, ...tuning });
    onTestFinished(() => transport.close());
    return transport;
  }

  it('sends path, metadata and deadline to a host name', async () => {
    let seen = {};
    const address = await serve((stream, headers) => {
      seen = headers;
      echo(stream, headers);
    });
    expect(await call(open(address.replace('127.0.0.1', 'localhost')))).toEqual(hello);
    expect(seen).toMatchObject({
      ':authority': address.replace('127.0.0.1', 'localhost'),
      ':path': '/s/m',
      authorization: 'Bearer x',
      'grpc-timeout': expect.stringMatching(/^\d{5}m$/),
    });
  });

  it("handles more calls than the server's stream limit, and messages larger than any window", async () => {
    const transport = open(await serve(echo, createServer({ settings: { maxConcurrentStreams: 2 } })));
    const requests = [0, 1, 3_000_000, 16_379, 16_380, 70_000, 5].map((size) => randomBytes(size));
    const same = await Promise.all(requests.map(async (request) => (await call(transport, request))?.equals(request)));
    expect(same).toEqual(requests.map(() => true));
  });

  it('applies backpressure to a paused stream without blocking others', async () => {
    const transport = open(await serve(echo));
    const stream = transport.duplexStream(method, {});
    const got: unknown[] = [];
    stream.on('data', (message) => got.push(message[0]));
    stream.pause();
    const numbers = [...Array(40).keys()];
    for (const n of numbers) stream.write(Buffer.alloc(60_000, n));
    stream.end();
    expect([await call(transport), got]).toEqual([hello, []]);
    stream.resume();
    await new Promise<void>((resolve) => stream.on('end', resolve));
    expect(got).toEqual(numbers);
  });

  it('returns the status with its message and metadata', async () => {
    const status = { 'grpc-status': '5', 'grpc-message': 'gr%C3%BCn', 'x-bin': 'aGVsbG8' };
    const { code, details, metadata } = await failing(
      call(open(await serve((stream) => stream.respond(status, { endStream: true })))),
    );
    expect([code, details, metadata.get('x-bin')]).toEqual([5, 'grün', [hello]]);
  });

  it.each<[string, Handler, number]>([
    ['a refused stream', (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM), Code.UNAVAILABLE],
    ["a proxy's 503", (stream) => stream.respond({ ':status': 503 }, { endStream: true }), Code.UNAVAILABLE],
    ['an oversized response', (stream) => accept(stream).write(Buffer.of(0, 1, 0, 0, 0)), Code.RESOURCE_EXHAUSTED],
  ])('maps %s to a status code', async (_what, handler, code) => {
    await expect(call(open(await serve(handler)))).rejects.toMatchObject({ code });
  });

  it('ends a call at its deadline, and resets a canceled stream', async () => {
    await expect(call(open(await serve(() => {})), hello, 20)).rejects.toMatchObject({ code: Code.DEADLINE_EXCEEDED });
    let served: ServerHttp2Stream | undefined;
    const stream = open(await serve((each) => (served = each))).serverStream(method, hello, {});
    const read = failing(stream[Symbol.asyncIterator]().next());
    await until('it has arrived', () => served);
    stream.cancel();
    expect((await read).code).toBe(Code.CANCELLED);
    await until('it is reset', () => served?.rstCode === constants.NGHTTP2_CANCEL || undefined);
  });

  it('finishes a call after GOAWAY and reconnects for the next', async () => {
    const transport = open(
      await serve((stream, headers) => {
        stream.session?.close();
        echo(stream, headers);
      }),
    );
    expect([await call(transport), await call(transport)]).toEqual([hello, hello]);
  });

  it('distinguishes an unsent call from a lost one, and connects to a server that starts later', async () => {
    const inDoubt = async (transport: Transport) => mayHaveBeenApplied(failureOf(await failing(call(transport)), ''));
    const [port] = await freePorts(1);
    const transport = open(`127.0.0.1:${port}`);
    expect([await inDoubt(transport), await inDoubt(transport)]).toEqual([false, false]);
    await serve(echo, undefined, port);
    await until('it connects', () => call(transport).catch(() => undefined));
    expect(await inDoubt(open(await serve((stream) => stream.session?.destroy())))).toBe(true);
  });

  it('reports whether a call was sent before its deadline', async () => {
    const unready = createServer().removeAllListeners('connection');
    unready.on('connection', (socket) => socket.on('error', () => {}).resume());
    const unsent = await failing(call(open(await serve(echo, unready)), hello, 20));
    const transport = open(await serve((stream, headers) => stream.id === 1 && echo(stream, headers)));
    await call(transport);
    const sent = await failing(call(transport, hello, 200));
    expect([unsent, sent].map(({ code, isUnsent = false }) => [code, isUnsent])).toEqual([
      [Code.DEADLINE_EXCEEDED, true],
      [Code.DEADLINE_EXCEEDED, false],
    ]);
  });

  it('times out a server that stops responding', async () => {
    const emptySettings = Buffer.of(0, 0, 0, 4, 0, 0, 0, 0, 0);
    const server = createServer().removeAllListeners('connection');
    server.on('connection', (socket) =>
      socket
        .on('error', () => {})
        .resume()
        .write(emptySettings),
    );
    const transport = open(await serve(echo, server), undefined, { pingMs: 20, pingTimeoutMs: 20 });
    await expect(call(transport)).rejects.toMatchObject({ code: Code.UNAVAILABLE });
  });

  it("presents its certificate and verifies the server's issuer and address", async () => {
    const [ca, other] = await Promise.all([authority(), authority()]);
    const { cert, key } = await clientTexts(ca);
    const own = { ca: ca.cert, cert, key };
    const address = await serve(echo, createSecureServer({ ...(await memberTexts(ca, 'n1')), requestCert: true }));
    expect(await call(open(address, own))).toEqual(hello);
    expect(await call(open(address.replace('127.0.0.1', 'localhost'), own))).toEqual(hello);
    expect((await failing(call(open(address, { ...own, ca: other.cert })))).details).toMatch(/certificate/);
    const unnamed = address.replace('127.0.0.1', '[::ffff:7f00:1]');
    expect((await failing(call(open(unnamed, own)))).details).toMatch(/does not match|EAFNOSUPPORT|ENETUNREACH/);
  });
});
