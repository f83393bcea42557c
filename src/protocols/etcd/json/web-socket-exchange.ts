/** Gateway streams over WebSocket, with one text message per JSON message. This module is loaded on first use. */

import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { createWebSocketStream, type WebSocket, WebSocketServer } from 'ws';
import { limits } from '../../../base/limits.js';
import type { ServerCall } from '../../../net/grpc/call.js';
import type { Budgets } from '../../../server/call/budgets.js';
import { headBytesOf } from '../../../server/http/request-queue.js';
import { chargeStream } from '../../../server/http/unread-responses.js';
import type { Exchange } from './exchange.js';
import { bodyFailure, failureMessage, type GatewayFailure } from './failures.js';
import { metadataOf } from './gateway-transport.js';

const NORMAL_CLOSURE = 1000;
/** Header size of a masked ping or pong frame (RFC 6455 §5.2). */
const controlHeaderBytes = 6;

const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  autoPong: false,
  // Limit buffered chunks and fragments, because each is a heap object. The limit is enough for a maximum-size message
  // that arrives one TCP segment at a time.
  maxBufferedChunks: 8_192,
  maxFragments: 8_192,
  maxPayload: limits.httpBodyBytes,
  handleProtocols: (offered) => offered.has('Bearer') && 'Bearer',
});

/** Completes the WebSocket handshake. An invalid handshake is rejected and `onOpen` is not called. */
export function acceptWebSocket(
  request: IncomingMessage,
  head: Buffer,
  budgets: Budgets,
  onOpen: (exchange: Exchange) => void,
): void {
  server.handleUpgrade(request, request.socket, head, (webSocket) =>
    onOpen(new WebSocketExchange(request, webSocket, budgets)),
  );
}

class WebSocketExchange implements Exchange {
  readonly transport: ServerCall;
  readonly input: Readable;
  private readonly chargeOutput: () => void;

  constructor(
    request: IncomingMessage,
    private readonly webSocket: WebSocket,
    private readonly budgets: Budgets,
  ) {
    this.chargeOutput = chargeStream(budgets.streams, request.socket);
    this.transport = transportOf(request, webSocket);
    // After an invalid or oversized frame, ws closes the connection itself with an appropriate close code.
    this.input = createWebSocketStream(webSocket).on('error', () => {});
    replyToPings(webSocket);
    this.chargeInput(request.socket);
  }

  /**
   * Charges partial messages to the request budget. ws does not report how much it has buffered, so this counts the
   * socket's bytes since the last complete message.
   */
  private chargeInput(socket: Socket): void {
    const { webSocket, budgets } = this;
    let bytes = 0;
    const drop = (): void => {
      this.send(failureMessage(bodyFailure('no room', budgets)));
      // Skip the closing handshake, which would keep the buffers until the stalled client responds.
      webSocket.terminate();
    };
    const reservation = budgets.requests.reserve(drop);
    socket.prependListener('data', (chunk: Buffer) => {
      bytes += chunk.length;
    });
    socket.on('data', () => {
      if (!socket.destroyed && !reservation.resize(bytes)) drop();
    });
    socket.on('close', () => reservation.release());
    webSocket.on('message', () => {
      bytes = 0;
      reservation.release();
    });
    const onControlFrame = (payload: Buffer): void => {
      bytes = Math.max(0, bytes - payload.length - controlHeaderBytes);
    };
    webSocket.on('ping', onControlFrame).on('pong', onControlFrame);
  }

  readRequest(onText: (text: string) => void): void {
    const timer = setTimeout(() => this.end(bodyFailure('too slow', this.budgets)), limits.httpBodyMs);
    this.webSocket.once('close', () => clearTimeout(timer));
    this.webSocket.once('message', (data) => {
      clearTimeout(timer);
      onText(data.toString());
    });
    this.input.resume();
  }

  send(text: string): void {
    this.webSocket.send(Buffer.from(text), { binary: false });
    this.chargeOutput();
  }

  get queuedBytes(): number {
    return this.webSocket.bufferedAmount;
  }

  onDrain(callback: () => void): void {
    this.transport.socket.on('drain', callback);
  }

  end(failure?: GatewayFailure): void {
    if (failure) this.send(failureMessage(failure));
    this.webSocket.close(NORMAL_CLOSURE);
    // Keep reading, because the client's close frame arrives after everything else that it has sent.
    this.input.removeAllListeners('data').resume();
  }
}

/**
 * Sends one pong at a time, for the latest ping (RFC 6455 §5.5.3), so that pongs do not pile up for a client that is
 * not reading.
 */
function replyToPings(webSocket: WebSocket): void {
  let latest: Buffer | undefined;
  const sendPong = (ping: Buffer): void =>
    webSocket.pong(ping, false, () => {
      if (latest && latest !== ping) sendPong(latest);
      else latest = undefined;
    });
  webSocket.on('ping', (ping) => {
    if (!latest) sendPong(ping);
    latest = ping;
  });
}

/**
 * Browsers cannot set WebSocket headers, so they pass the token as a subprotocol: `new WebSocket(url, ['Bearer',
 * token])`.
 */
function transportOf(request: IncomingMessage, webSocket: WebSocket): ServerCall {
  const { socket, headers } = request;
  const token = /^Bearer, *(.+)/.exec(headers['sec-websocket-protocol'] ?? '')?.[1];
  return {
    metadata: { get: (key) => (key === 'authorization' && token ? [token] : metadataOf(request, key)) },
    deadline: Number.POSITIVE_INFINITY,
    socket,
    unaccountedBytes: headBytesOf(request),
    isEncrypted: socket instanceof TLSSocket,
    onClose: (listener) => void webSocket.once('close', () => listener.onClose()),
  };
}
