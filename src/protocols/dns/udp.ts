import type { Socket } from 'node:dgram';

/** Answers the queries that come to a socket. */
export function answerDatagrams(socket: Socket, answer: (query: Buffer, from: string) => Buffer | undefined): void {
  socket.on('message', (query, { address, port }) => {
    // Port 0 is a caller that wants no answer (RFC 768), and the socket would throw.
    if (port === 0) return;
    const bytes = answer(query, address);
    // Whoever does not get it asks again.
    if (bytes) socket.send(bytes, port, address, () => {});
  });
}
