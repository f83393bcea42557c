import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { CloseListener, Metadata, ServerCall } from '../../net/grpc/call.js';
import { headBytesOf } from './request-queue.js';

/** Adapts an HTTP/1.1 request to the ServerCall interface. */
export class HttpTransport implements ServerCall {
  readonly metadata: Metadata;
  readonly deadline: number = Number.POSITIVE_INFINITY;
  readonly socket: Socket;
  readonly isEncrypted: boolean;

  constructor(
    request: IncomingMessage,
    protected readonly response: ServerResponse,
  ) {
    this.metadata = { get: (key) => request.headersDistinct[key] ?? [] };
    this.socket = request.socket;
    this.isEncrypted = request.socket instanceof TLSSocket;
  }

  get unaccountedBytes(): number {
    return headBytesOf(this.response.req);
  }

  get requestBytes(): number {
    return Number(this.response.req.headers['content-length'] ?? 0);
  }

  onClose(listener: CloseListener): void {
    const notify = () => listener.onClose();
    if (this.response.destroyed) setImmediate(notify);
    else this.response.on('close', notify);
  }
}
