/** One side of a connection of HTTP/2 (RFC 9113): everything but its streams, which a server and a client treat differently. */
import type { Socket } from 'node:net';
import { FloodLimit } from './flood-limit.js';
import {
  ConnectionError,
  contentOf,
  defaultFrameBytes,
  ErrorCode,
  Flag,
  FrameReader,
  FrameType,
  maxWindow,
  Setting,
} from './frames.js';
import { HeaderDecoder } from './hpack.js';
import { Liveness, type LivenessOptions } from './liveness.js';
import { Output } from './output.js';

export interface SessionOptions extends LivenessOptions {
  /** What the other side may send on one stream before we have taken it, bytes. */
  readonly windowBytes: number;
  /** Whoever is told of what comes threw, or we have made a mistake: its call ends, or the connection. */
  readonly onBug: (thrown: unknown) => void;
}

export const defaultWindow = 65_535;
/** What the other side may send on all streams before we have taken it. */
const connectionWindowBytes = 16 * 1024 * 1024;
const headerListBytes = 64 * 1024;
/** With so much that the other side does not read, we read nothing of it either. */
const unreadBytes = 1024 * 1024;
const pingBytes = Buffer.from('quorate?');
/** Its answer must not be taken for that of the other ping, which tells how much has arrived. */
const timedPingBytes = Buffer.from('how far?');

export abstract class Session {
  readonly output: Output;
  /** Bytes of data that the other side takes from all streams together. */
  sendWindow = defaultWindow;
  /** Longest frame that we send: everybody takes them, and longer ones would only keep others waiting. */
  readonly peerFrameBytes = defaultFrameBytes;
  /** Bytes of data that the other side takes of a new stream. */
  protected peerWindow = defaultWindow;
  protected readonly decoder = new HeaderDecoder(headerListBytes);
  protected readonly floodLimit = new FloodLimit();
  /** The highest stream of the other side that was let in. */
  protected lastTaken = 0;
  protected closed = false;
  private readonly frames: FrameReader;
  private receiveWindow = defaultWindow;
  /** The first settings have come. */
  protected settled = false;
  /** Streams that the other side takes at once. */
  protected peerStreams = Number.POSITIVE_INFINITY;
  /** A header block of which more is to come. */
  private headers:
    | { readonly stream: number; readonly flags: number; readonly parts: Buffer[]; bytes: number }
    | undefined;
  private readonly liveness: Liveness;

