/**
 * A grpc-js channel that detects a dead connection. The keepalive of grpc-js pings even while responses arrive, and in an
 * idle fleet those pings were most of the members' work. This channel probes only a connection that has gone silent,
 * which one with a watch does not.
 */
import {
  type CallOptions,
  type Client,
  type ClientOptions,
  InterceptingCall,
  type Interceptor,
  type StatusObject,
  status,
} from '@grpc/grpc-js';
import type { CallFailure } from '../errors.js';
import type { Tuning } from '../options.js';
import type { ByteCounter } from './byte-counter.js';
import type { DialGuard } from './dial-guard.js';
import { type CallStatus, connectTimedOut, isOutOfStreamIds, unsent, withUnsent } from './grpc-js-status.js';
import { Redialer, type RedialTuning } from './redialer.js';

/** The details of the error with which the calls on a dead connection fail. grpc-js uses the same. */
export const connectionDropped = 'Connection dropped';

/** Needs no credentials. Any response will do, even an error. */
export const probePath = '/grpc.health.v1.Health/Check';
const identity = (bytes: Buffer): Buffer => bytes;

/** grpc-js passes a call's options on to the interceptor. */
export interface ChannelCallOptions extends CallOptions {
  readonly isPinned?: boolean | undefined;
}

export class ProbedChannel {
  private readonly redialer: Redialer;
  private readonly calls = new Set<InterceptingCall>();
  /** When a response last arrived, by performance.now(). */
  private heardAt = 0;
  /** Set while the channel waits for silence or for a probe. */
  private timer: NodeJS.Timeout | undefined;
  private isClosed = false;
  /** Why the last attempt to connect failed, until a member responds or an attempt is abandoned. */
  private connectError: string | undefined;

  constructor(
    open: (options: ClientOptions, guard: DialGuard) => Client,
    private readonly tuning: RedialTuning & Pick<Tuning, 'pingMs' | 'pingTimeoutMs'>,
    private readonly bytes: ByteCounter,
    private readonly haveCredentialsChanged?: () => boolean,
  ) {
    this.redialer = new Redialer(
      (options, guard) => open({ ...options, interceptors: [this.intercept] }, guard),
      tuning,
      () => this.calls.size > 0,
    );
  }

  /** The client for a new call. A client's credentials are fixed, so one that must connect again may be replaced. */
  get client(): Client {
    const { redialer, haveCredentialsChanged, isClosed } = this;
    if (haveCredentialsChanged && !isClosed && !redialer.isReady && haveCredentialsChanged()) redialer.replace();
    // This may replace the client, so it comes first.
    redialer.onCall();
    return redialer.client;
  }

  get connection(): number | undefined {
    return this.redialer.connection;
  }

  /**
   * Call this before a call starts. The result tells from the call's failure whether it has only waited for an attempt
   * that lost to another, or was replaced by one. The call should then start again.
   */
  lossDetector(): (failure: CallFailure) => boolean {
    const { timeouts } = this.redialer;
    return ({ isAbandoned = false }) => isAbandoned && !this.isClosed && timeouts === this.redialer.timeouts;
  }

  disconnect(): void {
    if (this.redialer.isReady) this.redialer.replace();
  }

  close(): void {
    this.isClosed = true;
    clearTimeout(this.timer);
    this.redialer.close();
  }

  private readonly intercept: Interceptor = (options, nextCall) => {
    const { client } = this.redialer;
    let hasWaitedTooLong = false;
    const call = new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, start) =>
        start(metadata, {
          onReceiveMetadata: (headers, next) => {
            this.connectError = undefined;
            // grpc-js reports a proxy's HTTP error only once both sides have ended the stream.
            const isGrpc = String(headers.get('content-type')).startsWith('application/grpc');
            if (!isGrpc && options.method_definition.requestStream) call.halfClose();
            next(headers);
          },
          onReceiveMessage: (message, next) => {
            // A unary call that ends without a response reports a null message.
            if (message !== null) this.heardAt = performance.now();
            next(message);
          },
          onReceiveStatus: (ended, next) => {
            this.calls.delete(call);
            if (isOutOfStreamIds(ended)) next(this.onOutOfStreamIds(client, ended));
            else next(hasWaitedTooLong ? unsent(ended, ended.details) : this.noted(withUnsent(ended)));
          },
        }),
      cancel: (next) => {
        next();
        // grpc-js still sends a call that is canceled in the tick in which it started, and would leave it open.
        setImmediate(next);
      },
    });
    this.calls.add(call);
    const { isPinned }: ChannelCallOptions = options;
    if (!isPinned)
      this.redialer.limitWait(() => {
        hasWaitedTooLong = true;
        // On a long link, every handshake outlasts this wait, which would hide a rejected certificate for good.
        const cause = this.connectError ? `; the previous attempt failed: ${this.connectError}` : '';
        call.cancelWithStatus(status.UNAVAILABLE, connectTimedOut + cause);
      });
    if (!this.timer) this.awaitSilence(performance.now());
    return call;
  };

  private noted(ended: CallStatus): CallStatus {
    if (ended.isUnsent && ended.code === status.UNAVAILABLE)
      this.connectError = ended.isAbandoned ? undefined : ended.details;
    return ended;
  }

  /**
   * grpc-js would fail every later call on this connection. A member retires it in time, but a proxy may not.
   * Returns the status with which the call is retried.
   */
  private onOutOfStreamIds(client: Client, ended: StatusObject): CallStatus {
    if (!this.isClosed && client === this.redialer.client) this.redialer.replace();
    return unsent(ended, 'the connection has run out of stream IDs');
  }

  private awaitSilence(since: number): void {
    this.timer = setTimeout(
      () => this.check(since),
      Math.max(1, since + this.tuning.pingMs - performance.now()),
    ).unref();
  }

  /** Probes even if the silent calls have ended, because a client cancels those that take long. */
  private check(since: number): void {
    if (this.heardAt > since) this.continueFrom(this.heardAt);
    else if (this.redialer.isReady) this.probe();
    else this.continueFrom(performance.now());
  }

  private continueFrom(since: number): void {
    if (this.calls.size > 0) this.awaitSilence(since);
    else this.timer = undefined;
  }

  private probe(): void {
    const { total } = this.bytes;
    const deadline = Date.now() + this.tuning.pingTimeoutMs;
    this.redialer.client.makeUnaryRequest(probePath, identity, identity, Buffer.alloc(0), { deadline }, (error) => {
      // If this process was blocked, responses may be waiting to be read.
      setImmediate(() => {
        if (this.isClosed) return;
        if (error?.code === status.DEADLINE_EXCEEDED && this.bytes.total === total) this.reconnect();
        this.continueFrom(performance.now());
      });
    });
  }

  private reconnect(): void {
    for (const call of [...this.calls]) call.cancelWithStatus(status.UNAVAILABLE, connectionDropped);
    this.redialer.replace();
  }
}
