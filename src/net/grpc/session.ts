/** The connection-level part of HTTP/2 (RFC 9113). Server and client subclasses handle the streams. */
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
  /** The receive window of each stream, in bytes. */
  readonly windowBytes: number;
  /** Called when a handler or this implementation throws unexpectedly. The affected call or connection is closed. */
  readonly onBug: (thrown: unknown) => void;
}

export const defaultWindow = 65_535;
/** The connection-level receive window. */
const connectionWindowBytes = 16 * 1024 * 1024;
const headerListBytes = 64 * 1024;
/** Backpressure: stop reading from a peer once it has left this many bytes unread. */
const unreadBytes = 1024 * 1024;
const pingBytes = Buffer.from('quorate?');
/** The round-trip ping needs its own payload, so that its ACK is not mistaken for a keepalive ACK. */
const timedPingBytes = Buffer.from('how far?');
const pacingPingBytes = Buffer.from('so far?!');
/** The payload of the pings with which grpc-go estimates the bandwidth-delay product (BDP). */
const bdpPingBytes = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);

export abstract class Session {
  readonly output: Output;
  /** The connection's send window, in bytes. */
  sendWindow = defaultWindow;
  /**
   * Maximum frame size that we send. Every peer accepts the default, and larger frames would only delay other streams.
   */
  readonly peerFrameBytes = defaultFrameBytes;
  /** The initial send window of a new stream. */
  protected peerWindow = defaultWindow;
  protected readonly decoder = new HeaderDecoder(headerListBytes);
  protected readonly floodLimit = new FloodLimit();
  /** The highest peer-initiated stream ID that was accepted. */
  protected lastAccepted = 0;
  protected closed = false;
  private readonly frames: FrameReader;
  private receiveWindow = defaultWindow;
  /** True once the peer's first SETTINGS frame has arrived. */
  protected settingsReceived = false;
  /** The peer's limit on concurrent streams. */
  protected peerStreams = Number.POSITIVE_INFINITY;
  /** A header block that is waiting for CONTINUATION frames. */
  private headers:
    | { readonly stream: number; readonly flags: number; readonly parts: Buffer[]; bytes: number }
    | undefined;
  private readonly liveness: Liveness;
  private owesBdpAck = false;

  /** @param settings additional entries for our initial SETTINGS frame */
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
    socket.on('end', () => this.end('the peer closed the connection'));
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

  // ---- implemented by the server and the client ----

  /** @param taken the flow-controlled size of the frame, including padding */
  protected abstract onData(stream: number, content: Buffer, taken: number, ended: boolean): void;
  /** Called with each complete header block. HPACK requires that all blocks are decoded, in order. */
  protected abstract onBlock(stream: number, ended: boolean, block: Buffer): void;
  protected abstract onReset(stream: number, code: number): void;
  /** Called on a WINDOW_UPDATE for a stream. */
  protected abstract onWindow(stream: number, bytes: number): void;
  /** Called when SETTINGS changes the send window of every open stream by `more`, which may be negative. */
  protected abstract onPeerWindow(more: number): void;
  /** Called when sending may be possible again. */
  protected abstract onWritable(): void;
  /** Called on GOAWAY. The peer still serves streams up to `lastStream`. */
  protected abstract onGoAway(lastStream: number, reason: string): void;
  /** Called when the connection has closed in both directions. */
  protected abstract onClosed(reason: string): void;
  /** Called after each SETTINGS frame from the peer. */
  protected onSettingsReceived(): void {}
  /** Called when the peer acknowledges sendTimedPing(). */
  protected onTimedPing(): void {}
  /** Called when the peer acknowledges sendPacingPing(). */
  protected onPacingPing(): void {}

  // ---- lifecycle ----

  /** Pings a quiet peer and disconnects a dead one. Call about once a second. */
  checkAlive(now: number): void {
    const { bytesWritten, writableLength } = this.socket;
    if (this.closed) {
      if (this.liveness.isGoneAfterEnd(now, bytesWritten, writableLength)) this.socket.destroy();
      return;
    }
    this.sendBdpAck();
    const found = this.liveness.check(now, bytesWritten, writableLength);
    if (found === 'gone') this.socket.destroy();
    else if (found === 'ask') this.output.frame(FrameType.PING, 0, 0, pingBytes);
    // On a slow link the peer's own ping queues behind its data. A WINDOW_UPDATE shows it that we are alive.
    else if (connectionWindowBytes - this.receiveWindow >= defaultFrameBytes) this.credit();
  }

