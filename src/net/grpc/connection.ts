/** The server side of an HTTP/2 connection (RFC 9113). */

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Method } from './call.js';
import { ErrorCode, Flag, maxStreamId, Setting } from './frames.js';
import type { RequestHead } from './head.js';
import { HeadCache } from './head-cache.js';
import { type ConnectionMemory, unlimitedMemory } from './memory.js';
import { httpStatus } from './response-headers.js';
import { pacedUserAgent, SendPacer } from './send-pacer.js';
import { SendScheduler } from './send-scheduler.js';
import { protocolError, Session, type SessionOptions } from './session.js';
import { Stream, type StreamHost } from './stream.js';
import { StreamTable } from './stream-table.js';

export interface ConnectionOptions extends SessionOptions {
  /** Maximum size of a request message, in bytes. */
  readonly messageBytes: number;
  /** By default the memory of calls is not limited. */
  readonly memoryOf?: (socket: Socket) => ConnectionMemory;
  /** Maximum number of concurrent calls. */
  readonly streams: number;
}

/**
 * The key of the fallback handler for unregistered methods. It cannot collide, because real paths start with a slash.
 */
export const otherMethods = '*';

/** Leaves IDs for 8 million calls, far more than a client can start before it sees the GOAWAY. */
const retireAtStreamId = maxStreamId - 2 ** 24;
const healthCheckPath = '/grpc.health.v1.Health/Check';

export class Connection extends Session implements StreamHost {
  readonly acceptedAt = performance.now();
  readonly windowBytes: number;
  readonly messageBytes: number;
  /** The client's address, "host:port". */
  readonly caller: string;
  readonly isEncrypted: boolean;
  readonly memory: ConnectionMemory;
  /** True once the client has announced that it is closing the connection. */
  gotGoAway = false;
  pacer: SendPacer | undefined;
  private readonly heads = new HeadCache(this.decoder);
  private readonly open = new StreamTable<Stream>();
  private readonly scheduler = new SendScheduler();
  /** The highest stream ID that the client has opened. */
  private lastStream = 0;
  private hasOnlyHealthChecks = true;
  private retirementReason: string | undefined;
  private draining = false;
  /** When the connection was last busy (one-second resolution), and the highest stream ID at that time. */
  private busyAt = 0;
  private lastStreamAtCheck = 0;

  constructor(
    socket: Socket,
    private readonly methods: ReadonlyMap<string, Method>,
    private readonly options: ConnectionOptions,
    private readonly admit: (connection: Connection) => boolean = () => true,
    private readonly rejection: () => string = () => '',
  ) {
    super(socket, 'server', options, [[Setting.MAX_CONCURRENT_STREAMS, options.streams]]);
    this.windowBytes = options.windowBytes;
    this.messageBytes = options.messageBytes;
    this.caller = `${socket.remoteAddress}:${socket.remotePort}`;
    this.isEncrypted = socket instanceof TLSSocket;
    this.memory = options.memoryOf?.(socket) ?? unlimitedMemory;
  }

  /** True if it has carried health checks and nothing else. */
  get isProbe(): boolean {
    return this.lastStream > 0 && this.hasOnlyHealthChecks;
  }

  /** Returns when the connection became idle (one-second resolution), or undefined while a call is in flight. */
  idleSince(): number | undefined {
    if (this.open.size > 0) return undefined;
    return this.lastStream === this.lastStreamAtCheck ? this.busyAt : performance.now();
  }

  override checkAlive(now: number): void {
    if (this.idleSince() !== this.busyAt) this.busyAt = now;
    this.lastStreamAtCheck = this.lastStream;
    super.checkAlive(now);
  }

  evict(): void {
    this.drain();
  }

  /** Sends GOAWAY. The connection closes after its last in-flight call. */
  drain(reason = ''): void {
    if (this.draining || this.closed) return;
    this.draining = true;
    this.output.goAway(this.lastAccepted, ErrorCode.NO_ERROR, reason);
    this.endWhenIdle();
  }

  /**
   * Makes the client start its next calls on a new connection. No call is refused: the first GOAWAY allows every stream,
   * and the final one follows a round trip later (RFC 9113 §6.8).
   */
  retire(reason: string): void {
    // A GOAWAY must not raise the stream ID of an earlier one.
    if (this.retirementReason !== undefined || this.draining || this.closed) return;
    this.retirementReason = reason;
    this.output.goAway(maxStreamId, ErrorCode.NO_ERROR, reason);
    this.sendTimedPing();
  }

  protected override onTimedPing(): void {
    if (this.retirementReason !== undefined) this.drain(this.retirementReason);
  }

