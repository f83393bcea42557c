/**
 * A call of gRPC that sends any number of messages, on a connection of its own, as the members of a cluster keep it open to each other: a message costs a
 * frame in a buffer, and a turn's messages one write. What is answered is how the call was taken and how it ended.
 *
 * It shares its HTTP/2 (Session) with Channel, but skips Channel's stream table and send scheduler: Raft needs to flush
 * at once, to see how many bytes are waiting, and to reconnect by its own rules.
 */

import type { Socket } from 'node:net';
import { type CallEnd, endIn, ownEnd, requestHead, textOf } from './call-headers.js';
import { ErrorCode, maxWindow, Setting } from './frames.js';
import { CallMetadata } from './head.js';
import { SendQueue, sendFrame, sendWhole } from './send-queue.js';
import { defaultWindow, protocolError, Session, type SessionOptions } from './session.js';
import { INTERNAL, UNAVAILABLE } from './status.js';

export interface ClientStreamOptions extends SessionOptions {
  /** `/package.Service/Method` */
  readonly path: string;
  /** Whom the connection leads to, "host:port". */
  readonly authority: string;
  /** Sent along: printable ASCII. */
  readonly metadata: Readonly<Record<string, string>>;
}

export interface ClientStreamEvents {
  /** The server takes the call, and says this beside it. */
  onAccepted(metadata: CallMetadata): void;
  /** waitingBytes may have become less. */
  onSent(): void;
  /** By the server, or because the connection broke. Nothing is told after that, nor after cancel(). */
  onEnded(end: CallEnd): void;
  /** Whoever wants to know is told how long a ping took: once the call is accepted, and every few seconds from then on. */
  onRoundTrip?(ms: number): void;
}

const id = 1;
const checkEveryMs = 1_000;
const roundTripEveryMs = 5_000;

export class ClientStream extends Session {
  private readonly stream = { id, sendWindow: defaultWindow };
  private readonly queue = new SendQueue();
  private readonly timer: NodeJS.Timeout;
  private accepted = false;
  private over = false;
  /** Of the one answer that there may be, which says nothing. */
  private answerBytes = 0;
  private failure: string | undefined;
  private pingedAt = Number.NEGATIVE_INFINITY;
  private awaitsPing = false;

  /** @param socket is connected */
  constructor(
    socket: Socket,
    private readonly options: ClientStreamOptions,
    private readonly events: ClientStreamEvents,
  ) {
    super(socket, 'client', options, [[Setting.ENABLE_PUSH, 0]]);
    socket.on('error', (error) => {
      this.failure = error.message;
    });
    this.output.headers(0, id, requestHead(options, options.path, options.metadata));
    this.timer = setInterval(() => this.checkAlive(performance.now()), Math.min(checkEveryMs, options.keepaliveTimeMs));
    socket.once('close', () => clearInterval(this.timer));
  }

  /** Bytes that the other side has not taken, and that have not left this process. */
  get waitingBytes(): number {
    return this.queue.bytes + this.output.waiting;
  }

  /** Queues a message, which leaves with flush() or at the end of this turn of the event loop. It must not change any more. */
  write(message: Buffer): void {
    if (this.over || (this.queue.bytes === 0 && sendWhole(this, this.stream, message))) return;
    this.queue.push(message);
    this.sendWaiting();
  }

  /** Hands everything to the system now, as far as the other side takes it. */
  flush(): void {
    do this.output.flush();
    while (this.sendWaiting());
  }

  /** Gives the call up, with its connection. */
  cancel(): void {
    this.over = true;
    this.closed = true;
    this.queue.clear();
    this.output.flush();
    this.socket.destroy();
  }

  override checkAlive(now: number): void {
    super.checkAlive(now);
    this.timeRoundTrip(now);
  }

  private timeRoundTrip(now: number): void {
    if (!this.events.onRoundTrip || !this.accepted || this.over) return;
    if (this.awaitsPing || now - this.pingedAt < roundTripEveryMs) return;
    this.awaitsPing = true;
    this.pingedAt = now;
    this.sendTimedPing();
  }

  /** @returns whether something was sent */
  private sendWaiting(): boolean {
    let sent = false;
    while (this.queue.bytes > 0 && !this.output.full && sendFrame(this, this.stream, this.queue)) sent = true;
    return sent;
  }

  private finish(end: CallEnd): void {
    if (this.over) return;
    this.cancel();
    this.events.onEnded(end);
  }

  // ---- from the server ----

  protected onBlock(stream: number, ended: boolean, block: Buffer): void {
    if (stream !== id) throw protocolError(`stream ${stream} is not open`);
    const headers = new CallMetadata(this.decoder.decode(block));
    const end = endIn(headers, ended);
    if (end) this.finish(end);
    else if (textOf(headers, ':status') === '200') {
      if (this.accepted) throw protocolError('headers in the middle of an answer');
      this.accepted = true;
      this.events.onAccepted(headers);
      this.timeRoundTrip(performance.now());
    }
  }

  protected override onTimedPing(): void {
    if (this.awaitsPing) this.events.onRoundTrip?.(performance.now() - this.pingedAt);
    this.awaitsPing = false;
  }

  protected onData(stream: number, _content: Buffer, taken: number, ended: boolean): void {
    if (stream !== id) throw protocolError(`stream ${stream} is not open`);
    this.answerBytes += taken;
    if (ended || this.answerBytes > this.options.windowBytes)
      this.finish(ownEnd(INTERNAL, ended ? 'the answer ended without a status' : 'the answer is too long'));
  }

  protected onReset(stream: number, code: number): void {
    if (stream !== id) throw protocolError(`stream ${stream} is not open`);
    this.finish(
      ownEnd(code === ErrorCode.REFUSED_STREAM ? UNAVAILABLE : INTERNAL, `the call was reset with code ${code}`),
    );
  }

  protected onWindow(stream: number, bytes: number): void {
    if (stream !== id) throw protocolError(`stream ${stream} is not open`);
    if (bytes === 0) throw protocolError('a window update of nothing');
    this.onPeerWindow(bytes);
  }

  protected onPeerWindow(more: number): void {
    this.stream.sendWindow += more;
    if (this.stream.sendWindow > maxWindow) throw protocolError('a window that is too large');
    this.onRoom();
  }

  protected onRoom(): void {
    this.flush();
    if (this.accepted && !this.over) this.events.onSent();
  }

  /** A call that was taken goes on. */
  protected onGoAway(lastStream: number, reason: string): void {
    if (lastStream < id) this.finish(ownEnd(UNAVAILABLE, reason));
  }

  protected onClosed(why: string): void {
    this.finish(ownEnd(UNAVAILABLE, this.failure ?? why));
  }
}
