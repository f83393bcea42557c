/**
 * The client side of a call, with any number of messages in each direction. Writes are queued until it is connected.
 */
import { type CallEnd, localStatus, type Origin, requestHead, type SentMetadata, timeoutText } from './call-headers.js';
import { ErrorCode, Flag, FrameType, maxWindow } from './frames.js';
import { MessageError, MessageReader } from './message-reader.js';
import { type SendingHost, SendQueue, sendFrame } from './send-queue.js';
import { protocolError } from './session.js';
import { CANCELLED, DEADLINE_EXCEEDED, INTERNAL, OK } from './status.js';

export interface CallRequest {
  readonly path: string;
  readonly metadata: SentMetadata;
  readonly timeoutMs?: number;
  /** A receive window for this call that is larger than the connection's `windowBytes`. */
  readonly windowBytes?: number | undefined;
}

export interface CallEvents {
  /** The message is a view of the socket buffer. Copy it before retaining it. */
  onMessage(message: Buffer): void;
  /** All written messages have been handed to the connection. May be called from within write(). */
  onDrained?(): void;
  /** Called once, and always asynchronously. An OK status follows all messages; an error is reported immediately. */
  onEnded(end: CallEnd): void;
}

export interface CallLimits {
  /** Maximum size of a response message. */
  readonly messageBytes: number;
  readonly windowBytes: number;
}

export interface CallHost extends SendingHost {
  wantTurn(call: OutgoingCall): void;
  remove(call: OutgoingCall): void;
}

const maxTimerMs = 2 ** 31 - 1;
const empty = Buffer.alloc(0);

export class OutgoingCall {
  id = 0;
  sendWindow = 0;
  /** Set while the stream is open. */
  private host: CallHost | undefined;
  private readonly queue = new SendQueue();
  private readonly reader: MessageReader;
  private readonly windowBytes: number;
  private readonly timer: NodeJS.Timeout | undefined;
  private readonly deadline: number | undefined;
  private sending: 'open' | 'ending' | 'ended' = 'open';
  /** Bytes of the receive window that were consumed and not yet returned with WINDOW_UPDATE. */
  private consumed = 0;
  private paused = false;
  /** An OK status that is held until all messages have been delivered. */
  private ending: CallEnd | undefined;
  private finished = false;

  constructor(
    private readonly request: CallRequest,
    private readonly limits: CallLimits,
    private readonly events: CallEvents,
    private readonly onFinished: (call: OutgoingCall) => void,
  ) {
    this.reader = new MessageReader(limits.messageBytes, 'identity');
    this.windowBytes = request.windowBytes ?? limits.windowBytes;
    const { timeoutMs } = request;
    if (timeoutMs === undefined || timeoutMs > maxTimerMs) return;
    this.deadline = performance.now() + timeoutMs;
    this.timer = setTimeout(
      () => this.finish(localStatus(DEADLINE_EXCEEDED, 'deadline exceeded')),
      Math.ceil(timeoutMs),
    );
  }

  /** True while a part of a message has arrived. */
  get isArriving(): boolean {
    return this.reader.bytes > 0;
  }

  /** The caller must not modify the buffer afterwards. */
  write(message: Buffer): void {
    if (this.finished || this.sending !== 'open') return;
    this.queue.push(message);
    this.send();
  }

  end(): void {
    if (this.sending === 'open') this.sending = 'ending';
    this.send();
  }

  /** Stops delivering messages. Flow control limits the server to one more window of data. */
  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (this.paused) process.nextTick(() => this.deliver());
    this.paused = false;
  }

  cancel(): void {
    this.finish(localStatus(CANCELLED, 'the call was canceled'));
  }

  finish(end: CallEnd): void {
    if (this.finished) return;
    this.finished = true;
    clearTimeout(this.timer);
    this.detach(true);
    this.onFinished(this);
    process.nextTick(() => this.events.onEnded(this.id === 0 ? { ...end, isUnsent: true } : end));
  }

  // ---- called by the connection ----

  begin(host: CallHost, origin: Origin, id: number, window: number): void {
    const { path, metadata } = this.request;
    const timeout =
      this.deadline === undefined ? undefined : { 'grpc-timeout': timeoutText(this.deadline - performance.now()) };
    this.host = host;
    this.id = id;
    host.output.headers(0, id, requestHead(origin, path, { ...metadata, ...timeout }));
    const extraBytes = this.windowBytes - this.limits.windowBytes;
    if (extraBytes > 0) host.output.windowUpdate(id, extraBytes);
    this.addWindow(window);
  }

  addWindow(bytes: number): void {
    this.sendWindow += bytes;
    if (this.sendWindow > maxWindow) throw protocolError('flow control window overflow');
    this.send();
  }

  takeTurn(): void {
    if (this.host && sendFrame(this.host, this, this.queue)) this.send();
  }

  onData(content: Buffer, consumed: number): void {
    this.consumed += consumed;
    if (this.consumed > this.windowBytes) throw protocolError('received more data than the flow control window allows');
    this.reader.push(content);
    this.deliver();
  }

  /** Called when the server's trailers arrive. */
  onEnd(end: CallEnd): void {
    this.detach(this.sending !== 'ended');
    if (end.code !== OK) this.finish(end);
    this.ending = end;
    this.deliver();
  }

  /** Called when the stream was reset or the connection was lost. No more frames may be sent on the stream. */
  onGone(end: CallEnd): void {
    this.detach(false);
    this.finish(end);
  }

  private send(): void {
    if (!this.host) return;
    if (this.queue.bytes > 0) {
      if (this.sendWindow > 0) this.host.wantTurn(this);
    } else if (this.sending === 'ending') {
      this.sending = 'ended';
      this.host.output.frame(FrameType.DATA, Flag.END_STREAM, this.id, empty);
    } else this.events.onDrained?.();
  }

  private deliver(): void {
    for (let message = this.next(); message; message = this.next()) this.events.onMessage(message);
    if (this.paused || this.finished) return;
    if (this.ending)
      this.finish(
        this.reader.bytes === 0 ? this.ending : localStatus(INTERNAL, 'the response ended in the middle of a message'),
      );
    else if (this.consumed * 2 >= this.windowBytes) {
      this.host?.output.windowUpdate(this.id, this.consumed);
      this.consumed = 0;
    }
  }

  private next(): Buffer | undefined {
    try {
      return this.paused || this.finished ? undefined : this.reader.next();
    } catch (error) {
      if (!(error instanceof MessageError)) throw error;
      this.finish(localStatus(error.code, error.message));
      return undefined;
    }
  }

  private detach(withReset: boolean): void {
    const { host } = this;
    this.host = undefined;
    this.queue.clear();
    if (withReset) host?.output.reset(this.id, ErrorCode.CANCEL);
    host?.remove(this);
  }
}
