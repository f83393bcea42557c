import { type AddressInfo, createServer, type Socket } from 'node:net';
import { limits } from '../../src/base/limits.js';
import type { ConnectionOptions } from '../../src/net/grpc/connection.js';
import { GrpcServer } from '../../src/net/grpc/server.js';

/** A gRPC server on a free port of its own. */
export class TestGrpcServer {
  readonly server: GrpcServer;
  /** What handlers threw. */
  readonly bugs: unknown[] = [];
  /** Its ends of the connections. */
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

  /** Whether the connection of this client is still open here. Others may have connected by mistake: ports are used again. */
  holds({ port }: { readonly port: number | undefined }): boolean {
    return this.sockets.some((socket) => !socket.destroyed && socket.remotePort === port);
  }

  stop(): void {
    this.listener.close();
    this.server.destroy();
    for (const socket of this.sockets) socket.destroy();
  }
}
