/** The server side of one gRPC call on an HTTP/2 stream (RFC 9113 §5). */

import type { Socket } from 'node:net';
import type { CloseListener, Method, RequestStreamHandler, SingleCall, StreamCall } from './call.js';
import { ErrorCode, Flag, maxWindow } from './frames.js';
import type { CallMetadata, RequestHead } from './head.js';
import type { BufferShare, ConnectionMemory } from './memory.js';
import { MessageError, MessageReader } from './message-reader.js';
import { OutputCharge } from './output-charge.js';
import { okTrailers, responseHeaders, responseHeadersWith, trailersOf } from './response-headers.js';
import { type SendingHost, type SendingStream, SendQueue, sendFrame, trySendMessage } from './send-queue.js';
import type { Sender } from './send-scheduler.js';
import { type CallStatus, DEADLINE_EXCEEDED, INTERNAL, OK, UNIMPLEMENTED } from './status.js';

/** The part of the connection that its streams use. */
export interface StreamHost extends SendingHost {
  readonly socket: Socket;
  readonly caller: string;
  readonly isEncrypted: boolean;
  readonly memory: ConnectionMemory;
  readonly messageBytes: number;
  /** The receive window of each stream. */
  readonly windowBytes: number;
  /** Schedules a stream that has data to send. */
  wantTurn(stream: Stream): void;
  /** Removes a closed stream. */
  remove(stream: Stream): void;
  /** Called when a stream is reset for a protocol violation. @throws ConnectionError if that happens too often */
  onAborted(): void;
  /** Called when a method handler throws unexpectedly. */
  onBug(thrown: unknown): void;
}

/** The maximum delay of setTimeout(). */
const maxTimerMs = 0x7fff_ffff;

/** The estimated heap usage of a stream and its call, excluding headers and messages. */
const callBytes = 1_024;

/** A shared placeholder that replaces the reader once the request has ended, so that waiting calls use less memory. */
const finishedReader = new MessageReader(0, '');

export class Stream implements SingleCall, StreamCall, Sender, SendingStream {
  readonly deadline: number;
  private reader: MessageReader;
  private readonly method: Method;
  private requests: RequestStreamHandler | undefined;
  private request: Buffer | undefined;
  private receiveWindow: number;
  /** Bytes consumed but not yet returned to the peer with WINDOW_UPDATE. */
  private uncredited = 0;
  private paused = false;
  private reading = false;
  private input: BufferShare | undefined;
  private output: OutputCharge | undefined;
  /** The memory charged to the call until it ends. */
  private reservedBytes = 0;
  private remoteEnded = false;
  private endReported = false;
  private headersSent = false;
  private queue: SendQueue | undefined;
  private trailers: Buffer | undefined;
  private closed = false;
  private listener: CloseListener | undefined;
  private otherListeners: CloseListener[] | undefined;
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

  get queuedBytes(): number {
    return this.queue?.bytes ?? 0;
  }

  get metadata(): CallMetadata {
    return this.head.metadata;
  }

  onClose(listener: CloseListener): void {
    if (!this.listener) this.listener = listener;
    else if (this.otherListeners) this.otherListeners.push(listener);
    else this.otherListeners = [listener];
  }

  get requestBytes(): number {
    return this.reservedBytes;
  }

  /** Starts the call after its headers are parsed. */
  open(): void {
    if (!this.reserve(callBytes + this.head.bytes) || this.method.kind === 'unary') return;
    // A deadline beyond the timer range is left to the client to enforce.
    if (this.head.timeoutMs <= maxTimerMs) this.timer = setTimeout(() => this.onDeadline(), this.head.timeoutMs);
    try {
      if (this.method.kind === 'bidi') this.requests = this.method.onCall(this);
    } catch (thrown) {
      this.onThrown(thrown);
    }
  }

  /** Reserves memory for the call, and ends the call if none is available. */
  private reserve(bytes: number): boolean {
    const { memory } = this.host;
    const fits = memory.reserve(bytes, this.method.kind !== 'unary');
    if (fits) this.reservedBytes += bytes;
    else this.end(memory.statusOf('calls'));
    return fits;
  }

