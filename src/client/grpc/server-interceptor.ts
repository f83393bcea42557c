/** Counts the calls of a grpc-js server for canary analysis, as `request-counter.ts` does for HTTP. */
import {
  ServerInterceptingCall,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
  type ServerMethodDefinition,
  status,
} from '@grpc/grpc-js';
import { HangLimit } from '../config/hang-limit.js';
import type { CountedRequest } from '../config/request-tally.js';

type Counter = { countServed(request: CountedRequest): void };
type Method = ServerMethodDefinition<unknown, unknown>;
type Listener = Parameters<ServerInterceptingCall['start']>[0];
type Status = Parameters<ServerInterceptingCall['sendStatus']>[0];

/** These services say nothing about real calls, and would dilute their error rate. */
const monitorPath = /^\/grpc\.(health|reflection|channelz)\./;

/** The codes whose HTTP status in `google.rpc.Code` is from 400 to 499. */
const refusals: ReadonlySet<number> = new Set([
  status.CANCELLED,
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.ALREADY_EXISTS,
  status.PERMISSION_DENIED,
  status.RESOURCE_EXHAUSTED,
  status.FAILED_PRECONDITION,
  status.ABORTED,
  status.OUT_OF_RANGE,
  status.UNAUTHENTICATED,
]);

/** A caller's timer starts before the server's, so its cancellation can arrive ahead of the deadline. */
const deadlineShare = 0.9;

/** Receives the unary calls while they are in progress. */
interface OpenCalls {
  add(call: object): void;
  delete(call: object): void;
}

export function countingInterceptor(counter: Counter, open?: OpenCalls): ServerInterceptor {
  const limit = new HangLimit();
  // `serve` adds an interceptor to a server that may already have one.
  return (method, call) =>
    monitorPath.test(method.path) || (call instanceof CountedCall && call.counter === counter)
      ? new ServerInterceptingCall(call)
      : new CountedCall(call, method, limit, counter, open);
}

function outcomeOfCode(code: number): CountedRequest['outcome'] {
  if (code === status.OK) return 'succeeded';
  return refusals.has(code) ? 'refused' : 'failed';
}

class CountedCall extends ServerInterceptingCall {
  private readonly arrivedAt = performance.now();
  private readonly timeoutMs = Number(this.getDeadline()) - Date.now();
  private readonly isStream: boolean;
  private timer: NodeJS.Timeout | undefined;
  private state: 'open' | 'hung' | 'ended' = 'open';
  /** While the server waits for the request message, the slow party is the caller. */
  private isReading = false;
  private hasRequest = false;
  private hasResponded = false;
  private unwritten: { readonly message: unknown } | undefined;

  constructor(
    call: ServerInterceptingCallInterface,
    private readonly method: Method,
    private readonly limit: HangLimit,
    readonly counter: Counter,
    private readonly open: OpenCalls | undefined,
  ) {
    super(call);
    this.isStream = method.requestStream || method.responseStream;
  }

  override start(listener: Listener): void {
    super.start({
      onReceiveMetadata: (metadata) => {
        if (!this.isStream) {
          this.timer = setTimeout(() => this.onOverdue(), this.limit.ms).unref();
          this.open?.add(this);
        }
        listener.onReceiveMetadata(metadata);
      },
      onReceiveMessage: (message) => {
        this.isReading = false;
        this.hasRequest = true;
        listener.onReceiveMessage(message);
      },
      onReceiveHalfClose: () => {
        this.isReading = false;
        // The caller has abandoned its upload, to which grpc-js responds with UNIMPLEMENTED.
        if (!this.hasRequest && !this.method.requestStream) this.end();
        listener.onReceiveHalfClose();
      },
      // grpc-js calls this at the end of every call, also after a status.
      onCancel: () => {
        if (this.end()) this.onEndWithoutStatus();
        this.open?.delete(this);
        listener.onCancel();
      },
    });
  }

  override startRead(): void {
    this.isReading = true;
    super.startRead();
  }

  override sendMessage(message: unknown, callback: () => void): void {
    this.hasResponded = true;
    this.unwritten = { message };
    super.sendMessage(message, () => {
      this.unwritten = undefined;
      callback();
    });
  }

  override sendStatus(result: Status): void {
    const outcome = outcomeOfCode(result.code);
    const isTimed = outcome === 'succeeded' && !this.isStream && this.state !== 'ended';
    const ms = isTimed ? performance.now() - this.arrivedAt : undefined;
    if (ms !== undefined) this.limit.learn(ms);
    if (this.end()) this.counter.countServed({ outcome, ms });
    super.sendStatus(result);
  }

  /** Returns true if the call has not been counted yet. */
  private end(): boolean {
    clearTimeout(this.timer);
    const wasOpen = this.state === 'open';
    this.state = 'ended';
    return wasOpen;
  }

  private onOverdue(): void {
    if (this.hasResponded) return;
    if (this.isReading) return void this.timer?.refresh();
    this.state = 'hung';
    this.counter.countServed({ outcome: 'hung' });
  }

  private onEndWithoutStatus(): void {
    const ms = performance.now() - this.arrivedAt;
    if (this.hasResponded) this.counter.countServed({ outcome: this.hasInvalidResponse() ? 'failed' : 'succeeded' });
    else if (this.isStream || this.isReading) return;
    else if (ms >= deadlineShare * this.timeoutMs || this.limit.noteDisconnect(ms))
      this.counter.countServed({ outcome: 'hung' });
  }

  /** If a response cannot be serialized, grpc-js sends INTERNAL without passing it through the interceptors. */
  private hasInvalidResponse(): boolean {
    try {
      if (this.unwritten) this.method.responseSerialize(this.unwritten.message);
      return false;
    } catch {
      return true;
    }
  }
}
