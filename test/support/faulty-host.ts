/** A host in front of a server, with faults that connection attempts run into. For `.isolated` files with frozen time. */
import dns, { type LookupAddress } from 'node:dns';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { onTestFinished, vi } from 'vitest';

export class FaultyHost {
  /** A host that hangs accepts connections and never serves them, also after its state has changed: it was reset. */
  state: 'up' | 'hanging' | 'dropping' = 'up';
  /** How long an accepted connection waits to be served. */
  acceptMs = 0;
  /** The client's sockets. */
  readonly dials: Socket[] = [];
  port = 0;
  private readonly served = new Set<Socket>();

  /** @param target the server's port on 127.0.0.1 */
  static async start(target: number): Promise<FaultyHost> {
    const host = new FaultyHost();
    const sockets: Socket[] = [];
    const server = createServer({ noDelay: true }, (socket) => {
      sockets.push(socket.on('error', () => {}));
      if (host.state !== 'up') return;
      if (host.acceptMs === 0) host.serve(socket, target);
      else setTimeout(() => host.serve(socket, target), host.acceptMs);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    host.port = (server.address() as AddressInfo).port;
    const spy = host.watchDials();
    onTestFinished(() => {
      spy.mockRestore();
      for (const socket of [...sockets, ...host.dials]) socket.destroy();
      server.close();
    });
    return host;
  }

  /** The number of sockets that the client has not closed. */
  get open(): number {
    return this.dials.filter(({ destroyed }) => !destroyed).length;
  }

  /** Closes the connections that are being served. */
  disconnect(): void {
    for (const socket of this.served) socket.destroy();
  }

  private serve(socket: Socket, target: number): void {
    const upstream = connect({ port: target, host: '127.0.0.1', noDelay: true }).on('error', () => {});
    this.served.add(socket.on('close', () => upstream.destroy()));
    socket.pipe(upstream).pipe(socket);
  }

  /** Loopback drops no packets, so a dropped attempt is one that never starts. So is one to `droppingAddress`. */
  private watchDials() {
    const host = this;
    const { connect: dial } = Socket.prototype;
    return vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...args: unknown[]) {
      const [options] = args.flat() as [{ host?: string; port?: number | string }];
      if (Number(options.port) !== host.port) return Reflect.apply(dial, this, args);
      host.dials.push(this);
      const drop = () => Object.assign(this, { connecting: true });
      if (host.state === 'dropping' || options.host === droppingAddress) return drop();
      // Node starts no connection for a socket that has stopped connecting by the end of its lookup.
      this.on('lookup', (_error, address) => {
        if (address !== droppingAddress) return;
        Object.assign(this, { connecting: false });
        queueMicrotask(drop);
      });
      return Reflect.apply(dial, this, args);
    });
  }
}

export const droppingAddress = '127.0.0.3';

/** Replaces the system's resolver until the end of the test. Every name has the addresses that `lookUp` returns. */
export function resolveWith(lookUp: () => Promise<string | string[]>): void {
  const all = async (): Promise<LookupAddress[]> => [await lookUp()].flat().map((address) => ({ address, family: 4 }));
  const { lookup } = dns;
  const withCallback = (host: string, options: object, done: (error: unknown, found?: LookupAddress[]) => void) =>
    host.endsWith('.test') ? void all().then((found) => done(null, found), done) : lookup(host, options, done as never);
  const spies = [
    vi.spyOn(dns.promises, 'lookup').mockImplementation(all as never),
    vi.spyOn(dns, 'lookup').mockImplementation(withCallback as never),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

/**
 * Advances frozen time until a condition holds, and returns whether it did within `virtualMs`. Loopback I/O needs turns of
 * the event loop rather than time, so each step gets enough of them for a handshake.
 */
export async function pass(virtualMs: number, isDone = () => false): Promise<boolean> {
  const stepMs = 250;
  for (let ms = 0; ms < virtualMs && !isDone(); ms += stepMs) {
    vi.advanceTimersByTime(stepMs);
    for (let turn = 0; turn < 30; turn++) await new Promise(setImmediate);
  }
  return isDone();
}
