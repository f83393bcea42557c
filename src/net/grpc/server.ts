/**
 * A gRPC server on our own HTTP/2. On two cores, grpc-js with an empty handler served fewer calls (24,000/s) than this one serves replicated puts (33,000/s).
 * It has what gRPC needs and no more: no push, no priorities, no TLS of its own.
 */
import type { Socket } from 'node:net';
import type { Method } from './call.js';
import { Connection, type ConnectionOptions, otherMethods } from './connection.js';

const checkEveryMs = 1_000;

export class GrpcServer {
  private readonly methods = new Map<string, Method>();
  private readonly connections = new Set<Connection>();
  private readonly timer: NodeJS.Timeout;
  private draining = false;

  constructor(private readonly options: ConnectionOptions) {
    this.timer = setInterval(() => this.checkAlive(), checkEveryMs);
    this.timer.unref();
  }

  /** @param path `/package.Service/Method` */
  register(path: string, method: Method): void {
    this.methods.set(path, method);
  }

  /** For calls of methods that are not registered. */
  registerOthers(method: Method): void {
    this.methods.set(otherMethods, method);
  }

  /**
   * Serves a connection from its first byte on; what was read of it is put back.
   * @param admit is asked with its first call. False: that is refused so that it may be made elsewhere, and the connection ends
   * @param rejection why `admit` has returned false, for the client
   */
  accept(socket: Socket, admit?: (connection: Connection) => boolean, rejection?: () => string): void {
    const connection = new Connection(socket, this.methods, this.options, admit, rejection);
    this.connections.add(connection);
    socket.on('close', () => this.connections.delete(connection));
    if (this.draining) connection.drain();
  }

  /** Tells every client to go elsewhere; calls under way may finish. */
  drain(): void {
    this.draining = true;
    for (const connection of this.connections) connection.drain();
  }

  /** Cuts all connections. */
  destroy(): void {
    clearInterval(this.timer);
    for (const connection of this.connections) connection.destroy();
  }

  private checkAlive(): void {
    const now = performance.now();
    for (const connection of this.connections) connection.checkAlive(now);
  }
}
