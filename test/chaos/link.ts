/** A TCP proxy from one member to another's peer port. It can be blocked, slowed and cut. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

/** The member that connects, and the one that listens. */
export type Side = 'caller' | 'listener';

interface Pipe {
  readonly caller: Socket;
  readonly listener: Socket;
}

const packetBytes = 1460;

export class Link {
  /** The number of connections so far. */
  accepted = 0;
  /** The bytes buffered in one direction before backpressure is applied to the sender. */
  heldLimit = 1 << 20;
  private server: Server | undefined;
  private readonly pipes = new Set<Pipe>();
  /** The blocked directions, by sender. Bytes wait, as they do in TCP when every packet is lost. */
  private readonly shut = new Set<Side>();
  /** Callbacks to run when the link is unblocked. */
  private readonly waiting = new Set<() => void>();
  private delayMs = 0;
  private jitterMs = 0;
  private bytesPerSecond: number | undefined;

  /** @param port the port to listen on, or 0 for any */
  constructor(
    private readonly target: number,
    private port = 0,
    private readonly targetHost = '127.0.0.1',
  ) {}

  /** Starts listening, on the same port as before. */
  async open(): Promise<number> {
    if (this.server) return this.port;
    const server = createServer((caller) => this.onConnection(caller));
    this.server = server;
    server.listen(this.port, '127.0.0.1');
    await once(server, 'listening');
    const address = server.address();
    if (address === null || typeof address === 'string') throw new Error('no port');
    this.port = address.port;
    return this.port;
  }

  /** Refuses new connections, and keeps the open ones. */
  stopListening(): void {
    this.server?.close();
  }

  /** Refuses connections from now on, like a host whose process has died. */
  close(): void {
    this.server?.close();
    this.server = undefined;
    this.cut();
  }

  /** Ends all connections. */
  cut(): void {
    for (const { caller, listener } of this.pipes) {
      caller.destroy();
      listener.destroy();
    }
    this.pipes.clear();
  }

  /** Drops all traffic on the connections so far without closing them, like a NAT that has lost its state. */
  forget(): void {
    for (const { caller, listener } of this.pipes)
      for (const socket of [caller, listener]) socket.removeAllListeners('data');
  }

  block(sender: Side): void {
    this.shut.add(sender);
  }

  get isBlocked(): boolean {
    return this.shut.size > 0;
  }

  /** Unblocks both directions and delivers the buffered bytes. */
  unblock(): void {
    this.shut.clear();
    for (const pass of [...this.waiting]) pass();
  }

  /** Delays every chunk by `delayMs` plus up to `jitterMs`, preserving order. */
  slow(delayMs: number, jitterMs: number): void {
    this.delayMs = delayMs;
    this.jitterMs = jitterMs;
  }

  /** Limits each direction of each connection to a rate. */
  throttle(bytesPerSecond: number): void {
    this.bytesPerSecond = bytesPerSecond;
  }

  private onConnection(caller: Socket): void {
    const listener = connect(this.target, this.targetHost);
    const pipe = { caller, listener };
    this.pipes.add(pipe);
    this.accepted++;
    const end = () => {
      caller.destroy();
      listener.destroy();
      this.pipes.delete(pipe);
    };
    for (const socket of [caller, listener]) {
      socket.setNoDelay(true);
      socket.on('error', end);
      socket.on('close', end);
    }
    this.carry('caller', caller, listener);
    this.carry('listener', listener, caller);
  }

  private carry(sender: Side, from: Socket, to: Socket): void {
    let held: { readonly chunk: Buffer; readonly at: number }[] = [];
    let heldBytes = 0;
    let last = 0;
    let timer: NodeJS.Timeout | undefined;
    const pass = () => {
      clearTimeout(timer);
      timer = undefined;
      if (this.shut.has(sender) || to.destroyed) return;
      const now = performance.now();
      const due = held.filter(({ at }) => at <= now);
      held = held.slice(due.length);
      for (const { chunk } of due) {
        heldBytes -= chunk.length;
        to.write(chunk);
      }
      if (heldBytes < this.heldLimit && from.isPaused()) from.resume();
      const [next] = held;
      if (next) timer = setTimeout(pass, next.at - now);
    };
    from.on('data', (chunk: Buffer) => {
      const { bytesPerSecond } = this;
      if (held.length === 0 && this.delayMs === 0 && !bytesPerSecond && !this.shut.has(sender)) {
        to.write(chunk);
        return;
      }
      last = Math.max(last, performance.now() + this.delayMs + Math.random() * this.jitterMs);
      const firstAt = last;
      if (!bytesPerSecond) held.push({ chunk, at: last });
      else
        for (let start = 0; start < chunk.length; start += packetBytes) {
          const packet = chunk.subarray(start, start + packetBytes);
          last += (1_000 * packet.length) / bytesPerSecond;
          held.push({ chunk: packet, at: last });
        }
      heldBytes += chunk.length;
      if (heldBytes >= this.heldLimit) from.pause();
      timer ??= setTimeout(pass, Math.max(0, firstAt - performance.now()));
    });
    this.waiting.add(pass);
    from.on('close', () => {
      clearTimeout(timer);
      this.waiting.delete(pass);
    });
  }
}
