/**
 * Probes against real loopback servers: results, failure messages, and that no server can block a probe indefinitely.
 */
import { once } from 'node:events';
import {
  createServer as createHttpServer,
  type Server as HttpServer,
  type IncomingMessage,
  type RequestListener,
} from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { Server as GrpcServer, ServerCredentials } from '@grpc/grpc-js';
import { HealthImplementation } from 'grpc-health-check';
import { afterEach, describe, expect, it } from 'vitest';
import type { Check } from '../../src/probes/check.js';
import type { Probe, ProbeResult } from '../../src/probes/probe.js';
import { openProbe } from '../../src/probes/probes.js';
import { authority, memberTexts } from '../support/certificates.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

const timing = { host: '127.0.0.1', intervalMs: 1_000, timeoutMs: 500, rise: 2, fall: 3 };
const tcp = (port: number, host = '127.0.0.1'): Check => ({ ...timing, kind: 'tcp', host, port });
const http = (port: number, path = '/'): Check => ({ ...timing, kind: 'http', path, port });
const grpc = (port: number, service = ''): Check => ({ ...timing, kind: 'grpc', service, port });

function open(check: Check): Probe {
  const probe = openProbe(check);
  cleanups.push(() => probe.close());
  return probe;
}

function run(probe: Probe): Promise<ProbeResult> {
  return new Promise((resolve) => probe.run(resolve));
}

const probe = (check: Check): Promise<ProbeResult> => run(open(check));

async function listen(server: Server): Promise<number> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('close', () => sockets.delete(socket));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

/** Starts a raw TCP server. */
const listenRaw = (onSocket: (socket: Socket) => void) => listen(createServer(onSocket));

function listenHttp(onRequest: RequestListener): Promise<number> {
  const server: HttpServer = createHttpServer(onRequest);
  return listen(server);
}

const unusedPort = async () => (await freePorts(1))[0] ?? 0;
const passing = { kind: 'passed' };
const failing = (reason: string | RegExp) => ({
  kind: 'failed',
  reason: typeof reason === 'string' ? reason : expect.stringMatching(reason),
});

describe('a TCP check', () => {
  it('passes when it can connect, and closes the connection', async () => {
    const ended: Promise<unknown>[] = [];
    const port = await listenRaw((socket) => ended.push(once(socket.resume(), 'close')));
    expect(await probe(tcp(port))).toEqual(passing);
    await until('the server saw it', () => ended.length === 1);
    await ended[0];
  });

  it('fails when the connection is refused', async () => {
    expect(await probe(tcp(await unusedPort()))).toEqual(failing('connection refused'));
  });

  it.each(['unix:/tmp/socket', '/tmp/socket', 'dns://127.0.0.1/name', 'a b', '127.0.0.1:80', '127.0.0.256'])(
    'of the invalid host %j does not connect',
    async (host) => {
      expect(await probe(tcp(80, host))).toEqual(failing(/is not a valid address$/));
      expect(await probe({ ...grpc(80), host })).toEqual(failing(/is not a valid address$/));
    },
  );

  it('of port 0 does not connect', async () => {
    expect(await probe(tcp(0))).toEqual(failing('127.0.0.1:0 is not a valid address'));
  });
});

