import type { Readable } from 'node:stream';
import type { ServerCall } from '../../../net/grpc/call.js';
import type { GatewayFailure } from './failures.js';

/** What carries the JSON texts of one stream of the gateway: a request with its response, or a WebSocket. */
export interface Exchange {
  readonly transport: ServerCall;
  /** What the caller sends. */
  readonly input: Readable;
  /** For a method that takes one message. Where none comes, the exchange ends by itself. */
  readRequest(onText: (text: string) => void): void;
  send(text: string): void;
  readonly waitingBytes: number;
  /** Sets what is called when nothing waits any more. */
  onDrain(callback: () => void): void;
  end(failure?: GatewayFailure): void;
}
