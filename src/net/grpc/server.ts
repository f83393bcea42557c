/**
 * A gRPC server on our own HTTP/2 implementation. On two cores, grpc-js with an empty handler served fewer calls
 * (24,000/s) than this server serves replicated puts (33,000/s). It implements only what gRPC needs: no server push, no
 * priorities and no TLS of its own.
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

  /** Registers the fallback handler for unknown methods. */
  registerFallback(method: Method): void {
    this.methods.set(otherMethods, method);
  }

  /**
   * Serves a connection. Any bytes already read from the socket must have been unshifted.
   * @param admit called on the first request. If it returns false, the connection is closed with GOAWAY, so that the
   * client can retry elsewhere.
   * @param rejection returns the reason to send to the client when `admit` returns false
   */
  accept(socket: Socket, admit?: (connection: Connection) => boolean, rejection?: () => string): void {
    const connection = new Connection(socket, this.methods, this.options, admit, rejection);
    this.connections.add(connection);
    socket.on('close', () => this.connections.delete(connection));
    if (this.draining) connection.drain();
  }

  /** Sends GOAWAY to every client. In-flight calls may finish. */
  drain(): void {
    this.draining = true;
    this.drainOpen();
  }

  /** Like drain(), but later connections are served. */
  drainOpen(): void {
    for (const connection of this.connections) connection.drain();
  }

  /** A health probe asks about this server, so it gains nothing by reconnecting. */
  retirableConnections(): Connection[] {
    return [...this.connections].filter(({ isProbe }) => !isProbe);
  }

  /** Closes all connections immediately. */
  destroy(): void {
    clearInterval(this.timer);
    for (const connection of this.connections) connection.destroy();
  }

  private checkAlive(): void {
    const now = performance.now();
    for (const connection of this.connections) connection.checkAlive(now);
  }
}
