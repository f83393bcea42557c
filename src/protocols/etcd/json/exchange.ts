import type { Readable } from 'node:stream';
import type { ServerCall } from '../../../net/grpc/call.js';
import type { GatewayFailure } from './failures.js';

/** The transport of one JSON gateway stream: either an HTTP request and response, or a WebSocket. */
export interface Exchange {
  readonly transport: ServerCall;
  /** The bytes that the client sends. */
  readonly input: Readable;
  /**
   * Reads the request of a method that takes a single message. If no request arrives, the HTTP or WebSocket exchange is
   * ended without calling `onText`.
   */
  readRequest(onText: (text: string) => void): void;
  send(text: string): void;
  readonly queuedBytes: number;
  /** Sets the callback for when the send buffer has drained. */
  onDrain(callback: () => void): void;
  end(failure?: GatewayFailure): void;
}
