/** When a client dials a member that has failed, in virtual time. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { grpcJsTransport } from '../../../src/client/connection/grpc-js-transport.js';
import type { OpenTransport, Transport } from '../../../src/client/connection/transport.js';
import { type CallFailure, failureOf, mayHaveBeenApplied } from '../../../src/client/errors.js';
import { defaultTuning } from '../../../src/client/options.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { freePort } from '../../support/ports.js';
import { freezeTime, untilWithin } from '../../support/virtual-time.js';
import { FakeCluster } from '../fake-server.js';
import { call, echo, hello, method, serve, transports } from './http2-server.js';

const { reconnectStartMs, reconnectCapMs, redialWaitMs } = defaultTuning;

/** Returns a transport whose first call has failed, and its server, which counts the dials. */
async function afterFailure(open: OpenTransport) {
  freezeTime();
  const [port, target] = [await freePort(), Number((await serve(echo)).split(':')[1])];
  const [sockets, held] = [[] as Socket[], [] as Socket[]];
  const relay = (socket: Socket) => socket.pipe(connect(target, '127.0.0.1').on('error', () => {})).pipe(socket);
  const member = {
    state: 'down' as 'down' | 'silent' | 'up',
    dials: 0,
    start() {
      member.state = 'up';
      for (const socket of held.splice(0)) relay(socket);
    },
    stop() {
      member.state = 'down';
      for (const socket of sockets) socket.destroy();
    },
  };
  const server = createServer((socket) => {
    member.dials++;
    sockets.push(socket.on('error', () => {}));
    if (member.state === 'down') socket.destroy();
    else if (member.state === 'silent') held.push(socket);
    else relay(socket);
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const transport = open(`127.0.0.1:${port}`, undefined, defaultTuning);
  onTestFinished(() => {
    transport.close();
    member.stop();
    server.close();
  });
  await expect(call(transport)).rejects.toThrow();
  return { transport, member };
}

/** Advances time in steps, between which a dial can arrive. */
async function pass(ms: number): Promise<void> {
  for (let step = 0; step < 20; step++) {
    vi.advanceTimersByTime(ms / 20);
    await delay(2);
  }
}

async function failsWithin(ms: number, transport: Transport): Promise<CallFailure | undefined> {
  let failure: CallFailure | undefined;
  call(transport).catch((error: CallFailure) => (failure = error));
  await untilWithin(ms, 'the call fails', () => failure !== undefined);
  return failure;
}

describe.each(transports)('%s', (_name, open) => {
  it('dials again only for a call, which then succeeds at its first attempt', async () => {
    const { transport, member } = await afterFailure(open);
    await pass(10_000);
    member.start();
    await pass(10_000);
    expect(member.dials).toBe(1);
    expect(await call(transport)).toEqual(hello);
  });

  it('does not dial after it was closed during its backoff', async () => {
    const { transport, member } = await afterFailure(open);
    transport.close();
    await pass(10_000);
    expect(member.dials).toBe(1);
  });

  it('backs off however many calls fail, and starts over after a connection', async () => {
    const { transport, member } = await afterFailure(open);
    for (let ms = 0; ms < 3_000; ms += 25) {
      await expect(call(transport)).rejects.toThrow();
      vi.advanceTimersByTime(25);
    }
    // At 0, 50, 150, 350 and 750 ms, and then every 500 ms.
    expect(member.dials).toBe(9);
    member.start();
    vi.advanceTimersByTime(reconnectCapMs);
    expect(await call(transport)).toEqual(hello);

    member.stop();
    while (member.dials < 11) await expect(call(transport)).rejects.toThrow();
    member.start();
    vi.advanceTimersByTime(reconnectStartMs);
    expect(await call(transport)).toEqual(hello);
  });
});

describe('with grpc-js, a server that has failed and is now silent', () => {
  async function silent() {
    const { transport, member } = await afterFailure(grpcJsTransport);
    member.state = 'silent';
    await pass(10_000);
    return { transport, member };
  }

  it('delays calls only briefly, and is used once it responds', async () => {
    const { transport, member } = await silent();
    const failure = await failsWithin(redialWaitMs, transport);
    expect(failure && mayHaveBeenApplied(failureOf(failure, ''))).toBe(false);
    await failsWithin(20, transport);
    member.start();
    expect(await call(transport)).toEqual(hello);
    expect(member.dials).toBe(2);
  });

  it('does not fail a call that it has received, or one that no other server can take', async () => {
    const { transport, member } = await silent();
    const pinned = new Promise((resolve) => {
      transport.unary(method, hello, {}, Date.now() + 60_000, (failure, reply) => resolve(failure ?? reply), true);
    });
    await pass(4 * redialWaitMs);
    const stream = transport.duplexStream(method, {});
    const replies = stream[Symbol.asyncIterator]();
    member.start();
    expect(await pinned).toEqual(hello);
    await pass(4 * redialWaitMs);
    stream.write(hello);
    expect((await replies.next()).value).toEqual(hello);
  });
});

it('sends the first keep-alive to the member that it has moved to since the registration', async () => {
  const cluster = await FakeCluster.start(2);
  onTestFinished(() => cluster.stop());
  freezeTime();
  const [ttlMs, renewedAt] = [30_000, [] as number[]];
  for (const [at, member] of cluster.members.entries()) {
    member.onUnary(registryService.register, (_, call) => call.respond({ lease: 'a1', ttlMs }));
    member.onUnary(registryService.listServices, (_, call) => (at === 0 ? call.fail(14, 'down') : call.respond({})));
    member.onKeepAlive(({ lease }, stream) => {
      renewedAt.push(at);
      stream.write({ lease, ttlMs });
    });
  }
  const { registry } = cluster.client({}, { closeMs: 1 });
  await registry.register({ namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 });
  await registry.listServices('prod');
  await untilWithin(ttlMs / 3, 'the lease is renewed', () => renewedAt.length > 0);
  expect(renewedAt).toEqual([1]);
});
