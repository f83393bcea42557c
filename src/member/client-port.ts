import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Component } from '../base/components.js';
import type { Connections, Slot } from '../net/connections/connections.js';
import type { GrpcServer } from '../net/grpc/server.js';
import type { MetricsPage } from '../net/http/metrics-page.js';
import { OriginCheck } from '../net/http/origin-check.js';
import type { PortSecurity } from '../net/tls/port-security.js';
import { steppedAsideError } from '../replica/errors.js';
import { type Calls, stoppingError } from '../server/call/calls.js';
import { clientGrpcServer } from '../server/grpc/client-server.js';
import { HttpServer } from '../server/http/http-server.js';
import { Listener } from '../server/listener.js';
import type { ProtocolPort } from '../server/protocol.js';

export interface ClientPortOptions {
  /** host:port; port 0 lets the system choose. */
  readonly address: string;
  /** Other host names of the member. Web pages from these hosts may call it. */
  readonly hosts: readonly string[];
  readonly calls: Calls;
  readonly connections: Connections;
  readonly security: PortSecurity;
}

/** Delay after the last response, so that it can be flushed and clients can close their connections. */
const lingerMs = 200;
const pollMs = 10;

/**
 * Accepts HTTP/2, HTTP/1.1 and the ZooKeeper protocol on one address. The protocols add their handlers to `grpc` and
 * `http`, and set `acceptZooKeeper`.
 */
export class ClientPort implements Component {
  readonly waitsUntilCurrent = false;
  readonly grpc: GrpcServer;
  readonly http: HttpServer;
  readonly listener: Listener;
  acceptZooKeeper: (socket: Socket, slot: Slot) => void = (socket) => socket.destroy();
  private readonly calls: Calls;
  private readonly ports: ProtocolPort[];

  constructor({ address, hosts, calls, connections, security }: ClientPortOptions) {
    this.calls = calls;
    this.grpc = clientGrpcServer(calls);
    this.http = new HttpServer(new OriginCheck(address, hosts, () => this.listener.onLoopback), calls);
    this.listener = new Listener(address, connections, (accepted, slot) => {
      calls.admission.onConnection();
      security.accept(accepted, (socket, protocol) => {
        // gRPC clients that balance over all members, such as etcd's, avoid only those that they cannot connect to.
        if (protocol === 'http2' && calls.replica.hasSteppedAside()) socket.destroy();
        else if (protocol === 'http2')
          this.grpc.accept(
            socket,
            (connection) => slot.activate(connection),
            () => slot.rejection(),
          );
        else if (protocol === 'http1') this.http.accept(socket, slot);
        else this.acceptZooKeeper(socket, slot);
      });
    });
    this.ports = [this.listener];
    calls.retirement.servers.add(this.grpc).add(this.http);
  }

  add(port: ProtocolPort): void {
    this.ports.push(port);
  }

  /** Adds the metrics of the protocols that have their own ports. */
  addMetrics(page: MetricsPage): void {
    for (const port of this.ports) port.addMetrics?.(page);
  }

  /** @throws FatalError PORT if an address is in use or does not belong to this host */
  async start(): Promise<void> {
    this.calls.start();
    this.calls.replica.stepAsideListeners.add(this.sendClientsAway);
    for (const port of this.ports) await port.open();
  }

  private readonly sendClientsAway = (): void => {
    this.grpc.drainOpen();
    this.calls.stopStreams(steppedAsideError());
  };

  /**
   * Drains and closes the client ports. New requests and open streams fail with MEMBER_STOPPING, and
   * in-flight unary requests get the rest of `graceMs` to finish.
   */
  async stop(graceMs: number): Promise<void> {
    const { calls } = this;
    const startMs = performance.now();
    await Promise.all(this.ports.map((port) => port.finishSubscribing?.(startMs + graceMs / 2)));
    calls.stop();
    for (const port of this.ports) port.close();
    calls.stopStreams(stoppingError());
    this.grpc.drain();
    this.http.close();
    await until(() => calls.open.size === 0, startMs + graceMs - performance.now());
    for (const call of calls.open.all()) call.stop(stoppingError());
    await until(() => this.listener.connections === 0, lingerMs);
    for (const port of this.ports) port.destroy();
    this.grpc.destroy();
  }
}

/** Waits for a condition, for at most `ms`. */
async function until(condition: () => boolean, ms: number): Promise<void> {
  const end = performance.now() + ms;
  while (!condition() && performance.now() < end) await sleep(pollMs);
}
