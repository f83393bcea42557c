import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { ConnectionPacer } from '../../../src/net/connections/pacer.js';
import { PortSecurity } from '../../../src/net/tls/port-security.js';

test('a port serves a burst of first requests over several turns, and loses no bytes', async () => {
  const security = new PortSecurity({ port: 'client', tls: undefined, log: silentLog });
  let accepted = 0;
  let served = 0;
  const server = createServer((socket) => {
    accepted++;
    security.accept(socket, (plain) => {
      served++;
      plain.pipe(plain);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const clients = Array.from({ length: 100 }, () => connect((server.address() as AddressInfo).port, '127.0.0.1'));
  onTestFinished(() => {
    for (const client of clients) client.destroy();
    server.close();
  });
  await expect.poll(() => accepted).toBe(clients.length);

  const echoes = clients.map((client, i) => client.end(`GET /${i}`).toArray());
  while (served < clients.length) {
    const before = served;
    await nextTurn();
    // This loop's turns and the pacer's can overlap.
    expect(served - before).toBeLessThanOrEqual(2 * limits.newConnectionsPerTurn);
  }
  expect((await Promise.all(echoes)).map(String)).toEqual(clients.map((_, i) => `GET /${i}`));
});

test('keeps the order of arrival, skips closed connections, and reports a long wait', async () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const onSlow = vi.fn();
  const pacer = new ConnectionPacer(onSlow);
  const sockets = Array.from({ length: 120 }, () => new Socket());
  const served: number[] = [];
  for (const [i, socket] of sockets.entries()) pacer.add(socket, () => served.push(i));
  sockets[40]?.destroy();
  expect(served).toHaveLength(32);
  await nextTurn();
  expect(served).toHaveLength(64);
  expect(onSlow).not.toHaveBeenCalled();
  now.mockReturnValue(limits.slowAcceptMs);
  await nextTurn();
  await nextTurn();
  expect(onSlow).toHaveBeenCalledExactlyOnceWith(0);
  expect(served).toEqual([...sockets.keys()].filter((i) => i !== 40));
});

test.each([
  { waitMs: limits.connectPatienceMs, servedUntil: 100 },
  { waitMs: limits.connectPatienceMs + 1, servedUntil: 0 },
])('after a wait of $waitMs ms, vouches for the connections before $servedUntil', async ({ waitMs, servedUntil }) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const onSlow = vi.fn();
  const pacer = new ConnectionPacer(onSlow);
  for (let i = 0; i < 3 * limits.newConnectionsPerTurn; i++) {
    now.mockReturnValue(i < 2 * limits.newConnectionsPerTurn ? 0 : 100);
    pacer.add(new Socket(), () => {});
  }
  now.mockReturnValue(100 + waitMs);
  await nextTurn();
  expect(onSlow).toHaveBeenCalledExactlyOnceWith(servedUntil);
});
