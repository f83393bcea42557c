import { networkInterfaces } from 'node:os';
import { describe, expect, it } from 'vitest';
import { platform } from '../../../src/base/system/platform.js';
import { selectorFor, waitForEmptyBacklog } from '../../../src/programs/run/backlog.js';
import { freePort } from '../../../src/testing/ports.js';
import { startBusyServer } from '../../support/busy-server.js';

const loopback = Object.values(networkInterfaces())
  .flat()
  .flatMap((each) => (each?.internal ? [each.address] : []));
const hasIPv6 = loopback.includes('::1');

describe.runIf(platform.hasProcFs)('waitForEmptyBacklog', () => {
  it.each(loopback)('counts the connections that a server on %s has not accepted in time', async (host) => {
    const server = await startBusyServer(11, host);
    expect(await waitForEmptyBacklog({ host, port: server.port }, 100)).toBe(11);
    server.release();
    expect(await waitForEmptyBacklog({ host, port: server.port }, 60_000)).toBe(0);
    expect(server.isAccepting()).toBe(true);
  });

  it('ignores the backlog of another port', async () => {
    const [, idle] = await Promise.all([startBusyServer(1), startBusyServer(0)]);
    expect(await waitForEmptyBacklog({ host: '127.0.0.1', port: idle.port }, 60_000)).toBe(0);
  });

  // The first server has 1 queued connection, and the second has 2.
  it.for<[advertised: string, servers: string[], queued: number]>([
    ['127.0.0.1', ['127.0.0.1', '127.0.0.2'], 1],
    ['127.0.0.1', ['127.0.0.2'], 0],
    ['127.0.0.2', ['::ffff:127.0.0.1', '::ffff:127.0.0.2'], 2],
    ['[0:0:0:0:0:0:0:1]', ['::1', '127.0.0.1'], 1],
    ['localhost', ['127.0.0.1', '127.0.0.2'], 1],
  ])('for an instance on %s, and servers with its port on %j, counts %i', async ([host, servers, queued], { skip }) => {
    if (!hasIPv6 && servers.some((each) => each.includes(':'))) skip();
    const port = await freePort();
    for (const [i, each] of servers.entries()) await startBusyServer(i + 1, each, port);
    expect(await waitForEmptyBacklog({ host, port }, 0)).toBe(queued);
  });
});

it.each([
  ['127.0.0.1', ['0.0.0.0', '::1'], ['0.0.0.0']],
  ['127.0.0.1', ['::'], ['::']],
  ['127.0.0.1', ['::', '0.0.0.0'], ['0.0.0.0']],
  ['127.0.0.1', ['::', '127.0.0.1', '127.0.0.1'], ['127.0.0.1', '127.0.0.1']],
  ['::ffff:127.0.0.2', ['127.0.0.1', '127.0.0.2'], ['127.0.0.2']],
  ['::1', ['0.0.0.0'], []],
  ['::1', ['0.0.0.0', '::'], ['::']],
  // Behind NAT, the advertised address does not identify the listener.
  ['203.0.113.7', ['127.0.0.1', '::1'], ['127.0.0.1', '::1']],
  ['203.0.113.7', ['0.0.0.0', '::1'], ['0.0.0.0']],
])('connections to %s, with listeners on %j, reach %j', async (host, addresses, selected) => {
  const select = await selectorFor(host);
  expect(select(addresses.map((address) => ({ address, queued: 1 }))).map(({ address }) => address)).toEqual(selected);
});