  /** @param settings what we say first, beside what every session does */
  constructor(
    readonly socket: Socket,
    side: 'server' | 'client',
    private readonly limits: SessionOptions,
    settings: readonly (readonly [setting: number, value: number])[],
  ) {
    this.output = new Output(socket);
    this.liveness = new Liveness(limits);
    this.frames = new FrameReader(side === 'server', (type, flags, stream, payload) =>
      this.onFrame(type, flags, stream, payload),
    );
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.onBytes(chunk));
    socket.on('drain', () => this.onDrain());
    socket.on('end', () => this.end('the other side has ended the connection'));
    socket.on('close', () => this.onGone('the connection was closed'));
    if (side === 'client') this.output.preface();
    this.output.settings([
      ...settings,
      [Setting.INITIAL_WINDOW_SIZE, limits.windowBytes],
      [Setting.MAX_HEADER_LIST_SIZE, headerListBytes],
    ]);
    this.credit();
    socket.resume();
  }

  // ---- what a server and a client make of it ----

  /** @param taken of the windows, by the frame with its padding */
  protected abstract onData(stream: number, content: Buffer, taken: number, ended: boolean): void;
  /** A whole header block. Each must be decoded, and in this order. */
  protected abstract onBlock(stream: number, ended: boolean, block: Buffer): void;
  protected abstract onReset(stream: number, code: number): void;
  /** The other side takes more data of a stream. */
  protected abstract onWindow(stream: number, bytes: number): void;
  /** The other side takes more data of each open stream, or, when negative, less. */
  protected abstract onPeerWindow(more: number): void;
  /** There may be room to send. */
  protected abstract onRoom(): void;
  /** The other side goes; it still answers the streams up to this one. */
  protected abstract onGoAway(lastStream: number, reason: string): void;
  /** Nothing more comes, and nothing more can be sent. */
  protected abstract onClosed(why: string): void;
  /** Settings have come. */
  protected onSettled(): void {}
  /** The answer to sendTimedPing() has come. */
  protected onTimedPing(): void {}

  // ---- its life ----

  /** Asks a quiet peer whether it is there, and gives up one that is not. Call it every second or so. */
  checkAlive(now: number): void {
    const { bytesWritten, writableLength } = this.socket;
    if (this.closed) {
      if (this.liveness.isGoneAfterEnd(now, bytesWritten, writableLength)) this.socket.destroy();
      return;
    }
    const found = this.liveness.check(now, bytesWritten, writableLength);
    if (found === 'gone') this.socket.destroy();
    else if (found === 'ask') this.output.frame(FrameType.PING, 0, 0, pingBytes);
    // On a slow line the other side's own ping waits behind its data: it learns this way that they arrive.
    else if (connectionWindowBytes - this.receiveWindow >= defaultFrameBytes) this.credit();
  }

  protected sendTimedPing(): void {
    this.output.frame(FrameType.PING, 0, 0, timedPingBytes);
  }

  destroy(): void {
    this.socket.destroy();
  }

  onBug(thrown: unknown): void {
    this.limits.onBug(thrown);
  }

  private onBytes(chunk: Buffer): void {
    if (this.closed) return;
    this.liveness.onHeard();
    try {
      this.frames.push(chunk);
    } catch (error) {
      this.fail(error);
    }
    if (this.output.waiting > unreadBytes) this.socket.pause();
  }

  private onDrain(): void {
    if (!this.closed) this.onRoom();
    this.socket.resume();
  }

  private onGone(why: string): void {
    if (this.closed) return;
    this.closed = true;
    this.onClosed(why);
  }

  /** What is said is said; nothing more is read, and whoever still waits is told that the other side is gone. */
  protected end(why: string): void {
    this.output.flush();
    this.socket.end();
    this.socket.resume();
    this.onGone(why);
  }

  private fail(error: unknown): void {
    const told = error instanceof ConnectionError;
    if (!told) this.onBug(error);
    const why = told ? error.message : 'an internal error';
    this.output.goAway(this.lastTaken, told ? error.code : ErrorCode.INTERNAL_ERROR, why);
    this.end(why);
  }

  // ---- what comes ----

  private onFrame(type: number, flags: number, stream: number, payload: Buffer): void {
    if (this.closed) return;
    if (!this.settled && type !== FrameType.SETTINGS) throw protocolError('the first frame is not of settings');
    if (this.headers && (type !== FrameType.CONTINUATION || stream !== this.headers.stream))
      throw protocolError('a header block is interrupted');
    switch (type) {
      case FrameType.DATA:
        this.onDataFrame(flags, stream, payload);
        return;
      case FrameType.HEADERS:
        this.onHeaders(flags, stream, contentOf(flags, payload, true));
        return;
      case FrameType.CONTINUATION:
        this.onContinuation(flags, payload);
        return;
      case FrameType.RST_STREAM:
        if (payload.length !== 4) throw sizeError('a reset');
        this.onReset(stream, payload.readUInt32BE(0));
        return;
      case FrameType.SETTINGS:
        this.onSettings(flags, stream, payload);
        return;
      case FrameType.PING:
        this.onPing(flags, stream, payload);
        return;
      case FrameType.WINDOW_UPDATE:
        this.onWindowUpdate(stream, payload);
        return;
      case FrameType.PUSH_PROMISE:
        throw protocolError('nobody may push');
      case FrameType.PRIORITY:
        if (stream === 0) throw protocolError('a priority of no stream');
        if (payload.length !== 5) throw sizeError('a priority');
        return;
      case FrameType.GOAWAY:
        if (stream !== 0) throw protocolError('a stream does not go away');
        if (payload.length < 8) throw sizeError('a goodbye');
        this.onGoAway(payload.readUInt32BE(0) & maxWindow, goAwayReason(payload));
        return;
      // Others are passed over (RFC 9113 §5.5).
      default:
        return;
    }
  }

  private onDataFrame(flags: number, stream: number, payload: Buffer): void {
    this.receiveWindow -= payload.length;
    if (this.receiveWindow < 0)
      throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'more data than the window has room for');
    // A stream that holds its caller up must not hold up the others: the connection's window is given back at once.
    if (this.receiveWindow * 2 <= connectionWindowBytes) this.credit();
    this.onData(stream, contentOf(flags, payload, false), payload.length, (flags & Flag.END_STREAM) !== 0);
  }

  private credit(): void {
    this.output.windowUpdate(0, connectionWindowBytes - this.receiveWindow);
    this.receiveWindow = connectionWindowBytes;
  }

  private onHeaders(flags: number, stream: number, part: Buffer): void {
    if (stream % 2 === 0) throw protocolError(`stream ${stream} is not a client's`);
    if ((flags & Flag.END_HEADERS) !== 0) this.onBlock(stream, (flags & Flag.END_STREAM) !== 0, part);
    else this.headers = { stream, flags, parts: [part], bytes: part.length };
  }

  private onContinuation(flags: number, part: Buffer): void {
    const { headers: block } = this;
    if (!block) throw protocolError('a header block goes on that did not begin');
    block.parts.push(part);
    block.bytes += part.length;
    if (block.bytes > headerListBytes || block.parts.length > headerListBytes / 1024)
      throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, 'a header block without end');
    if ((flags & Flag.END_HEADERS) === 0) return;
    this.headers = undefined;
    this.onBlock(block.stream, (block.flags & Flag.END_STREAM) !== 0, Buffer.concat(block.parts));
  }

  private onSettings(flags: number, stream: number, payload: Buffer): void {
    if (stream !== 0) throw protocolError('settings of a stream');
    if ((flags & Flag.ACK) !== 0) {
      if (!this.settled) throw protocolError('the first settings answer nothing');
      if (payload.length > 0) throw sizeError('an answer to settings');
      return;
    }
    if (payload.length % 6 !== 0) throw sizeError('settings');
    if (this.settled) this.floodLimit.onSettings(performance.now());
    this.settled = true;
    const { peerWindow } = this;
    for (let at = 0; at < payload.length; at += 6)
      this.onSetting(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    this.output.frame(FrameType.SETTINGS, Flag.ACK, 0, nothing);
    const more = this.peerWindow - peerWindow;
    if (more !== 0) this.onPeerWindow(more);
    this.onSettled();
  }

  private onSetting(setting: number, value: number): void {
    if (setting === Setting.INITIAL_WINDOW_SIZE) {
      if (value > maxWindow) throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, `a window of ${value} bytes`);
      this.peerWindow = value;
    } else if (setting === Setting.MAX_FRAME_SIZE) {
      if (value < defaultFrameBytes || value > 0xff_ffff) throw protocolError(`frames of ${value} bytes`);
    } else if (setting === Setting.MAX_CONCURRENT_STREAMS) {
      this.peerStreams = value;
    } else if (setting === Setting.HEADER_TABLE_SIZE) {
      this.output.table.set(value);
    } else if (setting === Setting.ENABLE_PUSH && value > 1) throw protocolError(`push set to ${value}`);
  }

  private onPing(flags: number, stream: number, payload: Buffer): void {
    if (stream !== 0) throw protocolError('a ping of a stream');
    if (payload.length !== 8) throw sizeError('a ping');
    if ((flags & Flag.ACK) !== 0) {
      if (payload.equals(timedPingBytes)) this.onTimedPing();
      else this.liveness.onAnswer();
      return;
    }
    this.output.frame(FrameType.PING, Flag.ACK, 0, payload);
  }

  private onWindowUpdate(stream: number, payload: Buffer): void {
    if (payload.length !== 4) throw sizeError('a window update');
    const bytes = payload.readUInt32BE(0) & maxWindow;
    if (stream !== 0) {
      this.onWindow(stream, bytes);
      return;
    }
    if (bytes === 0) throw protocolError('a window update of nothing');
    this.sendWindow += bytes;
    if (this.sendWindow > maxWindow)
      throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'a window that is too large');
    this.onRoom();
  }
}

const nothing = Buffer.alloc(0);

function sizeError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, `${what} of the wrong size`);
}

export function protocolError(why: string): ConnectionError {
  return new ConnectionError(ErrorCode.PROTOCOL_ERROR, why);
}

/** With the frame's debug data, in which a member says why it rejects a connection. */
function goAwayReason(payload: Buffer): string {
  const debugData = payload.toString('utf8', 8, 8 + 256);
  return `the other side takes no more calls${debugData && `: ${debugData}`}`;
}
