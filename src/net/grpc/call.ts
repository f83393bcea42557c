/** What the server gives to those who answer calls. */
import type { Socket } from 'node:net';
import type { CallStatus } from './status.js';

/** What a call is beside its messages. */
export interface ServerCall {
  readonly metadata: Metadata;
  /** Until when the caller waits, milliseconds of the wall clock; infinite when it does not say. */
  readonly deadline: number;
  /** The caller's connection: the same for all calls on it. */
  readonly socket: Socket;
  /** It came over TLS. */
  readonly isEncrypted: boolean;
  /** The estimated heap of the request, unless its transport has already accounted for that. */
  readonly unaccountedBytes?: number;
  /** Sets who is told when the caller is gone. For a streaming call also: when its status is sent. */
  onOver(listener: OverListener): void;
}

/** An object, not a function: there is one for each call that waits. */
export interface OverListener {
  onOver(): void;
}

/** What the caller sent along. */
export interface Metadata {
  /** All values of a key in lower case; none for one that was not sent. */
  get(key: string): readonly (string | Buffer)[];
}

/** A call of which messages come or go in any number. */
export interface StreamCall extends ServerCall {
  /** Where the caller is, "host:port". */
  readonly caller: string;
  /** Answers before the first message, with this beside it: printable ASCII. */
  accept(metadata: Readonly<Record<string, string>>): void;
  /** Queues a message. */
  send(message: Buffer): void;
  /** Bytes of messages that wait for the caller to take what was sent before. */
  readonly waitingBytes: number;
  /** Sets what is called each time that waitingBytes has become less. */
  onSent(listener: () => void): void;
  /** Ends the call after what waits. Later calls of this and of send() do nothing. */
  end(status: CallStatus): void;
  /** No message is handed over until resume(), and the caller cannot send more than a window. */
  pause(): void;
  resume(): void;
}

/** A call of one message each way. */
export interface SingleCall extends ServerCall {
  /** Answers, once: with a status that is not OK, or with a message. */
  respond(failure: CallStatus | null, answer?: Buffer): void;
}

/** The server's side of a stream of requests. */
export interface Requests {
  onMessage(message: Buffer): void;
  /** More of a message has come, which is not whole yet. */
  onPart?(): void;
  /** The caller sends nothing more. */
  onEnd(): void;
}

/** What the path of a request stands for. Handlers do not throw. */
export type Method =
  | { readonly kind: 'unary'; readonly onCall: (request: Buffer, call: SingleCall) => void }
  | { readonly kind: 'serverStream'; readonly onCall: (request: Buffer, call: StreamCall) => void }
  | { readonly kind: 'bidi'; readonly onCall: (call: StreamCall) => Requests };