  protected sendTimedPing(): void {
    this.output.frame(FrameType.PING, 0, 0, timedPingBytes);
  }

  protected sendPacingPing(): void {
    this.output.frame(FrameType.PING, 0, 0, pacingPingBytes);
  }

  destroy(): void {
    this.socket.destroy();
  }

  onBug(thrown: unknown): void {
    this.limits.onBug(thrown);
  }

  private onBytes(chunk: Buffer): void {
    if (this.closed) return;
    this.liveness.onData();
    try {
      this.frames.push(chunk);
    } catch (error) {
      this.fail(error);
    }
    if (this.output.waiting > unreadBytes) this.socket.pause();
  }

  private onDrain(): void {
    if (!this.closed) this.onWritable();
    this.socket.resume();
  }

  private onGone(reason: string): void {
    if (this.closed) return;
    this.closed = true;
    this.onClosed(reason);
  }

  /** Flushes and half-closes the connection. Further input is discarded, and open calls are notified. */
  protected end(reason: string): void {
    this.output.flush();
    this.socket.end();
    this.socket.resume();
    this.onGone(reason);
  }

  private fail(error: unknown): void {
    const isProtocolError = error instanceof ConnectionError;
    if (!isProtocolError) this.onBug(error);
    const reason = isProtocolError ? error.message : 'an internal error';
    this.output.goAway(this.lastAccepted, isProtocolError ? error.code : ErrorCode.INTERNAL_ERROR, reason);
    this.end(reason);
  }

  // ---- incoming frames ----

