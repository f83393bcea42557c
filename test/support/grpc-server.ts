import { type AddressInfo, createServer, type Socket } from 'node:net';
import { limits } from '../../src/base/limits.js';
import type { ConnectionOptions } from '../../src/net/grpc/connection.js';
import { GrpcServer } from '../../src/net/grpc/server.js';

/** A standalone gRPC server on a free port. */
export class TestGrpcServer {
  readonly server: GrpcServer;
  /** Exceptions thrown by handlers. */
  readonly bugs: unknown[] = [];
  /** The server-side sockets. */
  readonly sockets: Socket[] = [];
  private readonly listener;

  private constructor(options: Partial<ConnectionOptions>) {
    this.server = new GrpcServer({
      messageBytes: limits.clientMessageBytes,
      windowBytes: limits.clientWindowBytes,
      streams: 1_000,
      keepaliveTimeMs: 30_000,
      keepaliveTimeoutMs: 10_000,
      slowPeerMs: 300_000,
      onBug: (thrown) => this.bugs.push(thrown),
      ...options,
    });
    this.listener = createServer((socket) => {
      socket.on('error', () => {});
      this.sockets.push(socket);
      this.server.accept(socket);
    });
  }

  static async start(options: Partial<ConnectionOptions> = {}): Promise<TestGrpcServer> {
    const started = new TestGrpcServer(options);
    await new Promise<void>((resolve) => started.listener.listen(0, '127.0.0.1', resolve));
    return started;
  }

  get port(): number {
    return (this.listener.address() as AddressInfo).port;
  }

  /**
   * Whether this client's connection is still open. Matches by port, because unrelated clients can connect when ports
   * are reused.
   */
  holds({ port }: { readonly port: number | undefined }): boolean {
    return this.sockets.some((socket) => !socket.destroyed && socket.remotePort === port);
  }

  stop(): void {
    this.listener.close();
    this.server.destroy();
    for (const socket of this.sockets) socket.destroy();
  }
}
