import type { IncomingMessage, ServerResponse } from 'node:http';
import { Fifo } from '../../base/fifo.js';
import type { MemoryAccount } from '../../net/connections/call-memory.js';

/** Node's objects for a request and its response, without the headers. */
const requestBytes = 2_048;
/** A header is two strings, and an entry in each of Node's tables. */
const headerBytes = 64;

/** The estimated heap of a request's head. */
export function headBytesOf({ url = '', rawHeaders }: IncomingMessage): number {
  return rawHeaders.reduce((sum, text) => sum + text.length + headerBytes, requestBytes + 2 * url.length);
}

/**
 * Serves the pipelined requests of one connection one at a time. Node would start all of them at once, buffer their responses without a limit, and never
 * close those that are still waiting when the connection ends.
 */
export class RequestQueue {
  private readonly waiting = new Fifo<{ request: IncomingMessage; response: ServerResponse; bytes: number }>();
  private isBusy = false;

  constructor(
    private readonly account: MemoryAccount,
    private readonly serve: (request: IncomingMessage, response: ServerResponse) => void,
  ) {}

  add(request: IncomingMessage, response: ServerResponse): void {
    if (!this.isBusy) {
      this.start(request, response);
      return;
    }
    // Node reads ahead of a body that nobody has asked for yet.
    const bytes = headBytesOf(request) + (hasBody(request) ? request.readableHighWaterMark : 0);
    // No error response could overtake those before it.
    if (this.account.tryTake(bytes, false)) this.waiting.push({ request, response, bytes });
    else request.socket.destroy();
  }

  /** The connection is closed. */
  clear(): void {
    for (let next = this.waiting.shift(); next; next = this.waiting.shift()) this.account.release(next.bytes);
  }

  private start(request: IncomingMessage, response: ServerResponse): void {
    this.isBusy = true;
    response.once('close', this.startNext);
    this.serve(request, response);
  }

  private readonly startNext = (): void => {
    this.isBusy = false;
    const next = this.waiting.shift();
    if (!next) return;
    this.account.release(next.bytes);
    if (next.request.socket.writable) this.start(next.request, next.response);
  };
}

function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0;
}
