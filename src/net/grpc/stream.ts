/** One call: a stream of HTTP/2 (RFC 9113 §5) with the messages of gRPC in it. */

import type { Socket } from 'node:net';
import { messagesFollow, messagesFollowWith, okTrailers, trailersOf } from './answer.js';
import type { Method, OverListener, Requests, SingleCall, StreamCall } from './call.js';
import { ErrorCode, Flag, maxWindow } from './frames.js';
import type { CallMetadata, RequestHead } from './head.js';
import type { BufferShare, ConnectionMemory } from './memory.js';
import { MessageError, MessageReader } from './message-reader.js';
import { OutputCharge } from './output-charge.js';
import { type SendingHost, type SendingStream, SendQueue, sendFrame, sendWhole } from './send-queue.js';
import type { Sender } from './send-scheduler.js';
import { type CallStatus, DEADLINE_EXCEEDED, INTERNAL, OK, UNIMPLEMENTED } from './status.js';

/** The connection, as its streams see it. */
export interface StreamHost extends SendingHost {
  readonly socket: Socket;
  readonly caller: string;
  readonly isEncrypted: boolean;
  readonly memory: ConnectionMemory;
  readonly messageBytes: number;
  /** Of a stream of ours: what the other side may send before we take more. */
  readonly windowBytes: number;
  /** The stream could send, and wants a turn. */
  wantTurn(stream: Stream): void;
  /** Nothing more will be sent or taken. */
  remove(stream: Stream): void;
  /** The caller broke the protocol, and its call is given up. @throws ConnectionError when that is too much */
  onAborted(): void;
  /** A handler threw. */
  onBug(thrown: unknown): void;
}

/** The longest time that a timer can run. */
const longestTimerMs = 0x7fff_ffff;

/** The estimated heap of a stream and the call on it, without headers and messages. */
const callBytes = 1_024;

/** Of a stream that ended: most calls wait for their answer then, and many do at once. */
const spent = new MessageReader(0, '');

