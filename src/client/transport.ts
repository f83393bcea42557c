/**
 * What carries calls to one member. For programs that is grpc-js (grpc-js-transport.ts). The command brings a lighter one, since to load grpc-js and make one
 * call takes nearly twice as long again as to start Node.js. test/client/transport.test.ts holds both to this contract.
 */
import type { SentMetadata } from '../net/grpc/call-headers.js';
import type { Method } from '../wire/proto/schema.js';
import type { CallFailure } from './errors.js';
import type { Tuning } from './options.js';
import type { TlsOptions } from './tls.js';

export interface Cancellable {
  /** The call fails with CANCELLED. */
  cancel(): void;
}

export interface ResponseStream<Res> extends Cancellable, AsyncIterable<Res> {
  on(event: 'data', listener: (response: Res) => void): unknown;
  on(event: 'error', listener: (failure: CallFailure) => void): unknown;
  /** It may follow an error. */
  on(event: 'end', listener: () => void): unknown;
  pause(): void;
  resume(): void;
}

export interface DuplexStream<Req, Res> extends ResponseStream<Res> {
  write(request: Req): void;
  end(): void;
}

/** It connects when there is a call, and repeats nothing. */
export interface Transport {
  /**
   * Sends one call with an already encoded request.
   * @param deadline milliseconds since 1970
   */
  unary<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
    done: (failure: CallFailure | null, response?: Res) => void,
  ): Cancellable;
  serverStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    metadata: SentMetadata,
  ): ResponseStream<Res>;
  duplexStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    metadata: SentMetadata,
  ): DuplexStream<Req, Res>;
  close(): void;
}

/** @param address "host:port" */
export type OpenTransport = (address: string, tls: TlsOptions | undefined, tuning: Tuning) => Transport;
