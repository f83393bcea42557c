/** A member with a low open file limit and more connections than it can hold. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster, type TestMember } from '../support/cluster.js';
import { until } from '../support/until.js';

const openFiles = 256;
let cluster: TestCluster;
let member: TestMember;
const idle: Socket[] = [];

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1, dns: true, openFiles });
  [member] = cluster.members as [TestMember];
}, 120_000);
afterAll(async () => {
  for (const socket of idle) socket.destroy();
  await cluster.stop();
});

/** Opens connections that send nothing, or only `first`. */
async function connectIdle(address: string, count: number, first = ''): Promise<void> {
  const [host, port] = address.split(':') as [string, string];
  const connected = Array.from({ length: count }, () => {
    const socket = connect(Number(port), host);
    idle.push(socket);
    return new Promise<void>((resolve) => {
      socket
        .on('error', () => resolve())
        .once('connect', () => {
          socket.write(first);
          resolve();
        });
    });
  });
  await Promise.all(connected);
}

/** Fetches a page over a new connection. fetch() can hang on a connection that is closed right after it is accepted. */
async function pageOf(url: string): Promise<string> {
  const request = get(url, { agent: false, timeout: 5_000 });
  request.once('timeout', () => request.destroy(new Error('no answer')));
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`answered with ${response.statusCode}`);
  return text(response);
}

async function metric(name: string): Promise<number> {
  // During a flood this connection may be evicted before its request is read, so retry.
  const page = await until('the metrics are served', async () => {
    return await pageOf(`http://${member.client}/metrics`).catch(() => undefined);
  });
  return Number(new RegExp(`^${name.replaceAll(/[{}]/g, '\\$&')} (\\S+)$`, 'm').exec(page)?.[1]);
}

it('warns at startup about a low open file limit', () => {
  expect(cluster.output('n1')).toMatch(
    /the open file limit is only 256, which allows 96 client connections.*ulimit -n/,
  );
});

it('keeps serving active clients with 300 idle connections to each port', async () => {
  const client = cluster.client();
  await client.config.put('app/before', '1');
  const view = client.config.view({ namespace: 'app' });
  await view.ready();

  const request = 'GET /version HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n';
  const floods = [
    [member.client, ''],
    [member.client, request],
    [member.peer, ''],
    [member.dns ?? '', ''],
  ] as const;
  for (const [number, [address, first]] of floods.entries()) {
    await connectIdle(address, 300, first);
    await client.config.put(`app/${number}`, '1');
    // A new client gets in too, because it sends a request.
    await cluster.client().config.put(`app/new-${number}`, '1');
  }
  await until('the watch has caught up', () => view.current.has('new-3'));

  expect(await metric('process_max_fds')).toBe(openFiles);
  expect(await metric('quorate_connections_room_used')).toBeLessThanOrEqual(96);
  expect(await metric('quorate_connections_closed_total{cause="silent"}')).toBeGreaterThan(300);
  expect(cluster.output('n1').match(/reached the limit of 96 connections/g)).toHaveLength(1);
  expect(await cluster.signal('n1', 'SIGTERM')).toBe(0);
}, 120_000);