describe('an HTTP check', () => {
  it.each([200, 204, 299])('passes with %i', async (status) => {
    const port = await listenHttp((_request, response) => response.writeHead(status).end());
    expect(await probe(http(port))).toEqual(passing);
  });

  it.each([199, 300, 304, 404, 500, 503])('fails with %i', async (status) => {
    const port = await listenRaw((socket) => socket.end(`HTTP/1.1 ${status} x\r\ncontent-length: 0\r\n\r\n`));
    expect((await probe(http(port))).kind).toBe('failed');
  });

  it('sends GET with the path and query, and the instance as the Host header', async () => {
    const asked: IncomingMessage[] = [];
    const port = await listenHttp((request, response) => {
      asked.push(request);
      response.end('ok');
    });
    expect(await probe(http(port, '/ready?deep=1'))).toEqual(passing);
    expect(asked.map(({ method, url, headers }) => [method, url, headers.host])).toEqual([
      ['GET', '/ready?deep=1', `127.0.0.1:${port}`],
    ]);
  });

  it('does not follow redirects', async () => {
    let elsewhere = 0;
    const target = await listenHttp((_request, response) => {
      elsewhere++;
      response.end();
    });
    const port = await listenHttp((_request, response) =>
      response.writeHead(302, { location: `http://127.0.0.1:${target}/` }).end(),
    );
    expect(await probe(http(port))).toEqual(failing('returned HTTP 302'));
    expect(elsewhere).toBe(0);
  });

  it('ignores proxy environment variables', async () => {
    const before = process.env.http_proxy;
    process.env.http_proxy = `http://127.0.0.1:${await unusedPort()}`;
    cleanups.push(() => {
      if (before === undefined) delete process.env.http_proxy;
      else process.env.http_proxy = before;
    });
    const port = await listenHttp((_request, response) => response.end());
    expect(await probe(http(port))).toEqual(passing);
    const served = new GrpcServer();
    new HealthImplementation({ '': 'SERVING' }).addToServer(served);
    expect(await probe(grpc(await bind(served)))).toEqual(passing);
  });

  it('stops reading an endless body at the size limit', async () => {
    let sent = 0;
    let gone = false;
    const port = await listenHttp((_request, response) => {
      const chunk = Buffer.alloc(64 * 1024);
      const more = () => {
        while (!gone && response.write(chunk)) sent += chunk.length;
      };
      response.on('drain', more).on('close', () => {
        gone = true;
      });
      more();
    });
    expect(await probe(http(port))).toEqual(passing);
    await until('the connection is cut', () => gone);
    expect(sent).toBeLessThan(16 * 1024 * 1024);
  });

  it('fails if the response headers exceed the limit', async () => {
    const port = await listenRaw((socket) => socket.write(`HTTP/1.1 200 OK\r\nx: ${'x'.repeat(20_000)}\r\n\r\n`));
    expect(await probe(http(port))).toEqual(failing('the response headers are too large'));
  });

  it.each([
    ['nothing', ''],
    ['something else', 'SSH-2.0-x\r\n'],
    ['a protocol upgrade', 'HTTP/1.1 101 Switching Protocols\r\nupgrade: x\r\nconnection: upgrade\r\n\r\n'],
  ])('fails if the server sends %s and closes', async (_what, bytes) => {
    const port = await listenRaw((socket) => socket.once('data', () => socket.end(bytes)));
    expect((await probe(http(port))).kind).toBe('failed');
  });

  it('fails with an invalid path', async () => {
    expect((await probe(http(1, '/ä b'))).kind).toBe('failed');
  });

  it('closes its connection and reports nothing when aborted', async () => {
    const ended: Promise<unknown>[] = [];
    const port = await listenRaw((socket) => ended.push(once(socket.resume(), 'close')));
    let results = 0;
    const abort = open(http(port)).run(() => results++);
    await until('it is connected', () => ended.length === 1);
    abort();
    await ended[0];
    expect(results).toBe(0);
  });
});

async function bind(server: GrpcServer): Promise<number> {
  cleanups.push(() => server.forceShutdown());
  return new Promise((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) =>
      error ? reject(error) : resolve(port),
    ),
  );
}

describe('over TLS', () => {
  it('an HTTP check passes with any certificate, and fails without TLS', async () => {
    const texts = await memberTexts(await authority(), 'n1', -1);
    const port = await listen(createHttpsServer(texts, (_request, response) => response.end()));
    expect(await probe({ ...http(port), kind: 'http', path: '/', tls: true })).toEqual(passing);
    expect((await probe(http(port))).kind).toBe('failed');
  });

  it('a gRPC check passes with any certificate', async () => {
    const { cert, key } = await memberTexts(await authority(), 'n1');
    const server = new GrpcServer();
    new HealthImplementation({ '': 'SERVING' }).addToServer(server);
    const pair = { cert_chain: Buffer.from(cert), private_key: Buffer.from(key) };
    const port = await new Promise<number>((resolve, reject) =>
      server.bindAsync('127.0.0.1:0', ServerCredentials.createSsl(null, [pair]), (error, bound) =>
        error ? reject(error) : resolve(bound),
      ),
    );
    cleanups.push(() => server.forceShutdown());
    expect(await probe({ ...grpc(port), kind: 'grpc', service: '', tls: true })).toEqual(passing);
    expect((await probe(grpc(port))).kind).toBe('failed');
  });
});

