/** The simulator's seam: `net.connect` and `dns.promises.lookup`. Everything above them is real, including grpc-js. */
import dns from 'node:dns';
import net from 'node:net';
import type { Random } from '../../../src/base/random.js';
import type { Trace } from '../trace.js';
import type { Clock } from './clock.js';
import { Link } from './link.js';
import type { Patches } from './patches.js';
import type { LinkShape } from './scenario.js';
import { type Owner, type Path, SimulatedSocket, socketError } from './socket.js';

export const port = 7101;
/** A resolver that is down fails only after its retries. */
const lookupTimeoutMs = 10_000;
/** TCP's retransmission timer doubles, so a connection can stay silent for a while after its path has healed. */
const maxRetransmitMs = 5_000;

export interface Server extends Owner {
  accept(socket: SimulatedSocket): void;
}

/** Returns the server for a new connection, or what else happens to its SYN. */
export type Route = () => Server | 'refused' | 'dropped';

class TcpConnection implements Path {
  /** Set once a NAT has forgotten the connection. */
  forgotten: 'silent' | 'reset' | undefined;
  heldUntil = 0;
  activeAt: number;

  constructor(
    private readonly network: Network,
    readonly host: string,
    readonly client: SimulatedSocket,
    readonly server: SimulatedSocket,
  ) {
    this.activeAt = network.clock.now;
  }

  holds(sender: SimulatedSocket): boolean {
    const { clock } = this.network;
    if (this.network.drops(this.host) || clock.now < this.heldUntil) return true;
    if (this.forgotten === 'reset' && sender === this.client)
      clock.after(this.network.shape.rttMs / 2, () => this.client.receive('RST'));
    this.activeAt = clock.now;
    return this.forgotten !== undefined;
  }
}

export class Network {
  readonly routes = new Map<string, Route>();
  readonly names = new Map<string, readonly string[]>();
  /** The program's sockets, including those that are still connecting. */
  readonly sockets = new Set<SimulatedSocket>();
  isResolverDown = false;
  private readonly connections: TcpConnection[] = [];
  /** The hosts whose packets are dropped. Undefined stands for all. */
  private readonly blocked = new Set<string | undefined>();
  private readonly up: Link;
  private readonly down: Link;
  private readonly program: Owner;

  constructor(
    readonly clock: Clock,
    readonly shape: LinkShape,
    private readonly random: Random,
    private readonly trace: Trace,
  ) {
    this.up = new Link(clock, shape);
    this.down = new Link(clock, shape);
    this.program = {
      get isStopped() {
        return clock.isPaused;
      },
      onActivity: () => clock.noteProgramActivity(),
    };
  }

  get wasCongested(): boolean {
    return this.up.wasCongested || this.down.wasCongested;
  }

  install(patches: Patches): void {
    const connect = (options: net.TcpNetConnectOpts, onConnect?: () => void) => this.connect(options, onConnect);
    patches.set(net, 'connect', connect);
    patches.set(net, 'createConnection', connect);
    patches.set(dns.promises, 'lookup', (name: string) => this.lookUp(name));
  }

  drops(host: string): boolean {
    return this.blocked.has(undefined) || this.blocked.has(host);
  }

  /** Drops the packets to and from a host, or all of them. Returns the function that ends this. */
  block(host?: string): () => void {
    const { clock } = this;
    const since = clock.now;
    this.blocked.add(host);
    return () => {
      this.blocked.delete(host);
      for (const connection of this.connections) {
        if (host !== undefined && connection.host !== host) continue;
        connection.heldUntil = clock.now + this.random() * Math.min(maxRetransmitMs, clock.now - since);
        clock.at(connection.heldUntil, () => {
          connection.client.transmit();
          connection.server.transmit();
        });
      }
    };
  }

  /** A NAT forgets the connections that have been idle for this long. */
  forget(idleMs: number, how: 'silent' | 'reset'): void {
    for (const connection of this.connections)
      if (this.clock.now - connection.activeAt >= idleMs) connection.forgotten ??= how;
  }

  readSockets(): void {
    for (const socket of this.sockets) socket.deliver();
  }

  private lookUp(name: string): Promise<dns.LookupAddress[]> {
    const { clock } = this;
    const hosts = this.isResolverDown ? undefined : this.names.get(name);
    // Resolvers rotate their results.
    const first = Math.floor(this.random() * (hosts?.length ?? 0));
    const rotated = hosts && [...hosts.slice(first), ...hosts.slice(0, first)];
    return new Promise((resolve, reject) => {
      const settle = () =>
        rotated
          ? resolve(rotated.map((address) => ({ address, family: 4 })))
          : reject(socketError('EAI_AGAIN', 'getaddrinfo', name));
      clock.after(rotated ? this.shape.rttMs : lookupTimeoutMs, () => clock.runInProgram(settle));
    });
  }

  private connect({ host = '', signal }: net.TcpNetConnectOpts, onConnect?: () => void): SimulatedSocket {
    const socket = new SimulatedSocket(this.program, host, port);
    this.trace.note('dials', 'client', host);
    this.sockets.add(socket);
    socket.once('close', () => {
      this.trace.note('has closed a socket to', 'client', host);
      this.sockets.delete(socket);
    });
    if (onConnect) socket.once('connect', onConnect);
    const abort = () => socket.destroy(socketError('ABORT_ERR', 'connect', host));
    if (signal?.aborted) process.nextTick(abort);
    signal?.addEventListener('abort', abort);
    this.sendSyn(socket, host, 1_000);
    return socket;
  }

  private sendSyn(client: SimulatedSocket, host: string, retryMs: number): void {
    const { clock } = this;
    const oneWayMs = this.shape.rttMs / 2;
    const reply = (run: () => void) => clock.after(oneWayMs, () => clock.runInProgram(() => client.destroyed || run()));
    clock.after(oneWayMs, () => {
      if (client.destroyed) return;
      const server = this.drops(host) ? 'dropped' : (this.routes.get(host)?.() ?? 'refused');
      if (server === 'dropped') clock.after(retryMs - oneWayMs, () => this.sendSyn(client, host, 2 * retryMs));
      else if (server === 'refused')
        reply(() => client.destroy(socketError('ECONNREFUSED', 'connect', `${host}:${port}`)));
      else {
        const accepted = new SimulatedSocket(server, '127.0.0.1', 40_000 + this.connections.length);
        const connection = new TcpConnection(this, host, client, accepted);
        this.connections.push(connection);
        accepted.on('error', () => {});
        accepted.attach(client, this.down, connection);
        client.attach(accepted, this.up, connection);
        reply(() => client.emit('connect'));
        server.accept(accepted);
      }
    });
  }
}
