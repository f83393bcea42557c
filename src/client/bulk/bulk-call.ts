/**
 * The stream behind a bulk writer. Sends packets in order to any available member, and resends unacknowledged packets
 * if the stream breaks.
 */

import { QuorateError } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import { bulkActions } from '../../wire/proto/bulk-fields.js';
import {
  type BulkRefusal,
  BulkWriteRequest,
  type BulkWriteResponse,
  bulkService,
} from '../../wire/proto/gen/quorate.js';
import type { Message } from '../../wire/proto/schema.js';
import { anonymousMetadata } from '../auth/identity.js';
import type { Connection } from '../connection/connection.js';
import { timedOut } from '../connection/endpoint.js';
import { type Expectation, ResilientStream, type Retry, type StreamOwner } from '../connection/resilient-stream.js';
import { type Subchannel, smallBytes } from '../connection/subchannel.js';
import type { DuplexStream } from '../connection/transport.js';
import type { WaitingCall } from '../connection/waiting.js';
import { type Failure, identityChangedInDoubt, inDoubt } from '../errors.js';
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

export class BulkCall implements StreamOwner<BulkWriteResponse, Stream>, WaitingCall {
  readonly what = 'bulk writes';
  private readonly packets = new Packets();
  private id: string;
  /**
   * Subtracted from sequence numbers on the wire, because numbering restarts at 1 after the cluster expires a stream.
   */
  private offset = 0;
  private acknowledged = 0;
  private readonly resilient: ResilientStream<BulkWriteResponse, Stream>;
  private wasAnonymous = true;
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
    this.resilient = new ResilientStream(connection, this);
  }

  /** True if so little is in flight that a partly filled packet should be sent right away. */
  get isQuiet(): boolean {
    return !this.packets.hasUnsent && this.packets.inFlight < 2;
  }

  /** A large upload may be the cause of the congestion, and would only start again on the second connection. */
  get isUrgent(): boolean {
    return this.packets.all.reduce((bytes, { operations }) => bytes + operations.length, 0) <= smallBytes;
  }

  /** Queues a packet. Call send() to transmit it. */
  add(first: number, count: number, operations: Buffer): void {
    if (this.packets.isEmpty) {
      this.progressAt = performance.now();
      this.connection.waiting.add(this);
    }
    this.packets.add({ first, count, operations, sends: 0 });
  }

  /** Sends queued packets, up to the in-flight limit. */
  send(): void {
    const { packets, resilient } = this;
    if (this.over || !packets.hasUnsent) return;
    resilient.open();
    const { stream } = resilient;
    if (!stream || !this.isAdmitted) return;
    if (packets.inFlight === 0) this.askedAt = performance.now();
    while (packets.inFlight < maxInFlight) {
      const packet = packets.next();
      if (packet === undefined) break;
      const head = BulkWriteRequest.encode({
        stream: this.id,
        first: packet.first - this.offset,
        acknowledged: this.acknowledged - this.offset,
        ...this.label,
      });
      stream.write(Buffer.concat([head, packet.operations]));
    }
    resilient.expect();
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
    this.connection.waiting.delete(this);
    this.packets.clear();
    this.resilient.close();
  }

  open(subchannel: Subchannel, metadata: SentMetadata): Stream | undefined {
    if (this.wasAnonymous !== (metadata === anonymousMetadata) && this.isInDoubt) this.abort(identityChangedInDoubt());
    this.wasAnonymous = metadata === anonymousMetadata;
    this.askedAt = performance.now();
    return this.over ? undefined : subchannel.duplexStream(method, metadata);
  }

  onOpened(stream: Stream): void {
    if (this.isAdmitted) this.send();
    else stream.end();
  }

  onEnd(): boolean {
    const wasProbe = !this.isAdmitted;
    this.isAdmitted = true;
    return wasProbe;
  }

  onLost(): void {
    this.packets.sendAgain();
  }

  isIdle(): boolean {
    return this.packets.isEmpty;
  }

  expectation(): Expectation | undefined {
    const timeoutMs = this.connection.tuning.hedgeAfterMs;
    const lastChanceAt = this.progressAt + this.timeoutMs - timeoutMs;
    return this.packets.isEmpty ? undefined : { since: this.askedAt, timeoutMs, lastChanceAt };
  }

  onResponse(response: BulkWriteResponse): void {
    this.resilient.onProgress();
    this.bestError = undefined;
    this.progressAt = this.askedAt = performance.now();
    for (const rejection of response.refusals) {
      this.listener.onRejection(rejection.number + this.offset, rejection);
      if (this.over) return;
    }
    this.acknowledged = response.upTo + this.offset;
    this.packets.settle(this.acknowledged);
    if (this.packets.isEmpty) this.connection.waiting.delete(this);
    this.listener.onAcknowledged(this.acknowledged, response.header?.revision ?? 0);
  }

  /** Packets that expired with their stream can be resent under a new ID, unless one was sent earlier as well. */
  onFailure({ error, isUnsent }: Failure, suggested: Retry): Retry {
    const { packets } = this;
    if (isUnsent) {
      packets.unsend();
      this.isAdmitted = false;
    }
    if (error.reason === 'STREAM_EXPIRED') {
      if (packets.all.some(({ sends }) => sends > 1)) this.abort(new QuorateError('OUTCOME_UNKNOWN', error.message));
      this.id = this.connection.nextRequestId();
      this.offset = this.acknowledged;
      return 'now';
    }
    this.bestError = error;
    if (error.reason === 'STREAM_GAP') return 'later';
    if (suggested === 'rejected' || error.reason === 'CONNECTION_REJECTED') this.abort(error);
    return suggested;
  }

  sweep(now: number): void {
    if (now - this.progressAt > this.timeoutMs)
      this.abort(this.bestError ?? timedOut(`no response to bulk writes within ${Math.round(this.timeoutMs)} ms`));
  }

  abort(error: QuorateError): void {
    if (this.over) return;
    const reported = this.isInDoubt ? inDoubt(error) : error;
    this.close();
    this.listener.onFailure(reported);
  }

  private get isInDoubt(): boolean {
    return this.packets.all.some(({ sends }) => sends > 0);
  }
}