  protected override onPacingPing(): void {
    this.pacer?.onPingAck();
    this.onWritable();
  }

  private endWhenIdle(): void {
    if (this.draining && !this.closed && this.open.size === 0) this.end('the last call has ended');
  }

  // ---- StreamHost ----

  wantTurn(stream: Stream): void {
    this.scheduler.add(stream);
    this.scheduler.run(this.canSend);
  }

  remove(stream: Stream): void {
    this.open.delete(stream.id);
    this.scheduler.delete(stream);
    this.endWhenIdle();
  }

  onAborted(): void {
    this.floodLimit.onReset(performance.now());
  }

  private readonly canSend = (): boolean => this.sendWindow > 0 && !this.output.full && !this.pacer?.isFull;

  // ---- incoming frames ----

  protected onWritable(): void {
    this.scheduler.run(this.canSend);
  }

  protected onClosed(): void {
    for (const stream of this.open.all()) stream.onGone();
  }

  /** In-flight calls are still answered after the client's GOAWAY. */
  protected onGoAway(): void {
    this.gotGoAway = true;
  }

  protected onData(id: number, content: Buffer, taken: number, ended: boolean): void {
    const stream = this.open.get(id);
    if (stream) stream.onData(content, taken, ended);
    else this.checkOpened(id);
  }

  /**
   * Frames for a closed stream are ignored, because they may have been in flight. Frames for an idle stream are an
   * error.
   */
  private checkOpened(id: number): void {
    if (id % 2 === 0 || id > this.lastStream) throw protocolError(`stream ${id} is not open`);
  }

  protected onBlock(id: number, ended: boolean, block: Buffer): void {
    if (id <= this.lastStream) {
      this.onTrailers(id, ended, this.decoder.decode(block));
      return;
    }
    const head = this.heads.get(block);
    if (this.lastStream === 0 && !this.admit(this)) {
      this.drain(this.rejection());
      return;
    }
    if (this.lastStream === 0 && head && asksForPacing(head)) this.pacer = new SendPacer(() => this.sendPacingPing());
    this.lastStream = id;
    if (this.draining) {
      this.output.reset(id, ErrorCode.REFUSED_STREAM);
      return;
    }
    this.lastAccepted = id;
    // grpc-js does not reconnect by itself when its stream IDs run out.
    if (id >= retireAtStreamId) this.retire('the connection is running out of stream IDs');
    if (!head) this.output.reset(id, ErrorCode.PROTOCOL_ERROR);
    else if (head.refusal !== undefined) this.reject(id, head.refusal, ended);
    else if (this.open.size >= this.options.streams) this.output.reset(id, ErrorCode.REFUSED_STREAM);
    else this.begin(id, head, ended);
  }

  /** Handles request trailers, which gRPC clients do not send. Trailers for a closed stream are ignored. */
  private onTrailers(id: number, ended: boolean, headers: readonly string[]): void {
    const stream = this.open.get(id);
    const isRequest = headers[0]?.startsWith(':') === true;
    if (!stream && isRequest) throw protocolError(`stream ID ${id} was reused`);
    if (stream && !ended) throw protocolError('unexpected HEADERS in the middle of a request');
    stream?.onTrailers(!isRequest);
  }

  private begin(id: number, head: RequestHead, ended: boolean): void {
    this.hasOnlyHealthChecks &&= head.path === healthCheckPath;
    const method = this.methods.get(head.path) ?? this.methods.get(otherMethods);
    const stream = new Stream(this, id, head, method, this.peerWindow);
    this.open.add(stream);
    stream.open();
    if (ended) stream.onEnd();
  }

  private reject(id: number, status: number, ended: boolean): void {
    this.output.headers(Flag.END_STREAM, id, httpStatus(status));
    if (!ended) this.output.reset(id, ErrorCode.NO_ERROR);
  }

  protected onReset(id: number): void {
    this.checkOpened(id);
    const stream = this.open.get(id);
    if (!stream) return;
    this.floodLimit.onReset(performance.now());
    stream.onGone();
  }

  protected onPeerWindow(more: number): void {
    for (const open of this.open.all()) open.addWindow(more);
  }

  protected onWindow(id: number, bytes: number): void {
    const stream = this.open.get(id);
    if (!stream) this.checkOpened(id);
    else if (bytes === 0) stream.abort(ErrorCode.PROTOCOL_ERROR);
    else stream.addWindow(bytes);
  }
}

function asksForPacing({ metadata }: RequestHead): boolean {
  return String(metadata.get('user-agent')[0]).startsWith(pacedUserAgent);
}
