/** A client that stops reading holds a bounded amount of a member's memory, on every stream. */
import type { IncomingMessage } from 'node:http';
import { afterEach, expect, it, vi } from 'vitest';
import { HttpServer } from '../../../../src/server/http/http-server.js';
import { liveBytes } from '../../../support/live-bytes.js';
import { until } from '../../../support/until.js';
import { head, MiB } from '../fixture.js';
import { pausedSocket, type StalledClient } from './clients.js';
import { idle, offeredBytes, startMember } from './member.js';
import { rpcScenarios } from './rpc-scenarios.js';
import { socketScenarios } from './socket-scenarios.js';
import { servedStreams } from './streams.js';

const scenarios = [...rpcScenarios, ...socketScenarios];

/** The streams that have no scenario here, and why. */
const exceptions: Readonly<Record<string, string>> = {
  '/grpc.health.v1.Health/Watch': 'It sends 7 bytes when the serving status changes, which count as response buffers.',
  '/quorate.internal.Peer/Exchange': 'replica/transport/grpc.isolated.long.test.ts covers its send queue.',
  '/quorate.internal.Peer/InstallSnapshot': 'replica/snapshots/stalls.medium.test.ts covers both ends.',
  '/quorate.v1.LockService/Watch': 'It sends three short states, and heartbeats only while its queue has room.',
  'src/member/reset-listener.ts': 'It sends one short message on a local socket, which has an idle timeout.',
  'src/net/grpc/session.ts': 'It only closes the socket.',
  'src/net/tls/connection-rejector.ts': 'It sends one short error.',
  'src/protocols/console/console.ts': 'All responses share the same files, which stay in memory anyway.',
  'src/protocols/consul/dedicated-port.ts': 'It sends one short error.',
  'src/protocols/dns/tcp.ts': 'protocols/dns/tcp.test.ts covers its backpressure.',
  'src/protocols/dns/udp.ts': 'UDP does not wait for the client.',
  'src/protocols/etcd/json/http-exchange.ts': 'The gateway scenarios cover it.',
  'src/protocols/etcd/json/web-socket-exchange.ts': 'The WebSocket scenarios cover it.',
  'src/protocols/eureka/peers/peer-response.ts': 'It reads a response of another server.',
  'src/protocols/quorate/http/event-stream.ts': 'The scenario for GET /events covers it.',
  'src/protocols/zookeeper/zookeeper.ts': 'The response to a four-letter word counts as response buffers, for 10 s.',
  'src/server/http/cors.ts': 'It sends only headers.',
  'src/server/http/http-server.ts': 'It sends one short error.',
  'src/server/http/misdirected-grpc.ts': 'It sends one short error.',
  'src/server/http/unread-responses.ts': 'It writes the bodies of http-call.ts, whose scenarios cover it.',
};

/** A full queue and one more message. */
const defaultMaxBytes = 4 * MiB;
/** Memory that is not unread output: the stream's unread requests, its watches, and the test's own client. */
const otherBytes = 5 * MiB;

afterEach(() => void vi.restoreAllMocks());

it('has a scenario or an exception for every stream, and for nothing else', async () => {
  const covered = [...new Set(scenarios.map(({ stream }) => stream)), ...Object.keys(exceptions)];
  expect(covered.sort()).toEqual(await servedStreams());
});

it.each(scenarios.map((each) => [each.stream, each.what, each] as const))(
  '%s is bounded while %s',
  async (_stream, _what, { stall, maxBytes = defaultMaxBytes }) => {
    const member = await startMember();
    const { replica, budgets, chargedBytes } = member;
    let client: StalledClient | undefined = await stall(member);
    const isUnread = async () => idle().then(() => chargedBytes() > 0);
    await until('the unread output counts as response buffers', isUnread);
    const whileStalled = await liveBytes();
    const charged = chargedBytes();
    expect(client.isOpen()).toBe(true);

    client.close();
    client = undefined;
    const held = () => [
      chargedBytes(),
      budgets.requests.bytes,
      budgets.calls.bytes,
      replica.hub.size,
      replica.openSnapshots,
    ];
    await expect.poll(held).toEqual([0, 0, 0, 0, 0]);
    const freed = whileStalled - (await liveBytes());
    // The charge can overestimate the memory, and memory that a cache shares is not freed.
    expect(Math.min(charged, freed)).toBeLessThan(maxBytes);
    expect(freed).toBeLessThan(charged + otherBytes);
  },
);

it('stops reading a request body whose socket was resumed and paused in one tick', async () => {
  const routes = vi.spyOn(HttpServer.prototype, 'route');
  const { port } = await startMember();
  let body: IncomingMessage | undefined;
  (routes.mock.contexts.at(0) as HttpServer).route('POST', '/unread', (request) => {
    body = request;
    request.socket.pause().resume().pause();
  });
  const client = pausedSocket(
    port,
    head('POST /unread', `content-length: ${offeredBytes}`),
    Buffer.alloc(offeredBytes),
  );
  const unread = await until('the request has arrived', () => body);
  await idle();
  expect(unread.readableLength).toBeLessThan(MiB);
  client.close();
});
