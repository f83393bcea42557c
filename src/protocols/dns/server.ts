/** Serves DNS over UDP and TCP on one port. */

import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { limits } from '../../base/limits.js';
import { formatAddress } from '../../base/settings/address.js';
import { portError } from '../../base/system/port-error.js';
import { AddressCounts, addressShare } from '../../net/connections/address-counts.js';
import { Connections } from '../../net/connections/connections.js';
import { SerialConnection } from '../../net/connections/serial-connection.js';
import { DnsResolver, type DnsResolverOptions } from './resolver.js';
import { DnsTcpConnection } from './tcp.js';
import { serveDatagrams } from './udp.js';

export interface DnsServerOptions extends DnsResolverOptions {
  /** The process-wide connection limiter. Unlimited by default. */
  readonly connections?: Connections;
  /** For this long after startup, UDP queries wait for the member to catch up. */
  readonly startMs?: number;
}

const reopenMs = 500;

export class DnsServer {
  readonly waitsUntilCurrent = false;
  private readonly resolver: DnsResolver;
  private readonly tcp: Server;
  private udp: Socket | undefined;
  private reopenTimer: NodeJS.Timeout | undefined;
  private readonly createdAt = performance.now();
  private readonly tcpConnections = new Set<DnsTcpConnection>();

  constructor(private readonly options: DnsServerOptions) {
    const { connections = Connections.unbounded() } = options;
    this.resolver = new DnsResolver(options);
    const callers = new AddressCounts();
    this.tcp = createServer((socket) => {
      if (!callers.admit(socket, limits.dnsConnections * addressShare)) {
        socket.destroy();
        return;
      }
      const connection = new SerialConnection(connections.enter(socket), () => void socket.destroy());
      const conversation = new DnsTcpConnection(socket, (query) => {
        const response = connection.begin() ? this.resolver.respond(query, 'tcp', socket.remoteAddress) : undefined;
        connection.end();
        return response;
      });
      this.tcpConnections.add(conversation);
      socket.on('close', () => this.tcpConnections.delete(conversation));
    });
    this.tcp.maxConnections = limits.dnsConnections;
  }

  get port(): number {
    return (this.tcp.address() as AddressInfo).port;
  }

  /**
   * Binds the address and starts serving. Queries get SERVFAIL until this member has caught up, and while its data has
   * diverged from the majority.
   * @throws FatalError PORT
   */
  async start(): Promise<void> {
    const { address } = this.options;
    try {
      const { address: host } = await lookup(address.host);
      await listen(this.tcp, host, address.port);
      this.tcp.on('error', (error) => this.onError(error));
      await this.openUdp();
    } catch (error) {
      this.close();
      throw portError('dns', formatAddress(address), error as NodeJS.ErrnoException);
    }
    this.resolver.start();
    this.options.replica.stepAsideListeners.add(this.stepAside);
    this.options.freshness?.cutOffListeners.add(this.onCutOff);
  }

  private async openUdp(): Promise<void> {
    const { address, family } = this.tcp.address() as AddressInfo;
    const udp = createSocket(family === 'IPv6' ? 'udp6' : 'udp4');
    this.udp = udp;
    await bind(udp, address, this.port);
    serveDatagrams(
      udp,
      (query, from) => this.resolver.respond(query, 'udp', from),
      () => this.isStarting,
    );
    udp.on('error', (error) => this.onError(error));
  }

  /** Closes the UDP port until the member is back. Every resolver leaves a closed port, but some give up on SERVFAIL. */
  private readonly stepAside = (): void => {
    this.closeUdp();
    this.reopenTimer = setTimeout(() => {
      const { replica, freshness } = this.options;
      if (replica.hasSteppedAside() || freshness?.isLeftBehind) this.stepAside();
      else
        this.openUdp().catch((error) => {
          this.onError(error);
          if (this.tcp.listening) this.stepAside();
        });
    }, reopenMs).unref();
  };

  private readonly onCutOff = (): void => {
    if (this.udp && this.options.freshness?.isLeftBehind) this.stepAside();
  };

  private closeUdp(): void {
    clearTimeout(this.reopenTimer);
    this.udp?.close();
    this.udp = undefined;
  }

  /** Stops serving. Resolvers fail over to another member. */
  stop(): void {
    this.resolver.stop();
    this.close();
  }

  private get isStarting(): boolean {
    return !this.resolver.isReady && performance.now() - this.createdAt < (this.options.startMs ?? 0);
  }

  private close(): void {
    if (this.tcp.listening) this.tcp.close();
    for (const conversation of this.tcpConnections) conversation.close();
    this.options.replica.stepAsideListeners.delete(this.stepAside);
    this.options.freshness?.cutOffListeners.delete(this.onCutOff);
    this.closeUdp();
  }

  /** Handles a socket error, such as too many open files. One query is lost, but the port stays open. */
  private onError(error: Error): void {
    this.options.log.warn({ err: error }, 'dropped a DNS query because of a socket error');
  }
}

function listen(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}

function bind(socket: Socket, address: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.bind({ address, port, exclusive: true }, () => {
      socket.off('error', reject);
      resolve();
    });
  });
}
