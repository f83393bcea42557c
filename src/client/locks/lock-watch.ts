/** Follows the state of one acquisition, failing over between members. */
import type { QuorateError } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import { LockState } from '../../wire/proto/gen/quorate/v1/LockState.js';
import { lockService, type ResponseHeader, type WatchLockResponse } from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import { type Expectation, ResilientStream, type Retry, type StreamOwner } from '../connection/resilient-stream.js';
import type { Subchannel } from '../connection/subchannel.js';
import type { Cancellable, ResponseStream } from '../connection/transport.js';
import type { Failure } from '../errors.js';

export interface LockListener {
  onState(state: LockState, header: ResponseHeader | null): void;
  /** Called for an error that only a person can fix. The watch keeps trying until it is closed. */
  onRejected(error: QuorateError): void;
}

type Stream = ResponseStream<WatchLockResponse>;

export class LockWatch implements StreamOwner<WatchLockResponse, Stream> {
  readonly what = 'the watch of a lock';
  private readonly resilient: ResilientStream<WatchLockResponse, Stream>;
  private lastMessageAt = 0;
  private hasEnded = false;
  /** Set from a failure until the next response. */
  private stall: Cancellable | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly name: string,
    private readonly lease: string,
    private readonly listener: LockListener,
  ) {
    this.resilient = new ResilientStream(connection, this);
    if (connection.adopt(this)) this.resilient.open();
  }

  close(): void {
    this.stall?.cancel();
    this.resilient.close();
    this.connection.release(this);
  }

  open(subchannel: Subchannel, metadata: SentMetadata): Stream {
    const request = { name: this.name, lease: this.lease, progressMs: this.connection.tuning.progressMs };
    return subchannel.serverStream(lockService.watch, request, metadata);
  }

  onOpened(): void {
    this.lastMessageAt = performance.now();
  }

  onLost(): void {}

  expectation(): Expectation {
    return { since: this.lastMessageAt, timeoutMs: this.connection.tuning.watchQuietMs };
  }

  ageOf({ progress }: WatchLockResponse): number | undefined {
    const ageMs = progress?.leaderContactAgeMs ?? 0;
    return ageMs > this.connection.tuning.leaderContactLimitMs ? ageMs : undefined;
  }

  onResponse({ state, header }: WatchLockResponse): void {
    this.lastMessageAt = performance.now();
    this.hasEnded = state === LockState.LOCK_STATE_ENDED;
    this.stall?.cancel();
    this.stall = undefined;
    this.resilient.onProgress();
    this.listener.onState(state, header);
  }

  onEnd(): boolean {
    if (this.hasEnded) this.close();
    return this.hasEnded;
  }

  onFailure({ error }: Failure, suggested: Retry): Retry {
    this.stall ??= this.connection.stalls.expectResponse({ lastError: error });
    if (suggested === 'rejected') this.listener.onRejected(error);
    return suggested;
  }
}
