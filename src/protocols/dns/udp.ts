import type { Socket } from 'node:dgram';

/** Serves DNS queries on a UDP socket. */
export function serveDatagrams(socket: Socket, respond: (query: Buffer, from: string) => Buffer | undefined): void {
  socket.on('message', (query, { address, port }) => {
    // Source port 0 means that no reply is expected (RFC 768), and sending to it would throw.
    if (port === 0) return;
    const bytes = respond(query, address);
    // Ignore send errors, because the client retries.
    if (bytes) socket.send(bytes, port, address, () => {});
  });
}
