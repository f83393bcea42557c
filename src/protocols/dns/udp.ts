import type { Socket } from 'node:dgram';
import type { DnsResponse } from './resolver.js';

/** How many queries can wait for a member that is starting. */
const maxHeld = 1_000;
const pollMs = 50;

/**
 * Serves DNS queries on a UDP socket.
 * @param isStarting true while queries should wait. Some resolvers try another server after a timeout, but not after
 * SERVFAIL.
 */
export function serveDatagrams(
  socket: Socket,
  respond: (query: Buffer, from: string) => DnsResponse,
  isStarting = (): boolean => false,
): void {
  let held = 0;
  let isClosed = false;
  socket.on('close', () => {
    isClosed = true;
  });
  const send = (bytes: Buffer | undefined, address: string, port: number): void => {
    // Ignore send errors, because the client retries.
    if (bytes && !isClosed) socket.send(bytes, port, address, () => {});
  };
  const serve = (query: Buffer, address: string, port: number): void => {
    if (isStarting() && held < maxHeld) {
      held++;
      setTimeout(() => {
        held--;
        if (!isClosed) serve(query, address, port);
      }, pollMs).unref();
      return;
    }
    const response = respond(query, address);
    if (response instanceof Promise) void response.then((bytes) => send(bytes, address, port));
    else send(response, address, port);
  };
  socket.on('message', (query, { address, port }) => {
    // Source port 0 means that no reply is expected (RFC 768), and sending to it would throw.
    if (port !== 0) serve(query, address, port);
  });
}