  private onDeadline(): void {
    // If the client has left data unread, a DEADLINE_EXCEEDED status would queue behind it, so reset the stream
    // instead.
    if (this.queuedBytes > 0) this.reset(ErrorCode.CANCEL);
    else this.end({ code: DEADLINE_EXCEEDED, details: 'Deadline exceeded' });
  }

  // ---- from the client ----

  /** @param taken the flow-controlled size of the frame, including padding */
  onData(content: Buffer, taken: number, ended: boolean): void {
    this.receiveWindow -= taken;
    if (this.receiveWindow < 0 || this.remoteEnded) {
      this.abort(this.remoteEnded ? ErrorCode.STREAM_CLOSED : ErrorCode.FLOW_CONTROL_ERROR);
      return;
    }
    this.remoteEnded = ended;
    // Ignore further input once the status is queued.
    if (this.trailers) return;
    this.uncredited += taken;
    this.reader.push(content);
    this.read();
  }

  /** Called when the client half-closes the stream. */
  onEnd(): void {
    this.remoteEnded = true;
    this.read();
  }

  /** @param isValid whether the header block is valid as trailers */
  onTrailers(isValid: boolean): void {
    if (this.remoteEnded) this.abort(ErrorCode.STREAM_CLOSED);
    else if (isValid) this.onEnd();
    else this.abort(ErrorCode.PROTOCOL_ERROR);
  }

  private read(): void {
    // Prevents reentrancy when a handler calls resume() from within onMessage().
    if (this.reading) return;
    this.reading = true;
    try {
      while (this.acceptsInput) {
        const message = this.reader.next();
        if (!message) break;
        if (this.requests) this.input?.noteProgress();
        this.onMessage(message);
      }
      if (this.remoteEnded && this.acceptsInput) this.onRequestEnd();
      else if (this.reader.bytes > 0 && this.acceptsInput) this.requests?.onPart?.();
    } catch (thrown) {
      this.onThrown(thrown);
    }
    this.reading = false;
    this.chargeInput();
    if (!this.remoteEnded && this.uncredited * 2 >= this.host.windowBytes && this.acceptsInput) this.credit();
  }

  private chargeInput(): void {
    const bytes = this.reader.bytes + (this.request?.length ?? 0);
    if (!this.input && bytes === 0) return;
    this.input ??= this.host.memory.reserveInput(() => this.onInputBudgetExceeded());
    if (!this.input.resize(bytes)) this.onInputBudgetExceeded();
  }

  private onInputBudgetExceeded(): void {
    this.end(this.host.memory.statusOf('input'));
  }

  private dropInput(): void {
    this.reader = finishedReader;
    this.request = undefined;
    this.input?.resize(0);
  }

  private get acceptsInput(): boolean {
    return !this.paused && !this.closed && !this.trailers;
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
      this.end({ code: UNIMPLEMENTED, details: 'the method expects one request message, but received more' });
    else this.request = message;
  }

