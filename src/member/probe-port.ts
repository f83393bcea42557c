import type { Connections } from '../net/connections/connections.js';
import { OriginCheck } from '../net/http/origin-check.js';
import { serveProbes } from '../protocols/etcd/json/status-paths.js';
import type { Calls } from '../server/call/calls.js';
import { HttpServer } from '../server/http/http-server.js';
import { Listener } from '../server/listener.js';

export interface ProbePortOptions {
  /** host:port */
  readonly address: string;
  /** Other host names of the member. */
  readonly hosts: readonly string[];
  readonly connections: Connections;
  /** Adds `/metrics`. */
  readonly serveMetrics: (side: HttpServer) => void;
}

/**
 * A plaintext port for health probes and scrapers, which often have no certificate. It serves only `/livez`, `/readyz`
 * and `/metrics`.
 */
export class ProbePort {
  private readonly side: HttpServer;
  private readonly listener: Listener;

  constructor({ address, hosts, connections, serveMetrics }: ProbePortOptions, calls: Calls, isServing: () => boolean) {
    this.side = new HttpServer(new OriginCheck(address, hosts, () => this.listener.onLoopback), calls);
    serveProbes(this.side, calls, isServing);
    serveMetrics(this.side);
    this.listener = new Listener(address, connections, (socket, slot) => this.side.accept(socket, slot), {
      servesLeases: false,
    });
  }

  /** @throws FatalError PORT */
  open(): Promise<void> {
    return this.listener.open();
  }

  /** Does nothing: probes are served until the member has drained its other ports. */
  close(): void {}

  destroy(): void {
    this.side.close();
    this.listener.destroy();
  }
}
