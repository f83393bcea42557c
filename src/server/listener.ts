import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { limits } from '../base/limits.js';
import { isLoopback } from '../base/settings/address.js';
import { portError } from '../base/system/port-error.js';
import type { Connections, Slot } from '../net/connections/connections.js';
import { ListenBacklog } from '../net/connections/listen-backlog.js';

/** Total bytes across all connections since startup. */
export type Traffic = Readonly<Record<'received' | 'sent', number>>;

/** Listens on the client port and passes each connection on as soon as it is accepted. */
export class Listener {
  private readonly server: Server;
  /** The open sockets, with the bytes already counted for each. */
  private readonly sockets = new Map<Socket, Traffic>();
  private readonly counted = { received: 0, sent: 0 };
  /** True if the listener is bound to a loopback address. Valid after open(). */
  onLoopback = false;

  /**
   * @param address host:port, with an IPv6 host in brackets; port 0 picks a free port
   * @param servesLeases false if no request on this port can renew a lease, so that a wait there raises no alarm
   */
  constructor(
    private readonly address: string,
    private readonly all: Connections,
    onConnection: (socket: Socket, slot: Slot) => void,
    { servesLeases = true } = {},
  ) {
    const backlog = new ListenBacklog(
      () => (this.server.listening ? (this.server.address() as AddressInfo) : undefined),
      (sinceMs) => all.onSlowAccepts?.(sinceMs),
    );
    this.server = createServer((socket) => {
      if (servesLeases) backlog.onConnection();
      this.sockets.set(socket, { received: 0, sent: 0 });
      socket.on('close', () => {
        this.count(socket);
        this.sockets.delete(socket);
      });
      // The socket's reader handles failures. Without a listener, the 'error' event would crash the process.
      socket.on('error', () => {});
      onConnection(socket, all.enter(socket));
    });
  }

  /** The bound port. */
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

  /** @throws FatalError PORT if the address cannot be bound */
  open(name = 'client'): Promise<void> {
    const { host, port } = splitAddress(this.address);
    return new Promise((resolve, reject) => {
      const onError = (error: NodeJS.ErrnoException): void => reject(portError(name, this.address, error));
      this.server.once('error', onError);
      this.server.listen({ host, port, backlog: limits.listenBacklog }, () => {
        this.server.off('error', onError);
        // An accept error, such as EMFILE, loses one connection but leaves the port open.
        this.server.on('error', (error) => this.all.onPortError(error));
        this.onLoopback = isLoopback((this.server.address() as AddressInfo).address);
        resolve();
      });
    });
  }

  /** Stops accepting connections. Open connections are not affected. */
  close(): void {
    if (this.server.listening) this.server.close();
  }

  /** Stops accepting connections and destroys the open ones. */
  destroy(): void {
    this.close();
    for (const socket of this.sockets.keys()) socket.destroy();
  }

  private count(socket: Socket): void {
    const before = this.sockets.get(socket);
    if (!before) return;
    // bytesWritten drops unsent data when a socket is destroyed, but counters must never decrease.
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
