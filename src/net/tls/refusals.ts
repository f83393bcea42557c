/** Rejects HTTP and gRPC connections with an explanation, then closes them. */
import type { Socket } from 'node:net';
import type { Protocol } from '../connections/protocol.js';
import type { Requests, StreamCall } from '../grpc/call.js';
import { GrpcServer } from '../grpc/server.js';
import { UNAUTHENTICATED } from '../grpc/status.js';

/** A client that sends no request, or does not read the response, is disconnected after this long. */
const patienceMs = 5_000;
/** Requests are discarded, so the limits are small. */
const mostBytes = 16 * 1024;
const deaf: Requests = { onMessage() {}, onEnd() {} };

export class Refusals {
  private readonly server: GrpcServer;
  /** The rejection message for each connection. */
  private readonly sentences = new WeakMap<object, string>();

  constructor(onBug: (thrown: unknown) => void) {
    this.server = new GrpcServer({
      messageBytes: mostBytes,
      windowBytes: mostBytes,
      streams: 1,
      keepaliveTimeMs: patienceMs,
      keepaliveTimeoutMs: patienceMs,
      slowPeerMs: 0,
      onBug,
    });
    this.server.registerOthers({ kind: 'bidi', onCall: (call) => this.onCall(call) });
  }

  /** @param message a phrase that describes the connection, such as "does not use TLS" */
  refuse(socket: Socket, protocol: Exclude<Protocol, 'tls'>, sentence: string): void {
    if (protocol === 'zookeeper') {
      socket.destroy();
      return;
    }
    const text = `this connection ${sentence}`;
    const timer = setTimeout(() => socket.destroy(), patienceMs);
    socket.once('close', () => clearTimeout(timer));
    if (protocol === 'http1') {
      socket.resume();
      socket.end(answer(`${text}\n`));
      return;
    }
    this.server.accept(socket, (connection) => {
      this.sentences.set(socket, text);
      // Close the connection after its first call.
      setImmediate(() => connection.drain());
      return true;
    });
  }

  private onCall(call: StreamCall): Requests {
    call.end({ code: UNAUTHENTICATED, details: this.sentences.get(call.socket) ?? '' });
    return deaf;
  }
}

function answer(body: string): string {
  const head = [
    'HTTP/1.1 403 Forbidden',
    'content-type: text/plain; charset=utf-8',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
  ];
  return `${head.join('\r\n')}\r\n\r\n${body}`;
}
