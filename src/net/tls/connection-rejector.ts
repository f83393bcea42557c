/** Rejects HTTP and gRPC connections with an explanation, then closes them. */
import type { Socket } from 'node:net';
import type { Protocol } from '../connections/protocol.js';
import type { RequestStreamHandler, StreamCall } from '../grpc/call.js';
import { GrpcServer } from '../grpc/server.js';
import { UNAUTHENTICATED } from '../grpc/status.js';

/** A client that sends no request, or does not read the response, is disconnected after this long. */
const timeoutMs = 5_000;
/** The size limit for requests on a rejected connection. It is small because they are discarded. */
const maxBytes = 16 * 1024;
const ignoreRequests: RequestStreamHandler = { onMessage() {}, onEnd() {} };

export class ConnectionRejector {
  private readonly server: GrpcServer;
  /** The rejection message for each connection. */
  private readonly messages = new WeakMap<object, string>();

  constructor(onBug: (thrown: unknown) => void) {
    this.server = new GrpcServer({
      messageBytes: maxBytes,
      windowBytes: maxBytes,
      streams: 1,
      keepaliveTimeMs: timeoutMs,
      keepaliveTimeoutMs: timeoutMs,
      slowPeerMs: 0,
      onBug,
    });
    this.server.registerFallback({ kind: 'bidi', onCall: (call) => this.onCall(call) });
  }

  /** @param message a phrase that describes the connection, such as "does not use TLS" */
  reject(socket: Socket, protocol: Exclude<Protocol, 'tls'>, message: string): void {
    if (protocol === 'zookeeper') {
      socket.destroy();
      return;
    }
    const text = `this connection ${message}`;
    const timer = setTimeout(() => socket.destroy(), timeoutMs);
    socket.once('close', () => clearTimeout(timer));
    if (protocol === 'http1') {
      socket.resume();
      socket.end(forbiddenResponse(`${text}\n`));
      return;
    }
    this.server.accept(socket, (connection) => {
      this.messages.set(socket, text);
      // Close the connection after its first call.
      setImmediate(() => connection.drain());
      return true;
    });
  }

  private onCall(call: StreamCall): RequestStreamHandler {
    call.end({ code: UNAUTHENTICATED, details: this.messages.get(call.socket) ?? '' });
    return ignoreRequests;
  }
}

function forbiddenResponse(body: string): string {
  const head = [
    'HTTP/1.1 403 Forbidden',
    'content-type: text/plain; charset=utf-8',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
    // An agent must tell this from the denial of a request that it forwards.
    'x-quorate-reason: CONNECTION_REJECTED',
  ];
  return `${head.join('\r\n')}\r\n\r\n${body}`;
}
