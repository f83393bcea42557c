import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { DnsResponse } from './resolver.js';

const lengthBytes = 2;
/**
 * Maximum time that one connection may block the event loop. Clients can pipeline many queries with large responses.
 */
const sliceMs = 5;

/** One DNS-over-TCP connection, which carries any number of length-prefixed messages (RFC 7766). */
export class DnsTcpConnection {
  private unread: Buffer = Buffer.alloc(0);
  /** Set while processing is deferred to a later event loop turn. */
  private yielding = false;

  /**
   * @param respond handles one query. Returning undefined closes the connection, because the peer is not a DNS client.
   * @param now returns monotonic time in milliseconds
   */
  constructor(
    private readonly socket: Socket,
    private readonly respond: (query: Buffer) => DnsResponse,
    private readonly now = () => performance.now(),
  ) {
    socket.setTimeout(limits.dnsIdleMs, () => this.close());
    // A broken connection also emits 'close'. An unhandled 'error' event would crash the process.
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      this.unread = this.unread.length === 0 ? bytes : Buffer.concat([this.unread, bytes]);
      this.work();
    });
    socket.on('drain', () => this.resume());
  }

  close(): void {
    this.socket.destroy();
  }

  /** Responds to every complete query in the buffer, stopping when the socket signals backpressure. */
  private work(): void {
    const until = this.now() + sliceMs;
    while (this.unread.length >= lengthBytes && !this.socket.writableNeedDrain && !this.socket.destroyed) {
      const end = lengthBytes + this.unread.readUInt16BE(0);
      if (this.unread.length < end) return;
      if (this.now() >= until) {
        this.yield();
        return;
      }
      const response = this.respond(this.unread.subarray(lengthBytes, end));
      this.unread = this.unread.subarray(end);
      // Responses may be sent out of order (RFC 7766 §7).
      if (response instanceof Promise) void response.then((bytes) => this.send(bytes));
      else this.send(response);
    }
  }

  private yield(): void {
    this.socket.pause();
    if (this.yielding) return;
    this.yielding = true;
    setImmediate(() => {
      this.yielding = false;
      if (!this.socket.writableNeedDrain) this.resume();
    });
  }

  private resume(): void {
    this.socket.resume();
    this.work();
  }

  private send(response: Buffer | undefined): void {
    if (!response) this.close();
    else if (this.socket.writable) this.write(response);
  }

  private write(respond: Buffer): void {
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt16BE(respond.length);
    // Use a single write, because some resolvers expect the length and the message together (RFC 7766 §8).
    if (!this.socket.write(Buffer.concat([length, respond]))) this.socket.pause();
  }
}
