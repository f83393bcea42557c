/** Streams of the gateway over WebSocket, each message a text. Loaded with the first one. */
import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { createWebSocketStream, type WebSocket, WebSocketServer } from 'ws';
import { limits } from '../../../base/limits.js';
import type { ServerCall } from '../../../grpc/call.js';
import type { Exchange } from './exchange.js';
import { bodyFailure, failureMessage, type GatewayFailure } from './failures.js';
import { metadataOf } from './gateway-caller.js';

const NORMAL_CLOSURE = 1000;

const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  autoPong: false,
  maxPayload: limits.httpBodyBytes,
  handleProtocols: (offered) => offered.has('Bearer') && 'Bearer',
});

/** Answers the handshake; a wrong one is refused, and there is no exchange. */
export function acceptWebSocket(request: IncomingMessage, head: Buffer, onOpen: (exchange: Exchange) => void): void {
  server.handleUpgrade(request, request.socket, head, (webSocket) => onOpen(new WebSocketExchange(request, webSocket)));
}

class WebSocketExchange implements Exchange {
  readonly caller: ServerCall;
  readonly input: Readable;

  constructor(
    request: IncomingMessage,
    private readonly webSocket: WebSocket,
  ) {
    this.caller = callerOf(request, webSocket);
    // After a wrong or too large frame ws closes, with a code that says why.
    this.input = createWebSocketStream(webSocket).on('error', () => {});
    answerPings(webSocket);
  }

  readRequest(onText: (text: string) => void): void {
    const timer = setTimeout(() => this.end(bodyFailure('too slow')), limits.httpBodyMs);
    this.webSocket.once('close', () => clearTimeout(timer));
    this.webSocket.once('message', (data) => {
      clearTimeout(timer);
      onText(data.toString());
    });
    this.input.resume();
  }

  send(text: string): void {
    this.webSocket.send(text);
  }

  get waitingBytes(): number {
    return this.webSocket.bufferedAmount;
  }

  onDrain(callback: () => void): void {
    this.caller.socket.on('drain', callback);
  }

  end(failure?: GatewayFailure): void {
    if (failure) this.send(failureMessage(failure));
    this.webSocket.close(NORMAL_CLOSURE);
    // The caller's own closing frame comes behind all that it has sent.
    this.input.removeAllListeners('data').resume();
  }
}

/** One pong at a time, for the latest ping (RFC 6455 §5.5.3): they must not pile up for a caller that does not read. */
function answerPings(webSocket: WebSocket): void {
  let latest: Buffer | undefined;
  const answer = (ping: Buffer): void =>
    webSocket.pong(ping, false, () => {
      if (latest && latest !== ping) answer(latest);
      else latest = undefined;
    });
  webSocket.on('ping', (ping) => {
    if (!latest) answer(ping);
    latest = ping;
  });
}

/** A browser can set no headers, so it offers its token as a subprotocol: `new WebSocket(url, ['Bearer', token])`. */
function callerOf(request: IncomingMessage, webSocket: WebSocket): ServerCall {
  const { socket, headers } = request;
  const token = /^Bearer, *(.+)/.exec(headers['sec-websocket-protocol'] ?? '')?.[1];
  return {
    metadata: { get: (key) => (key === 'authorization' && token ? [token] : metadataOf(request, key)) },
    deadline: Number.POSITIVE_INFINITY,
    socket,
    isEncrypted: socket instanceof TLSSocket,
    onOver: (listener) => void webSocket.once('close', () => listener.onOver()),
  };
}