  private onFrame(type: number, flags: number, stream: number, payload: Buffer): void {
    if (this.closed) return;
    if (!this.settingsReceived && type !== FrameType.SETTINGS) throw protocolError('the first frame must be SETTINGS');
    if (this.headers && (type !== FrameType.CONTINUATION || stream !== this.headers.stream))
      throw protocolError('expected a CONTINUATION frame');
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
        if (payload.length !== 4) throw sizeError('RST_STREAM');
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
        throw protocolError('server push is not allowed');
      case FrameType.PRIORITY:
        if (stream === 0) throw protocolError('PRIORITY frame on stream 0');
        if (payload.length !== 5) throw sizeError('PRIORITY');
        return;
      case FrameType.GOAWAY:
        if (stream !== 0) throw protocolError('GOAWAY frame on a nonzero stream');
        if (payload.length < 8) throw sizeError('GOAWAY');
        this.onGoAway(payload.readUInt32BE(0) & maxWindow, goAwayReason(payload));
        return;
      // Unknown frame types are ignored (RFC 9113 §5.5).
      default:
        return;
    }
  }

  private onDataFrame(flags: number, stream: number, payload: Buffer): void {
    this.receiveWindow -= payload.length;
    if (this.receiveWindow < 0)
      throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'received more data than the flow control window allows');
    // Replenish the connection window immediately, so that one paused stream cannot block the others.
    if (this.receiveWindow * 2 <= connectionWindowBytes) this.credit();
    this.onData(stream, contentOf(flags, payload, false), payload.length, (flags & Flag.END_STREAM) !== 0);
  }

  private credit(): void {
    this.output.windowUpdate(0, connectionWindowBytes - this.receiveWindow);
    this.receiveWindow = connectionWindowBytes;
  }

  private onHeaders(flags: number, stream: number, part: Buffer): void {
    if (stream % 2 === 0) throw protocolError(`stream ${stream} is not a client-initiated stream`);
    if ((flags & Flag.END_HEADERS) !== 0) this.onBlock(stream, (flags & Flag.END_STREAM) !== 0, part);
    else this.headers = { stream, flags, parts: [part], bytes: part.length };
  }

  private onContinuation(flags: number, part: Buffer): void {
    const { headers: block } = this;
    if (!block) throw protocolError('CONTINUATION frame without HEADERS');
    block.parts.push(part);
    block.bytes += part.length;
    if (block.bytes > headerListBytes || block.parts.length > headerListBytes / 1024)
      throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, 'header block too large');
    if ((flags & Flag.END_HEADERS) === 0) return;
    this.headers = undefined;
    this.onBlock(block.stream, (block.flags & Flag.END_STREAM) !== 0, Buffer.concat(block.parts));
  }

  private onSettings(flags: number, stream: number, payload: Buffer): void {
    if (stream !== 0) throw protocolError('SETTINGS frame on a nonzero stream');
    if ((flags & Flag.ACK) !== 0) {
      if (!this.settingsReceived) throw protocolError('the first SETTINGS frame must not be an ACK');
      if (payload.length > 0) throw sizeError('SETTINGS ACK');
      return;
    }
    if (payload.length % 6 !== 0) throw sizeError('SETTINGS');
    if (this.settingsReceived) this.floodLimit.onSettings(performance.now());
    this.settingsReceived = true;
    const { peerWindow } = this;
    for (let at = 0; at < payload.length; at += 6)
      this.onSetting(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    this.output.frame(FrameType.SETTINGS, Flag.ACK, 0, empty);
    const more = this.peerWindow - peerWindow;
    if (more !== 0) this.onPeerWindow(more);
    this.onSettingsReceived();
  }

  private onSetting(setting: number, value: number): void {
    if (setting === Setting.INITIAL_WINDOW_SIZE) {
      if (value > maxWindow)
        throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, `invalid initial window size ${value}`);
      this.peerWindow = value;
    } else if (setting === Setting.MAX_FRAME_SIZE) {
      if (value < defaultFrameBytes || value > 0xff_ffff) throw protocolError(`invalid maximum frame size ${value}`);
    } else if (setting === Setting.MAX_CONCURRENT_STREAMS) {
      this.peerStreams = value;
    } else if (setting === Setting.HEADER_TABLE_SIZE) {
      this.output.table.set(value);
    } else if (setting === Setting.ENABLE_PUSH && value > 1) throw protocolError(`invalid ENABLE_PUSH value ${value}`);
  }

  private onPing(flags: number, stream: number, payload: Buffer): void {
    if (stream !== 0) throw protocolError('PING frame on a nonzero stream');
    if (payload.length !== 8) throw sizeError('PING');
    if ((flags & Flag.ACK) !== 0) {
      if (payload.equals(timedPingBytes)) this.onTimedPing();
      else if (payload.equals(pacingPingBytes)) this.onPacingPing();
      else this.liveness.onPingAck();
      return;
    }
    if (!this.owesBdpAck && payload.equals(bdpPingBytes)) this.owesBdpAck = true;
    else this.output.frame(FrameType.PING, Flag.ACK, 0, payload);
  }

  /**
   * grpc-go sends a BDP ping whenever it receives data and has none outstanding, so immediate ACKs would add a read and
   * a write to every small response. The estimate only matters once data fills the peer's window. The ACK therefore
   * waits for the WINDOW_UPDATE that grpc-go sends after a quarter of its window, or for the next checkAlive().
   */
  private sendBdpAck(): void {
    if (!this.owesBdpAck) return;
    this.owesBdpAck = false;
    this.output.frame(FrameType.PING, Flag.ACK, 0, bdpPingBytes);
  }

  private onWindowUpdate(stream: number, payload: Buffer): void {
    if (payload.length !== 4) throw sizeError('WINDOW_UPDATE');
    const bytes = payload.readUInt32BE(0) & maxWindow;
    if (stream !== 0) {
      this.onWindow(stream, bytes);
      return;
    }
    if (bytes === 0) throw protocolError('WINDOW_UPDATE with an increment of 0');
    this.sendWindow += bytes;
    if (this.sendWindow > maxWindow)
      throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'flow control window overflow');
    this.sendBdpAck();
    this.onWritable();
  }
}

const empty = Buffer.alloc(0);

function sizeError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, `${what} frame has an invalid size`);
}

export function protocolError(reason: string): ConnectionError {
  return new ConnectionError(ErrorCode.PROTOCOL_ERROR, reason);
}

/** Includes the GOAWAY debug data, in which a member explains why it rejected the connection. */
function goAwayReason(payload: Buffer): string {
  const debugData = payload.toString('utf8', 8, 8 + 256);
  return `the server is not accepting new calls${debugData && `: ${debugData}`}`;
}