describe('a gRPC check', () => {
  async function serve(): Promise<{ port: number; health: HealthImplementation; server: GrpcServer }> {
    const server = new GrpcServer();
    const health = new HealthImplementation({ '': 'SERVING', part: 'NOT_SERVING' });
    health.addToServer(server);
    return { port: await bind(server), health, server };
  }

  it('passes while the server or the named service is SERVING', async () => {
    const { port, health } = await serve();
    expect(await probe(grpc(port))).toEqual(passing);
    const part = open(grpc(port, 'part'));
    expect(await run(part)).toEqual(failing('returned NOT_SERVING'));
    health.setStatus('part', 'SERVING');
    expect(await run(part)).toEqual(passing);
  });

  it('fails for an unknown service and for a server without the health service', async () => {
    const { port } = await serve();
    expect(await probe(grpc(port, 'other'))).toEqual(failing(/^returned NOT_FOUND/));
    expect(await probe(grpc(await bind(new GrpcServer())))).toEqual(failing(/^returned UNIMPLEMENTED/));
  });

  it('fails when the connection is refused, and passes once the server is up', async () => {
    const port = await unusedPort();
    const kept = open(grpc(port));
    expect(await run(kept)).toEqual(failing('connection refused'));
    const server = new GrpcServer();
    new HealthImplementation({ '': 'SERVING' }).addToServer(server);
    cleanups.push(() => server.forceShutdown());
    await new Promise<void>((resolve, reject) =>
      server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), (error) =>
        error ? reject(error) : resolve(),
      ),
    );
    expect(await run(kept)).toEqual(passing);
  });

  it('reuses a working connection and reconnects after a failure', async () => {
    const { port: target, health } = await serve();
    let connections = 0;
    const { connect } = await import('node:net');
    const port = await listenRaw((socket) => {
      connections++;
      const onward = connect(target, '127.0.0.1');
      onward.on('error', () => socket.destroy());
      socket.on('close', () => onward.destroy());
      socket.pipe(onward).pipe(socket);
    });
    const kept = open(grpc(port));
    for (let i = 0; i < 3; i++) expect(await run(kept)).toEqual(passing);
    health.setStatus('', 'NOT_SERVING');
    expect(await run(kept)).toEqual(failing('returned NOT_SERVING'));
    expect(connections).toBe(1);
    kept.run(() => {})();
    health.setStatus('', 'SERVING');
    expect(await run(kept)).toEqual(passing);
    expect(connections).toBe(2);
  });

  it.each(['host.1', 'xn--a', '1.2.3.4.x.5', '::1%nowhere'])(
    'of %j, which is invalid in a URL, fails like any unknown host',
    async (host) => {
      const [port = 0] = await freePorts(1);
      expect((await probe({ ...grpc(port), host })).kind).toBe('failed');
      expect((await probe({ ...http(port), host })).kind).toBe('failed');
      expect((await probe(tcp(port, host))).kind).toBe('failed');
    },
  );

  it('sends the instance as the :authority header', async () => {
    const authorities: (string | undefined)[] = [];
    const server = createHttp2Server((request, response) => {
      authorities.push(request.authority);
      response.end();
    });
    cleanups.push(() => server.close());
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    await probe(grpc(port));
    expect(authorities).toEqual([`127.0.0.1:${port}`]);
  });

  it('closes its connection and reports nothing when aborted', async () => {
    const ended: Promise<unknown>[] = [];
    const port = await listenRaw((socket) => ended.push(once(socket.resume(), 'close')));
    let results = 0;
    const abort = open(grpc(port)).run(() => results++);
    await until('it is connected', () => ended.length === 1);
    abort();
    await ended[0];
    expect(results).toBe(0);
  });
});
