import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { isLoopback } from '../base/address.js';
import { limits } from '../base/limits.js';
import { portError } from '../base/port-error.js';
import type { Connections, Slot } from '../net/connections/connections.js';

/** Bytes of all connections since the start. */
export type Traffic = Readonly<Record<'received' | 'sent', number>>;

/** The client port. Hands every connection on as soon as it is accepted. */
export class Listener {
  private readonly server: Server;
  /** With what is counted of each. */
  private readonly sockets = new Map<Socket, Traffic>();
  private readonly counted = { received: 0, sent: 0 };
  /** Only this machine can connect. Known once it is open. */
  onLoopback = false;

  /** @param address host:port, an IPv6 host in brackets; port 0 lets the system choose */
  constructor(
    private readonly address: string,
    private readonly all: Connections,
    onConnection: (socket: Socket, slot: Slot) => void,
  ) {
    this.server = createServer((socket) => {
      this.sockets.set(socket, { received: 0, sent: 0 });
      socket.on('close', () => {
        this.count(socket);
        this.sockets.delete(socket);
      });
      // A connection that breaks also tells its reader; unheard, the event would end the process.
      socket.on('error', () => {});
      onConnection(socket, all.enter(socket));
    });
  }

  /** The port that is bound. */
  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  get connections(): number {
    return this.sockets.size;
  }

  traffic(): Traffic {
    for (const socket of this.sockets.keys()) this.count(socket);
    return { ...this.counted };
  }

  /** @throws FatalError PORT when the address cannot be bound */
  open(name = 'client'): Promise<void> {
    const { host, port } = splitAddress(this.address);
    return new Promise((resolve, reject) => {
      const onError = (error: NodeJS.ErrnoException): void => reject(portError(name, this.address, error));
      this.server.once('error', onError);
      this.server.listen({ host, port, backlog: limits.waitingConnections }, () => {
        this.server.off('error', onError);
        // Such as too many open files: the one connection is lost, the port stays.
        this.server.on('error', (error) => this.all.onPortError(error));
        this.onLoopback = isLoopback((this.server.address() as AddressInfo).address);
        resolve();
      });
    });
  }

  /** Accepts nothing more; connections that are open stay open. */
  close(): void {
    if (this.server.listening) this.server.close();
  }

  /** Cuts all connections. */
  destroy(): void {
    this.close();
    for (const socket of this.sockets.keys()) socket.destroy();
  }

  private count(socket: Socket): void {
    const before = this.sockets.get(socket);
    if (!before) return;
    // A connection that is cut takes back what it had not sent yet, and counters must not fall.
    const now = { received: socket.bytesRead, sent: Math.max(before.sent, socket.bytesWritten) };
    this.counted.received += now.received - before.received;
    this.counted.sent += now.sent - before.sent;
    this.sockets.set(socket, now);
  }
}

function splitAddress(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(address.slice(colon + 1)) };
}
