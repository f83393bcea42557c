/**
 * The transport interface for calls to one member. Applications use grpc-js (grpc-js-transport.ts). The CLI uses a
 * lighter transport, because loading grpc-js and making one call adds nearly twice Node's own startup time.
 * test/client/connection/transport.long.test.ts tests both against this contract.
 */
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import type { Method } from '../../wire/proto/schema.js';
import type { CallFailure } from '../errors.js';
import type { Tuning } from '../options.js';
import type { Arrange } from './name-addresses.js';
import type { TlsOptions } from './tls.js';

export interface Cancellable {
  /** Makes the call fail with CANCELLED. */
  cancel(): void;
}

export interface UnaryCall extends Cancellable {
  /** True once the response has begun to arrive. */
  readonly isArriving: boolean;
  /** True while the call waits for its connection to be verified. The caller must then enforce the deadline. */
  readonly isHeld?: boolean;
}

export interface ResponseStream<Res> extends Cancellable, AsyncIterable<Res> {
  on(event: 'data', listener: (response: Res) => void): unknown;
  on(event: 'error', listener: (failure: CallFailure) => void): unknown;
  /** `end` may be emitted after `error`. */
  on(event: 'end', listener: () => void): unknown;
  pause(): void;
  resume(): void;
}

export interface DuplexStream<Req, Res> extends ResponseStream<Res> {
  write(request: Req): void;
  end(): void;
}

/** A transport connects only for a call, also after a failed attempt, and never sends a call twice. */
export interface Transport {
  /** A value that identifies the connection that a new call would use, or undefined if it would need a new one. */
  readonly connection: unknown;
  /** The bytes that all its connections have received. */
  readonly bytesRead: number;
  /**
   * Sends a unary call with an already encoded request.
   * @param deadline Unix time in milliseconds.
   * @param isPinned True if no other member can take the call. It then waits for a slow connection until its deadline.
   */
  unary<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
    done: (failure: CallFailure | null, response?: Res) => void,
    isPinned?: boolean,
  ): UnaryCall;
  /** @param isPinned True if the call should wait for a slow connection, for as long as an attempt lasts. */
  serverStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    metadata: SentMetadata,
    isPinned?: boolean,
  ): ResponseStream<Res>;
  duplexStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    metadata: SentMetadata,
  ): DuplexStream<Req, Res>;
  /** Makes the next call open a new connection. Calls that have been sent continue on theirs. */
  disconnect(): void;
  close(): void;
}

/**
 * @param address "host:port"
 * @param arrange orders the addresses of a host name
 */
export type OpenTransport = (
  address: string,
  tls: TlsOptions | undefined,
  tuning: Tuning,
  arrange?: Arrange,
) => Transport;
