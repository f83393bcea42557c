/** One end of a simulated TCP connection, with as much of `net.Socket` as HTTP/2 needs. */
import { Duplex } from 'node:stream';
import type { Link, Segment, Sender } from './link.js';

type Packet = Buffer | 'FIN' | 'RST';

/** The IP and TCP headers. */
const headerBytes = 52;

/** The process that owns a socket. */
export interface Owner {
  /** True while it reads nothing. Its kernel still accepts data. */
  readonly isStopped: boolean;
  onActivity?(): void;
}

/** What lies between the two ends. */
export interface Path {
  /** Returns true if a packet of this sender cannot leave now. */
  holds(sender: SimulatedSocket): boolean;
}

export function socketError(code: string, syscall: string, target = ''): Error {
  return Object.assign(new Error(`${syscall} ${code} ${target}`.trim()), { code, syscall });
}

export class SimulatedSocket extends Duplex implements Sender {
  bytesRead = 0;
  bytesWritten = 0;
  unsentBytes = 0;
  private readonly outbox: Packet[] = [];
  private readonly inbox: Packet[] = [];
  private wire: { readonly peer: SimulatedSocket; readonly link: Link; readonly path: Path } | undefined;

  constructor(
    private readonly owner: Owner,
    readonly remoteAddress: string,
    readonly remotePort: number,
  ) {
    super({ allowHalfOpen: false });
  }

  get connecting(): boolean {
    return this.wire === undefined;
  }

  attach(peer: SimulatedSocket, link: Link, path: Path): void {
    this.wire = { peer, link, path };
    this.transmit();
  }

  /** Sends what the path has held back. */
  transmit(): void {
    if (this.outbox.length > 0) this.wire?.link.offer(this);
  }

  nextSegment(maxBytes: number): Segment | undefined {
    const { wire, outbox } = this;
    const [first] = outbox;
    if (!wire || first === undefined || wire.path.holds(this)) return undefined;
    const packet = typeof first === 'string' ? first : first.subarray(0, maxBytes);
    const bytes = typeof packet === 'string' ? 0 : packet.length;
    if (typeof first !== 'string' && bytes < first.length) outbox[0] = first.subarray(bytes);
    else outbox.shift();
    this.unsentBytes -= bytes;
    return { bytes: bytes + headerBytes, arrive: () => wire.peer.receive(packet) };
  }

  receive(packet: Packet): void {
    if (packet === 'RST') this.dropUnsent();
    if (this.destroyed) {
      if (typeof packet !== 'string') this.send('RST');
      return;
    }
    this.inbox.push(packet);
    this.deliver();
  }

  /** Call this when the owner runs again. */
  deliver(): void {
    if (this.owner.isStopped) return;
    for (const packet of this.inbox.splice(0)) {
      if (this.destroyed) return;
      this.owner.onActivity?.();
      if (packet === 'RST') this.destroy(socketError('ECONNRESET', 'read'));
      else if (packet === 'FIN') this.push(null);
      else {
        this.bytesRead += packet.length;
        this.push(packet);
      }
    }
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.bytesWritten += bytes.length;
    this.unsentBytes += bytes.length;
    this.send(bytes);
    done();
  }

  override _final(done: () => void): void {
    this.send('FIN');
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.writableFinished) this.send('FIN');
    this.owner.onActivity?.();
    done(error);
  }

  private send(packet: Packet): void {
    this.owner.onActivity?.();
    this.outbox.push(packet);
    this.transmit();
  }

  private dropUnsent(): void {
    this.outbox.length = 0;
    this.unsentBytes = 0;
  }
}
