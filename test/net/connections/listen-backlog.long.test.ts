import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { ListenBacklog } from '../../../src/net/connections/listen-backlog.js';

const nothing = new Int32Array(new SharedArrayBuffer(4));

/** Opens a port that needs 10 ms for each connection. */
async function slowPort() {
  const port = { number: 0, accepted: 0, isSlow: false, reported: new Set<number>() };
  const backlog = new ListenBacklog(
    () => server.address() as AddressInfo,
    (sinceMs) => {
      port.isSlow = true;
      port.reported.add(sinceMs);
    },
  );
  const server = createServer((socket) => {
    port.accepted++;
    backlog.onConnection();
    socket.on('error', () => {}).resume();
    Atomics.wait(nothing, 0, 0, 10);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  port.number = (server.address() as AddressInfo).port;
  return port;
}

const visit = (port: number) => once(connect(port, '127.0.0.1').resume().end(), 'close');

test('reports a long backlog, but not a steady stream of connections that are accepted promptly', async () => {
  const port = await slowPort();
  let visits = 0;
  const keepVisiting = async () => {
    // Stop once the port has probed itself twice.
    while (port.accepted - visits < 2 && visits < 1_000) {
      visits++;
      await visit(port.number);
    }
  };
  await Promise.all(Array.from({ length: 8 }, keepVisiting));
  expect(port.isSlow).toBe(false);

  await Promise.all(Array.from({ length: 150 }, () => visit(port.number)));
  expect(port.isSlow).toBe(true);
});

test('never vouches for a connection that is still waiting', async () => {
  const port = await slowPort();
  const keepVisiting = async () => {
    for (let visits = 0; port.reported.size < 2 && visits < 20; visits++) {
      const visited = visit(port.number);
      await nextTurn();
      const dialedAt = performance.now();
      await visited;
      expect(Math.max(...port.reported)).toBeLessThan(dialedAt);
    }
  };
  await Promise.all(Array.from({ length: 80 }, keepVisiting));
  expect(port.reported.size).toBeGreaterThan(1);
});

test('does not probe because of a single long turn', async () => {
  const address = vi.fn();
  const backlog = new ListenBacklog(address, () => {});
  backlog.onConnection();
  Atomics.wait(nothing, 0, 0, limits.slowAcceptMs + 10);
  await nextTurn();
  expect(address).not.toHaveBeenCalled();
});
