/**
 * The stream behind a bulk writer. Sends packets in order to any available member, and resends unacknowledged packets
 * if the stream breaks.
 */

import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { bulkActions } from '../../wire/proto/bulk-fields.js';
import {
  type BulkRefusal,
  BulkWriteRequest,
  type BulkWriteResponse,
  bulkService,
} from '../../wire/proto/gen/quorate.js';
import type { Message } from '../../wire/proto/schema.js';
import { anonymousMetadata } from '../auth/identity.js';
import { StreamLogin } from '../auth/stream-login.js';
import type { Backoff } from '../connection/backoff.js';
import type { Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import type { DuplexStream } from '../connection/transport.js';
import { type Failure, failureOf, identityChangedInDoubt, inDoubt, isDenied } from '../errors.js';
import { Packets } from './packets.js';

/** The maximum number of packets in flight. Members retain the results of slightly more than this. */
const maxInFlight = 16;

const preEncoded: Message<Buffer, object> = {
  name: bulkService.write.request.name,
  encode: (bytes) => bytes,
  decode: bulkService.write.request.decode,
};
const method = { ...bulkService.write, request: preEncoded };

type Stream = DuplexStream<Buffer, BulkWriteResponse>;

export interface BulkListener {
  /** Called when all operations up to `upTo` have been committed or rejected. */
  onAcknowledged(upTo: number, revision: number): void;
  onRejection(number: number, rejection: BulkRefusal): void;
  /** Called at most once. No other callback follows it. */
  onFailure(error: QuorateError): void;
}

export class BulkCall {
  private readonly packets = new Packets();
  private id: string;
  /**
   * Subtracted from sequence numbers on the wire, because numbering restarts at 1 after the cluster expires a stream.
   */
  private offset = 0;
  private acknowledged = 0;
  private endpoint: Endpoint;
  private stream: Stream | undefined;
  private readonly backoff: Backoff;
  private readonly login: StreamLogin;
  private reopening: Timer | undefined;
  private watchdog: NodeJS.Timeout | undefined;
  /** The number of stream failures since the last response. */
  private failures = 0;
  /**
   * `progressAt` is the time of the last response, or when waiting began. `askedAt` is when waiting for the current
   * member began. Both use performance.now().
   */
  private progressAt = 0;
  private askedAt = 0;
  /** The most informative error so far, reported if the writer times out. */
  private bestError: QuorateError | undefined;
  /**
   * True once an empty probe stream has passed the access check. No packets are sent before that, because an access
   * error does not say whether earlier packets were applied. A failure to connect resets it, so that packets do not
   * count as sent while they wait for a connection.
   */
  private isAdmitted = false;
  private over = false;

  constructor(
    private readonly connection: Connection,
    private readonly label: { readonly author: string; readonly comment: string; readonly commit?: string },
    private readonly timeoutMs: number,
    private readonly listener: BulkListener,
  ) {
    this.id = connection.nextRequestId();
    this.endpoint = connection.ring.preferred;
    this.backoff = connection.ring.backoff();
    this.login = new StreamLogin(connection);
  }

  /** True if so little is in flight that a partly filled packet should be sent right away. */
  get isIdle(): boolean {
    return !this.packets.hasUnsent && this.packets.inFlight < 2;
  }

  /** Queues a packet. Call send() to transmit it. */
  add(first: number, count: number, operations: Buffer): void {
    if (this.packets.isEmpty) {
      this.progressAt = performance.now();
      this.watch();
    }
    this.packets.add({ first, count, operations, sends: 0 });
  }

  /** Sends queued packets, up to the in-flight limit. */
  send(): void {
    const { packets } = this;
    if (this.over || this.reopening !== undefined || !packets.hasUnsent) return;
    const stream = this.stream ?? this.open();
    if (!stream || !this.isAdmitted) return;
    while (packets.inFlight < maxInFlight) {
      if (packets.inFlight === 0) this.askedAt = performance.now();
      const packet = packets.next();
      if (packet === undefined) return;
      const head = BulkWriteRequest.encode({
        stream: this.id,
        first: packet.first - this.offset,
        acknowledged: this.acknowledged - this.offset,
        ...this.label,
      });
      stream.write(Buffer.concat([head, packet.operations]));
    }
  }

  /** Returns the key or document name of an unacknowledged operation. */
  nameOf(number: number): { readonly key: Buffer | undefined; readonly document: string | undefined } {
    const fields = this.packets.find(number);
    if (fields === undefined) return { key: undefined, document: undefined };
    const key = fields.bytes.subarray(fields.keyStart, fields.keyEnd);
    const raw = fields.action === bulkActions.put || fields.action === bulkActions.delete;
    if (raw) return { key: Buffer.from(key), document: undefined };
    return { key: undefined, document: `${fields.namespace}/${key.toString('utf8')}` };
  }

  close(): void {
    this.over = true;
    this.login.reset();
    this.reopening?.cancel();
    clearInterval(this.watchdog);
    this.packets.clear();
    this.drop();
  }

  private get isInDoubt(): boolean {
    return this.packets.all.some(({ sends }) => sends > 0);
  }

  private open(): Stream | undefined {
    const wasAnonymous = this.login.sentMetadata === anonymousMetadata;
    const metadata = this.login.metadata((failure) => (failure ? this.onBroken(failure) : this.send()));
    if (!metadata) return undefined;
    if (wasAnonymous !== (metadata === anonymousMetadata) && this.isInDoubt) {
      this.end(identityChangedInDoubt());
      return undefined;
    }
    const stream: Stream = this.endpoint.transport.duplexStream(method, metadata);
    this.stream = stream;
    // Keep the listeners after the stream is dropped, because a canceled stream still emits an error.
    stream.on('data', (response: BulkWriteResponse) => {
      if (this.stream === stream) this.onResponse(response);
    });
    stream.on('error', (error) => {
      if (this.stream === stream) this.onBroken(failureOf(error, this.endpoint.address));
    });
    stream.on('end', () => {
      if (this.stream === stream) this.onEnded();
    });
    if (!this.isAdmitted) {
      this.askedAt = performance.now();
      stream.end();
    }
    return stream;
  }

  private onEnded(): void {
    if (this.isAdmitted) {
      this.failOver(new QuorateError('UNREACHABLE', 'the member closed the stream'), false);
      return;
    }
    this.isAdmitted = true;
    this.drop();
    this.send();
  }

  private drop(): void {
    const { stream } = this;
    this.stream = undefined;
    this.packets.sendAgain();
    stream?.cancel();
  }

  private onResponse(response: BulkWriteResponse): void {
    this.failures = 0;
    this.bestError = undefined;
    this.backoff.reset();
    this.progressAt = this.askedAt = performance.now();
    this.login.reset();
    this.connection.ring.hear(response, this.endpoint);
    for (const rejection of response.refusals) {
      this.listener.onRejection(rejection.number + this.offset, rejection);
      if (this.over) return;
    }
    this.acknowledged = response.upTo + this.offset;
    this.packets.settle(this.acknowledged);
    if (this.packets.isEmpty) this.unwatch();
    this.listener.onAcknowledged(this.acknowledged, response.header?.revision ?? 0);
  }

  private onBroken(failure: Failure): void {
    const { error, retry, retryAfterMs } = failure;
    if (failure.isUnsent) {
      this.packets.unsend();
      this.isAdmitted = false;
    }
    if (isDenied(failure) && this.login.renew(error)) this.failOver(error, !this.login.shouldFailOver);
    else if (error.reason === 'STREAM_EXPIRED') this.onExpired(error);
    else if (error.reason === 'STREAM_GAP') this.failOver(error, true);
    else if (error.reason === 'CONNECTION_REJECTED') this.end(error);
    else if (retry === 'never' && error.reason !== 'CANCELLED' && error.reason !== 'DEADLINE_EXCEEDED') this.end(error);
    else this.failOver(error, retry === 'later', retryAfterMs);
  }

  /**
   * Handles STREAM_EXPIRED. Packets that were sent only once were not applied and can be resent under a new stream ID.
   * If any packet was sent earlier as well, its outcome is unknown.
   */
  private onExpired(error: QuorateError): void {
    if (this.packets.all.some(({ sends }) => sends > 1)) {
      this.end(new QuorateError('OUTCOME_UNKNOWN', error.message));
      return;
    }
    this.id = this.connection.nextRequestId();
    this.offset = this.acknowledged;
    this.drop();
    this.send();
  }

  private failOver(error: QuorateError, later: boolean, retryAfterMs?: number): void {
    this.bestError = error;
    this.drop();
    const { ring } = this.connection;
    ring.log.debug({ from: this.endpoint.address, why: error.message }, 'retrying the bulk write stream');
    if (!later) this.endpoint = ring.failOver(this.endpoint, error.message);
    this.failures++;
    if (this.packets.isEmpty) return;
    const delay = this.failures < ring.size && !later ? 0 : this.backoff.next(retryAfterMs);
    // This timer keeps the process alive, because a caller is waiting and no stream is open.
    this.reopening = setLongTimeout(() => {
      this.reopening = undefined;
      this.send();
    }, delay);
  }

  /** Starts the watchdog. Its timer is unref'd because the stream keeps the process alive. */
  private watch(): void {
    this.watchdog ??= setInterval(() => this.onWatchdog(), this.connection.ring.tuning.sweepMs).unref();
  }

  private unwatch(): void {
    clearInterval(this.watchdog);
    this.watchdog = undefined;
  }

  private onWatchdog(): void {
    const now = performance.now();
    const { hedgeAfterMs } = this.connection.ring.tuning;
    // A response may be queued behind a large one, but another member must be tried while there is time.
    const mayBeQueued = this.endpoint.mayHaveQueued(this.askedAt, hedgeAfterMs);
    const mayWait = mayBeQueued && now - this.progressAt < this.timeoutMs - hedgeAfterMs;
    if (now - this.progressAt > this.timeoutMs)
      this.end(
        this.bestError ??
          new QuorateError('DEADLINE_EXCEEDED', `no response to bulk writes within ${Math.round(this.timeoutMs)} ms`),
      );
    else if (this.stream !== undefined && now - this.askedAt > hedgeAfterMs && !mayWait)
      this.failOver(new QuorateError('DEADLINE_EXCEEDED', 'timed out waiting for a response'), false);
  }

  private end(error: QuorateError): void {
    if (this.over) return;
    const reported = this.isInDoubt ? inDoubt(error) : error;
    this.close();
    this.listener.onFailure(reported);
  }
}
