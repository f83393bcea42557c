import type { Socket } from 'node:net';

/** Counts the bytes that a transport's sockets have read. */
export class ByteCounter {
  private readonly sockets = new Set<Socket>();
  private closedBytes = 0;

  /** @param socket must count the bytes after decryption, so that a TLS handshake is not a response */
  add<Added extends Socket>(socket: Added): Added {
    this.sockets.add(socket);
    return socket.once('close', () => {
      this.sockets.delete(socket);
      this.closedBytes += socket.bytesRead;
    });
  }

  get total(): number {
    let total = this.closedBytes;
    for (const { bytesRead } of this.sockets) total += bytesRead;
    return total;
  }
}
