import { once } from 'node:events';
import type { Server, Socket } from 'node:net';

/** Listens on loopback. Returns the function that closes the server with all its connections. */
export async function listen(server: Server, port: number): Promise<() => void> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    // Members may close a connection at any time.
    socket.on('error', () => {}).on('close', () => sockets.delete(socket));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
}

/** Repeats the items of a list forever. */
export function* cycle<T>(items: readonly T[]): Generator<T, never> {
  for (;;) yield* items;
}
