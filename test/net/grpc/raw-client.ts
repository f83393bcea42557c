/**
 * A raw HTTP/2 endpoint for tests that sends arbitrary frames, including invalid ones. It can act as client or server.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Flag, FrameType, preface } from '../../../src/net/grpc/frames.js';
import { HeaderDecoder } from '../../../src/net/grpc/hpack.js';
import { until } from '../../support/until.js';
import { block } from './hpack-encoder.js';

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly payload: Buffer;
}

/** The result of a call, parsed from its trailers. */
export interface Ended {
  readonly status: string | undefined;
  readonly message: string | undefined;
  readonly headers: ReadonlyMap<string, string>;
}

export function frame(type: number, flags: number, stream: number, payload: Uint8Array = new Uint8Array()): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

export function word(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export function settings(...values: readonly (readonly [number, number])[]): Buffer {
  return frame(
    FrameType.SETTINGS,
    0,
    0,
    Buffer.concat(values.map(([id, value]) => Buffer.concat([Buffer.of(id >> 8, id & 0xff), word(value)]))),
  );
}

/** Builds a length-prefixed gRPC message. */
export function message(bytes: Uint8Array, compressed = 0): Buffer {
  return Buffer.concat([Buffer.of(compressed), word(bytes.length), bytes]);
}

export function headers(stream: number, path: string, more: Readonly<Record<string, string>> = {}, flags = 0): Buffer {
  return frame(FrameType.HEADERS, Flag.END_HEADERS | flags, stream, requestBlock(path, more));
}

export function requestBlock(path: string, more: Readonly<Record<string, string>> = {}): Buffer {
  return block({
    ':method': 'POST',
    ':scheme': 'http',
    ':path': path,
    ':authority': 'localhost',
    'content-type': 'application/grpc',
    te: 'trailers',
    ...more,
  });
}

export function data(stream: number, bytes: Uint8Array, flags = 0): Buffer {
  return frame(FrameType.DATA, flags, stream, bytes);
}

/** Builds a complete request with one message. */
export function request(stream: number, path: string, bytes: Uint8Array, more: Readonly<Record<string, string>> = {}) {
  return Buffer.concat([headers(stream, path, more), data(stream, message(bytes), Flag.END_STREAM)]);
}

export class RawClient {
  private pings = 0;
  readonly frames: Frame[] = [];
  ended = false;
  /** The local port, by which the server identifies this client. */
  readonly port: number | undefined;
  private rest: Buffer = Buffer.alloc(0);
  private readonly decoder = new HeaderDecoder(1 << 20);
  private readonly blocks = new Map<Frame, ReadonlyMap<string, string>>();

  /** @param unread the number of bytes to skip before the first frame */
  private constructor(
    readonly socket: Socket,
    private unread = 0,
  ) {
    this.port = socket.localPort;
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => this.onBytes(chunk));
    socket.on('close', () => {
      this.ended = true;
    });
  }

  /** @param first the initial bytes; defaults to the preface and an empty SETTINGS frame */
  static async open(port: number, first: Buffer = Buffer.concat([preface, settings()])): Promise<RawClient> {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    await once(socket, 'connect');
    const client = new RawClient(socket);
    if (first.length > 0) client.send(first);
    return client;
  }

  /** Accepts one connection as a server without sending anything. The `port` callback receives the listening port. */
  static async accept(port: (port: number) => void): Promise<RawClient> {
    const server = createServer({ noDelay: true });
    server.listen(0, '127.0.0.1', () => port((server.address() as AddressInfo).port));
    const [socket] = (await once(server, 'connection')) as [Socket];
    server.close();
    return new RawClient(socket, preface.length);
  }

  send(...frames: readonly Buffer[]): this {
    this.socket.write(Buffer.concat(frames));
    return this;
  }

  close(): void {
    this.socket.destroy();
  }

  of(stream: number, type?: number): readonly Frame[] {
    return this.frames.filter((each) => each.stream === stream && (type === undefined || each.type === type));
  }

  /** Waits for RST_STREAM and returns its error code. */
  async reset(stream: number): Promise<number> {
    const found = await until(`stream ${stream} is reset`, () => this.of(stream, FrameType.RST_STREAM)[0]);
    return found.payload.readUInt32BE(0);
  }

  /** Waits for GOAWAY and returns its error code. */
  async goAway(): Promise<number> {
    const found = await until('GOAWAY is received', () => this.frames.find(({ type }) => type === FrameType.GOAWAY));
    return found.payload.readUInt32BE(4);
  }

  async closed(): Promise<void> {
    await until('the connection is closed', () => this.ended);
  }

  async trailers(stream: number): Promise<Ended> {
    const found = await until(`call ${stream} has its trailers`, () =>
      this.of(stream, FrameType.HEADERS).find(({ flags }) => (flags & Flag.END_STREAM) !== 0),
    );
    const read = this.blocks.get(found) ?? new Map<string, string>();
    return { status: read.get('grpc-status'), message: read.get('grpc-message'), headers: read };
  }

  /** Returns the complete messages received on a stream so far. */
  messages(stream: number): Buffer[] {
    const bytes = Buffer.concat(this.of(stream, FrameType.DATA).map(({ payload }) => payload));
    const found: Buffer[] = [];
    for (let at = 0; at + 5 <= bytes.length; ) {
      const end = at + 5 + bytes.readUInt32BE(at + 1);
      if (end > bytes.length) break;
      found.push(bytes.subarray(at + 5, end));
      at = end;
    }
    return found;
  }

  /** Waits until the peer has processed all frames sent so far. */
  async settled(): Promise<void> {
    const token = Buffer.from(String(++this.pings).padStart(16, '0'), 'hex');
    this.send(frame(FrameType.PING, 0, 0, token));
    await until(
      'a ping is answered',
      () =>
        this.ended ||
        this.frames.some(({ type, flags, payload }) => type === FrameType.PING && flags === 1 && payload.equals(token)),
    );
  }

  private onBytes(chunk: Buffer): void {
    let bytes = Buffer.concat([this.rest, chunk]);
    const passed = Math.min(this.unread, bytes.length);
    this.unread -= passed;
    bytes = bytes.subarray(passed);
    while (bytes.length >= 9) {
      const end = 9 + bytes.readUIntBE(0, 3);
      if (bytes.length < end) break;
      const [type = 0, flags = 0] = bytes.subarray(3, 5);
      this.onFrame({ type, flags, stream: bytes.readUInt32BE(5), payload: Buffer.from(bytes.subarray(9, end)) });
      bytes = bytes.subarray(end);
    }
    this.rest = bytes;
  }

  private onFrame(read: Frame): void {
    this.frames.push(read);
    if (read.type !== FrameType.HEADERS || (read.flags & Flag.END_HEADERS) === 0) return;
    const list = this.decoder.decode(read.payload);
    const map = new Map<string, string>();
    for (let n = 0; n < list.length; n += 2) map.set(list[n] ?? '', list[n + 1] ?? '');
    this.blocks.set(read, map);
  }
}
