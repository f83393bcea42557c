/** Serves simulated sockets with the members' real HTTP/2 and gRPC code, which includes their pacing and GOAWAY. */
import type { Socket } from 'node:net';
import { limits } from '../../../src/base/limits.js';
import type { Method } from '../../../src/net/grpc/call.js';
import { Connection, type ConnectionOptions } from '../../../src/net/grpc/connection.js';
import type { SimulatedSocket } from './socket.js';

const options: ConnectionOptions = {
  messageBytes: limits.clientMessageBytes,
  windowBytes: limits.clientWindowBytes,
  streams: limits.streamsPerConnection,
  keepaliveTimeMs: 30_000,
  keepaliveTimeoutMs: 10_000,
  slowPeerMs: 300_000,
  onBug: (thrown) => {
    throw thrown;
  },
};

export class Listener {
  private readonly open = new Map<SimulatedSocket, Connection | undefined>();

  constructor(
    private readonly methods: ReadonlyMap<string, Method>,
    private readonly Session: typeof Connection = Connection,
  ) {}

  get connections(): Connection[] {
    return [...this.open.values()].filter((connection) => connection !== undefined);
  }

  /** The kernel has accepted a connection. The server sees it at the next `poll()`. */
  enqueue(socket: SimulatedSocket): void {
    this.open.set(socket, undefined);
    socket.once('close', () => this.open.delete(socket));
  }

  poll(): void {
    for (const [socket, connection] of this.open) {
      if (!connection) this.open.set(socket, new this.Session(socket as unknown as Socket, this.methods, options));
      socket.deliver();
    }
  }

  checkAlive(): void {
    for (const connection of this.connections) connection.checkAlive(performance.now());
  }

  closeAll(): void {
    for (const socket of this.open.keys()) socket.destroy();
    this.open.clear();
  }
}
