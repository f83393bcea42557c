/** Says to connections of HTTP why they are not served, and ends them. */
import type { Socket } from 'node:net';
import type { Protocol } from '../connections/protocol.js';
import type { Requests, StreamCall } from '../grpc/call.js';
import { GrpcServer } from '../grpc/server.js';
import { UNAUTHENTICATED } from '../grpc/status.js';

/** Whoever does not ask, or does not read the answer, must not keep the connection. */
const patienceMs = 5_000;
/** Nobody is listened to. */
const mostBytes = 16 * 1024;
const deaf: Requests = { onMessage() {}, onEnd() {} };

export class Refusals {
  private readonly server: GrpcServer;
  /** By connection. */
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

  /** @param sentence goes on after whom it is about: "speaks without TLS" */
  refuse(socket: Socket, protocol: Exclude<Protocol, 'tls'>, sentence: string): void {
    if (protocol === 'zookeeper') {
      socket.destroy();
      return;
    }
    const text = `this connection is refused: it ${sentence}`;
    const timer = setTimeout(() => socket.destroy(), patienceMs);
    socket.once('close', () => clearTimeout(timer));
    if (protocol === 'http1') {
      socket.resume();
      socket.end(answer(`${text}\n`));
      return;
    }
    this.server.accept(socket, (connection) => {
      this.sentences.set(socket, text);
      // It ends with its first call.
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