export class Stream implements SingleCall, StreamCall, Sender, SendingStream {
  readonly deadline: number;
  private reader: MessageReader;
  private readonly method: Method;
  private requests: Requests | undefined;
  private request: Buffer | undefined;
  private receiveWindow: number;
  /** Taken, and not told to the other side. */
  private uncredited = 0;
  private paused = false;
  private reading = false;
  private input: BufferShare | undefined;
  private output: OutputCharge | undefined;
  /** The memory charged to the call until it ends. */
  private takenBytes = 0;
  private remoteEnded = false;
  private endTold = false;
  private headersSent = false;
  private queue: SendQueue | undefined;
  private trailers: Buffer | undefined;
  private over = false;
  private listener: OverListener | undefined;
  private otherListeners: OverListener[] | undefined;
  private sentListener: (() => void) | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly host: StreamHost,
    readonly id: number,
    private readonly head: RequestHead,
    method: Method | undefined,
    public sendWindow: number,
  ) {
    this.method = method ?? unknownMethod(head.path);
    this.reader = new MessageReader(host.messageBytes, head.encoding);
    this.receiveWindow = host.windowBytes;
    this.deadline = Date.now() + head.timeoutMs;
  }

  get socket(): Socket {
    return this.host.socket;
  }

  get isEncrypted(): boolean {
    return this.host.isEncrypted;
  }

  get caller(): string {
    return this.host.caller;
  }

  get waitingBytes(): number {
    return this.queue?.bytes ?? 0;
  }

  get metadata(): CallMetadata {
    return this.head.metadata;
  }

  onOver(listener: OverListener): void {
    if (!this.listener) this.listener = listener;
    else if (this.otherListeners) this.otherListeners.push(listener);
    else this.otherListeners = [listener];
  }

  /** The headers are read; a stream of requests begins. */
  open(): void {
    if (!this.take(callBytes + this.head.bytes) || this.method.kind === 'unary') return;
    // A more distant deadline is left to the caller to enforce.
    if (this.head.timeoutMs <= longestTimerMs) this.timer = setTimeout(() => this.onDeadline(), this.head.timeoutMs);
    try {
      if (this.method.kind === 'bidi') this.requests = this.method.onCall(this);
    } catch (thrown) {
      this.onThrown(thrown);
    }
  }

  /** Ends the call if there is no room. */
  private take(bytes: number): boolean {
    const { memory } = this.host;
    const fits = memory.take(bytes, this.method.kind !== 'unary');
    if (fits) this.takenBytes += bytes;
    else this.end(memory.statusOf('calls'));
    return fits;
  }

  private onDeadline(): void {
    // The caller, who does not read, has given up, too.
    if (this.waitingBytes > 0) this.reset(ErrorCode.CANCEL);
    else this.end({ code: DEADLINE_EXCEEDED, details: 'Deadline exceeded' });
  }

  // ---- from the caller ----

  /** @param taken of the windows, by the frame with its padding */
  onData(content: Buffer, taken: number, ended: boolean): void {
    this.receiveWindow -= taken;
    if (this.receiveWindow < 0 || this.remoteEnded) {
      this.abort(this.remoteEnded ? ErrorCode.STREAM_CLOSED : ErrorCode.FLOW_CONTROL_ERROR);
      return;
    }
    this.remoteEnded = ended;
    // Whoever is about to get the status is not listened to.
    if (this.trailers) return;
    this.uncredited += taken;
    this.reader.push(content);
    this.read();
  }

  /** The caller sends nothing more. */
  onEnd(): void {
    this.remoteEnded = true;
    this.read();
  }

  /** @param proper they are trailers as they may be */
  onTrailers(proper: boolean): void {
    if (this.remoteEnded) this.abort(ErrorCode.STREAM_CLOSED);
    else if (proper) this.onEnd();
    else this.abort(ErrorCode.PROTOCOL_ERROR);
  }

  private read(): void {
    // A handler that resumes while it is called gets what follows when it has returned.
    if (this.reading) return;
    this.reading = true;
    try {
      while (this.listens) {
        const message = this.reader.next();
        if (!message) break;
        if (this.requests) this.input?.noteProgress();
        this.onMessage(message);
      }
      if (this.remoteEnded && this.listens) this.onRequestEnd();
      else if (this.reader.bytes > 0 && this.listens) this.requests?.onPart?.();
    } catch (thrown) {
      this.onThrown(thrown);
    }
    this.reading = false;
    this.chargeInput();
    if (!this.remoteEnded && this.uncredited * 2 >= this.host.windowBytes && this.listens) this.credit();
  }

  private chargeInput(): void {
    const bytes = this.reader.bytes + (this.request?.length ?? 0);
    if (!this.input && bytes === 0) return;
    this.input ??= this.host.memory.reserveInput(() => this.onNoRoom());
    if (!this.input.resize(bytes)) this.onNoRoom();
  }

  private onNoRoom(): void {
    this.end(this.host.memory.statusOf('input'));
  }

  private dropInput(): void {
    this.reader = spent;
    this.request = undefined;
    this.input?.resize(0);
  }

  private get listens(): boolean {
    return !this.paused && !this.over && !this.trailers;
  }

  private onThrown(thrown: unknown): void {
    if (thrown instanceof MessageError) {
      this.end({ code: thrown.code, details: thrown.message });
      return;
    }
    this.host.onBug(thrown);
    this.end({ code: INTERNAL, details: 'the server failed to handle this call' });
  }

  private onMessage(message: Buffer): void {
    if (this.requests) this.requests.onMessage(message);
    else if (this.request)
      this.end({ code: UNIMPLEMENTED, details: 'the method takes one message, and more were sent' });
    else this.request = message;
  }

  private onRequestEnd(): void {
    if (this.endTold) return;
    this.endTold = true;
    const { method, request } = this;
    // It is a view of all that came with it, and a watch lasts for days.
    this.request = undefined;
    const { reader } = this;
    this.reader = spent;
    if (reader.bytes > 0) this.end({ code: UNIMPLEMENTED, details: 'the last message is not whole' });
    else if (this.requests) this.requests.onEnd();
    else if (!request) this.end({ code: UNIMPLEMENTED, details: 'the method takes one message, and none was sent' });
    else if (!this.take(request.length)) return;
    else if (method.kind === 'unary') method.onCall(request, this);
    else if (method.kind === 'serverStream') method.onCall(request, this);
  }

  private credit(): void {
    this.host.output.windowUpdate(this.id, this.uncredited);
    this.receiveWindow += this.uncredited;
    this.uncredited = 0;
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    this.read();
  }

  /** The caller has reset the stream, or is gone. */
  onGone(): void {
    if (this.over) return;
    this.close();
  }

  /** The other side takes more, or, by settings, less. */
  addWindow(bytes: number): void {
    const { sendWindow } = this;
    this.sendWindow += bytes;
    if (this.sendWindow > maxWindow) this.abort(ErrorCode.FLOW_CONTROL_ERROR);
    else if (sendWindow <= 0) this.wantTurn();
  }

  /** The caller broke the protocol on this stream alone (RFC 9113 §5.4.2). */
  abort(code: ErrorCode): void {
    if (this.over) return;
    this.reset(code);
    this.host.onAborted();
  }

  private reset(code: ErrorCode): void {
    this.host.output.reset(this.id, code);
    this.close();
  }

  // ---- to the caller ----

  respond(failure: CallStatus | null, answer?: Buffer): void {
    if (failure || !answer) {
      this.end(failure ?? { code: OK, details: '' });
      return;
    }
    if (this.over || this.trailers) return;
    this.send(answer);
    this.finish(okTrailers);
  }

  accept(metadata: Readonly<Record<string, string>>): void {
    if (!this.headersSent) this.begin(messagesFollowWith(metadata));
  }

  private begin(head: Buffer): void {
    if (this.over || this.trailers) return;
    this.headersSent = true;
    this.host.output.headers(0, this.id, head);
  }

  send(message: Buffer): void {
    if (this.over || this.trailers) return;
    if (!this.headersSent) this.begin(messagesFollow);
    if (this.waitingBytes === 0 && sendWhole(this.host, this, message)) return;
    this.queue ??= new SendQueue();
    const before = this.queue.bytes;
    this.queue.push(message);
    // A caller that is evicted does not read, so it would never get a status.
    this.output ??= new OutputCharge(
      this.host.memory.reserveOutput(this.method.kind !== 'unary', () => this.reset(ErrorCode.ENHANCE_YOUR_CALM)),
    );
    this.output.onQueued(message, this.queue.bytes - before);
    this.wantTurn();
  }

  private wantTurn(): void {
    if (this.waitingBytes > 0 && this.sendWindow > 0) this.host.wantTurn(this);
  }

  onSent(listener: () => void): void {
    this.sentListener = listener;
  }

  end(status: CallStatus): void {
    if (this.over || this.trailers) return;
    this.finish(status.code === OK && this.headersSent ? okTrailers : trailersOf(status, !this.headersSent));
  }

  private finish(trailers: Buffer): void {
    this.trailers = trailers;
    this.dropInput();
    if (this.waitingBytes === 0) this.sendTrailers(trailers);
  }

  private sendTrailers(trailers: Buffer): void {
    const { output } = this.host;
    output.headers(Flag.END_STREAM, this.id, trailers);
    // What it still sends nobody would read.
    if (!this.remoteEnded) output.reset(this.id, ErrorCode.NO_ERROR);
    if (this.method.kind === 'unary') this.forgetListeners();
    this.close();
  }

  takeTurn(): void {
    const { host, queue } = this;
    if (!queue || queue.bytes === 0) return;
    const before = queue.bytes;
    if (!sendFrame(host, this, queue)) return;
    this.output?.onSent(before - queue.bytes);
    if (!this.trailers) this.tellSent();
    else if (queue.bytes === 0) this.sendTrailers(this.trailers);
    this.wantTurn();
  }

  private tellSent(): void {
    try {
      this.sentListener?.();
    } catch (thrown) {
      this.onThrown(thrown);
    }
  }

  private close(): void {
    this.over = true;
    this.queue = undefined;
    clearTimeout(this.timer);
    this.dropInput();
    this.output?.clear();
    this.host.memory.release(this.takenBytes);
    this.takenBytes = 0;
    this.host.remove(this);
    const { listener, otherListeners } = this;
    if (!listener) return;
    this.forgetListeners();
    this.tellOver(listener);
    if (otherListeners) for (const other of otherListeners) this.tellOver(other);
  }

  private forgetListeners(): void {
    this.listener = undefined;
    this.otherListeners = undefined;
  }

  private tellOver(listener: OverListener): void {
    try {
      listener.onOver();
    } catch (thrown) {
      this.host.onBug(thrown);
    }
  }
}

/** Is answered at once: there is no telling how much would be sent to it. */
function unknownMethod(path: string): Method {
  return {
    kind: 'bidi',
    onCall(call) {
      call.end({ code: UNIMPLEMENTED, details: `The server does not implement the method ${path}` });
      return { onMessage() {}, onEnd() {} };
    },
  };
}