  private onRequestEnd(): void {
    if (this.endReported) return;
    this.endReported = true;
    const { method, request } = this;
    // Drop the request: it is a view that keeps the whole socket chunk alive, and a watch can last for days.
    this.request = undefined;
    const { reader } = this;
    this.reader = finishedReader;
    if (reader.bytes > 0) this.end({ code: UNIMPLEMENTED, details: 'the last message is truncated' });
    else if (this.requests) this.requests.onEnd();
    else if (!request)
      this.end({ code: UNIMPLEMENTED, details: 'the method expects one request message, but received none' });
    else if (!this.reserve(request.length)) return;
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

  /** Called when the client resets the stream or disconnects. */
  onGone(): void {
    if (this.closed) return;
    this.close();
  }

  /** Adjusts the send window. A SETTINGS change can make `bytes` negative. */
  addWindow(bytes: number): void {
    const { sendWindow } = this;
    this.sendWindow += bytes;
    if (this.sendWindow > maxWindow) this.abort(ErrorCode.FLOW_CONTROL_ERROR);
    else if (sendWindow <= 0) this.wantTurn();
  }

  /** Resets the stream for a stream-level protocol error (RFC 9113 §5.4.2). */
  abort(code: ErrorCode): void {
    if (this.closed) return;
    this.reset(code);
    this.host.onAborted();
  }

  private reset(code: ErrorCode): void {
    this.host.output.reset(this.id, code);
    this.close();
  }

  // ---- to the client ----

  respond(failure: CallStatus | null, response?: Buffer): void {
    if (failure || !response) {
      this.end(failure ?? { code: OK, details: '' });
      return;
    }
    if (this.closed || this.trailers) return;
    this.send(response);
    this.finish(okTrailers);
  }

  accept(metadata: Readonly<Record<string, string>>): void {
    if (!this.headersSent) this.begin(responseHeadersWith(metadata));
  }

  private begin(head: Buffer): void {
    if (this.closed || this.trailers) return;
    this.headersSent = true;
    this.host.output.headers(0, this.id, head);
  }

  send(message: Buffer, holdMs = 0): void {
    if (holdMs > 0) this.host.output.hold(holdMs, () => this.sendNow(message));
    else this.sendNow(message);
  }

  private sendNow(message: Buffer): void {
    if (this.closed || this.trailers) return;
    if (!this.headersSent) this.begin(responseHeaders);
    if (this.queuedBytes === 0 && trySendMessage(this.host, this, message)) return;
    this.queue ??= new SendQueue();
    const before = this.queue.bytes;
    this.queue.push(message);
    // An evicted client is not reading and would never see a status, so the stream is reset.
    this.output ??= new OutputCharge(
      this.host.memory.reserveOutput(this.method.kind !== 'unary', () => this.reset(ErrorCode.ENHANCE_YOUR_CALM)),
    );
    this.output.onQueued(message, this.queue.bytes - before);
    this.wantTurn();
  }

  private wantTurn(): void {
    if (this.queuedBytes > 0 && this.sendWindow > 0) this.host.wantTurn(this);
  }

  onSent(listener: () => void): void {
    this.sentListener = listener;
  }

  end(status: CallStatus): void {
    if (this.closed || this.trailers) return;
    this.finish(status.code === OK && this.headersSent ? okTrailers : trailersOf(status, !this.headersSent));
  }

  private finish(trailers: Buffer): void {
    this.trailers = trailers;
    this.dropInput();
    if (this.queuedBytes === 0) this.sendTrailers(trailers);
  }

  private sendTrailers(trailers: Buffer): void {
    const { output } = this.host;
    output.headers(Flag.END_STREAM, this.id, trailers);
    // Tell the client to stop sending, because the rest of the request would be discarded.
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
    if (!this.trailers) this.notifySent();
    else if (queue.bytes === 0) this.sendTrailers(this.trailers);
    this.wantTurn();
  }

  private notifySent(): void {
    try {
      this.sentListener?.();
    } catch (thrown) {
      this.onThrown(thrown);
    }
  }

  private close(): void {
    this.closed = true;
    this.queue = undefined;
    clearTimeout(this.timer);
    this.dropInput();
    this.output?.clear();
    this.host.memory.release(this.reservedBytes);
    this.reservedBytes = 0;
    this.host.remove(this);
    const { listener, otherListeners } = this;
    if (!listener) return;
    this.forgetListeners();
    this.notifyClosed(listener);
    if (otherListeners) for (const other of otherListeners) this.notifyClosed(other);
  }

  private forgetListeners(): void {
    this.listener = undefined;
    this.otherListeners = undefined;
  }

  private notifyClosed(listener: CloseListener): void {
    try {
      listener.onClose();
    } catch (thrown) {
      this.host.onBug(thrown);
    }
  }
}

/** Uses a streaming handler, so that the error is sent without waiting for a request body of unknown size. */
function unknownMethod(path: string): Method {
  return {
    kind: 'bidi',
    onCall(call) {
      call.end({ code: UNIMPLEMENTED, details: `The server does not implement the method ${path}` });
      return { onMessage() {}, onEnd() {} };
    },
  };
}
