/** The interfaces that the gRPC server exposes to method handlers. */
import type { Socket } from 'node:net';
import type { CallStatus } from './status.js';

/** The context of a call, without its messages. */
export interface ServerCall {
  readonly metadata: Metadata;
  /** The client's deadline as Unix time in milliseconds, or Infinity if it set none. */
  readonly deadline: number;
  /** The client's connection, shared by all calls on it. */
  readonly socket: Socket;
  /** True if the call arrived over TLS. */
  readonly isEncrypted: boolean;
  /** The estimated heap usage of the request, unless its transport has already accounted for it. */
  readonly unaccountedBytes?: number;
  /** The approximate size of the request, if it is known. */
  readonly requestBytes?: number;
  /**
   * Adds a listener for when the client cancels or disconnects. For a streaming call it also fires once the status is
   * sent.
   */
  onClose(listener: CloseListener): void;
}

/** An interface instead of a callback, to avoid allocating a closure for every pending call. */
export interface CloseListener {
  onClose(): void;
}

/** The request metadata. */
export interface Metadata {
  /** Returns all values of a lowercase key, or an empty array if it was not sent. */
  get(key: string): readonly (string | Buffer)[];
}

/** A streaming call. */
export interface StreamCall extends ServerCall {
  /** The client's address, "host:port". */
  readonly caller: string;
  /** Sends the response headers with this metadata, ahead of the first message. Values must be printable ASCII. */
  accept(metadata: Readonly<Record<string, string>>): void;
  /** Queues a message. It may wait for up to `holdMs` to share a socket write with later ones. */
  send(message: Buffer, holdMs?: number): void;
  /** Bytes of queued messages that are held back by flow control. */
  readonly queuedBytes: number;
  /** Sets the listener that is called whenever `queuedBytes` decreases. */
  onSent(listener: () => void): void;
  /** Ends the call after the queued messages are sent. Later calls to end() and send() do nothing. */
  end(status: CallStatus): void;
  /** Stops delivering messages until resume(). Flow control limits the client to one more window of data. */
  pause(): void;
  resume(): void;
}

/** A unary call. */
export interface SingleCall extends ServerCall {
  /** Sends the response: either an error status or a message. Call it once. */
  respond(failure: CallStatus | null, response?: Buffer): void;
}

/** The handler for a stream of requests. */
export interface RequestStreamHandler {
  onMessage(message: Buffer): void;
  /** Called when part of a still incomplete message arrives. */
  onPart?(): void;
  /** Called when the client half-closes the stream. */
  onEnd(): void;
}

/** The handler registered for a request path. Handlers must not throw. */
export type Method =
  | { readonly kind: 'unary'; readonly onCall: (request: Buffer, call: SingleCall) => void }
  | { readonly kind: 'serverStream'; readonly onCall: (request: Buffer, call: StreamCall) => void }
  | { readonly kind: 'bidi'; readonly onCall: (call: StreamCall) => RequestStreamHandler };
