/** The client's transports against a member's server, on distant and on thin links, in virtual time. */
import { createSecureServer } from 'node:http2';
import { describe, expect, it, onTestFinished } from 'vitest';
import { grpcJsTransport } from '../../../src/client/connection/grpc-js-transport.js';
import type { TlsOptions } from '../../../src/client/connection/tls.js';
import type { OpenTransport } from '../../../src/client/connection/transport.js';
import { defaultTuning } from '../../../src/client/options.js';
import { lightTransport } from '../../../src/terminal/connect/light-transport.js';
import { clusterService } from '../../../src/wire/proto/gen/quorate.js';
import { Link } from '../../chaos/link.js';
import { call, echo, method, serve, transports } from '../../client/connection/http2-server.js';
import { authority, memberTexts } from '../../support/certificates.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { freezeTime, timeUntil } from '../../support/virtual-time.js';

const MiB = 2 ** 20;

async function through(port: number, openTransport: OpenTransport, tls?: TlsOptions) {
  const link = new Link(port);
  const transport = openTransport(`127.0.0.1:${await link.open()}`, tls, defaultTuning);
  onTestFinished(() => {
    transport.close();
    link.close();
  });
  return { link, transport };
}

/** The server responds with as many bytes as the request says. */
async function connect(openTransport = grpcJsTransport) {
  const member = await TestGrpcServer.start();
  onTestFinished(() => member.stop());
  member.server.register(method.path, {
    kind: 'unary',
    onCall: (request, call) => call.respond(null, Buffer.alloc(Number(request.toString()))),
  });
  freezeTime();
  const { link, transport } = await through(member.port, openTransport);
  const fetch = (bytes: number) => call(transport, Buffer.from(String(bytes)), 600_000);
  const timeOf = (bytes: number, stepMs?: number) => {
    let isDone = false;
    void fetch(bytes).then(() => {
      isDone = true;
    });
    return timeUntil(() => isDone, 60_000, stepMs);
  };
  await fetch(1);
  return { member, link, transport, fetch, timeOf };
}

describe("a member's pacing", () => {
  it('lets 2 MiB cross a fast link in a few round trips', async () => {
    const { link, timeOf } = await connect();
    link.slow(40, 0);
    expect((await timeOf(2 * MiB, 5)) / 80).toBeLessThanOrEqual(7);
  });

  it.each([
    ['256 kbit/s', 32_000, 3_000],
    ['1 Mbit/s', 125_000, 1_000],
    ['10 Mbit/s', 1_250_000, 1_000],
  ])('queues little ahead of a small response at %s, and fills the link', async (_rate, bytesPerSecond, waitMs) => {
    const { link, fetch, timeOf } = await connect();
    link.slow(40, 0);
    link.throttle(bytesPerSecond);
    const startedAt = performance.now();
    let tookMs = 0;
    const bytes = Math.min(3 * MiB, 12 * bytesPerSecond);
    void fetch(bytes).then(() => {
      tookMs = performance.now() - startedAt;
    });
    while (tookMs === 0) expect(await timeOf(1, 20)).toBeLessThanOrEqual(waitMs);
    expect(tookMs).toBeLessThan((1_200 * bytes) / bytesPerSecond + 200);
  });

  it('does not take quickly acknowledged small responses for a fast link', async () => {
    const { link, fetch, timeOf } = await connect();
    link.throttle(125_000);
    for (let calls = 0; calls < 40; calls++) await timeOf(2_000, 100);
    fetch(MiB).catch(() => {});
    await timeUntil(() => false, 100);
    expect(await timeOf(1)).toBeLessThanOrEqual(1_000);
  });
});

describe('the window of the light transport', () => {
  it.each([
    [clusterService.snapshot.path, 8 * MiB],
    ['/s/stream', MiB],
  ])('lets a member send ahead on %s', async (path, windowBytes) => {
    const { member, transport } = await connect(lightTransport);
    member.server.register(path, {
      kind: 'serverStream',
      onCall: (_request, call) => call.send(Buffer.alloc(9 * MiB)),
    });
    const stream = transport.serverStream({ ...method, path }, Buffer.alloc(0), {});
    stream.on('error', () => {});
    stream.pause();
    const sentMiB = () => Math.floor((member.sockets[0]?.bytesWritten ?? 0) / MiB);
    await timeUntil(() => false, 100, 1);
    expect(sentMiB()).toBe(windowBytes / MiB);
  });
});

it.each(transports)('%s counts the bytes of a response that is arriving over TLS', async (_name, openTransport) => {
  const ca = await authority();
  const address = await serve(echo, createSecureServer(await memberTexts(ca, 'n1')));
  freezeTime();
  const { link, transport } = await through(Number(address.split(':')[1]), openTransport, { ca: ca.cert });
  await call(transport);
  // The handshake does not count.
  expect(transport.bytesRead).toBeLessThan(512);
  link.throttle(125_000);
  call(transport, Buffer.alloc(MiB)).catch(() => {});
  expect(await timeUntil(() => transport.bytesRead > 16 * 1024, 5_000)).toBeLessThan(1_000);
});
