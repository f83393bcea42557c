import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { Slot } from '../../connections/connections.js';
import { SerialConnection } from '../../connections/serial-connection.js';
import type { PageGuard } from './page-guard.js';
import { sendText } from './responses.js';
import { Routes, type Values } from './routes.js';
import { targetOf } from './target.js';

export type HttpMethod = 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE' | 'PATCH' | 'OPTIONS';
/** @param values what the path says, where it has values (Routes) */
export type HttpHandler = (request: IncomingMessage, response: ServerResponse, values: Values) => void;

const tcpKeepAliveMs = 30_000;

/** The HTTP/1.1 side of the client port: paths and what answers there. It gets its connections from the port and binds nothing itself. */
export class HttpSide {
  private readonly server: Server;
  private readonly routes = new Routes<HttpHandler>();
  private readonly connections = new WeakMap<Socket, SerialConnection>();
  private closing = false;
  /** By prefix, what adds routes that are not there yet. */
  private readonly later = new Map<string, () => Promise<void>>();

  constructor(readonly guard: PageGuard) {
    // A request that streams, such as a watch, ends when its caller wants: who reads a whole body has a bound of its own.
    const options = { headersTimeout: limits.httpHeadMs, requestTimeout: 0, keepAliveTimeout: limits.httpIdleMs };
    this.server = createServer(options, (request, response) => this.onRequest(request, response));
    // Starts what enforces headersTimeout, and what knows the connections that are idle: node does so when a server begins to listen.
    this.server.emit('listening');
  }

  /** @param path without a query; see Routes */
  route(method: HttpMethod, path: string, handler: HttpHandler): void {
    this.routes.add(method, path, handler);
  }

  /** Has the routes below a prefix added with the first request for one of them: a member that gets none does not load them. */
  routeLater(prefix: string, add: () => Promise<void>): void {
    let added: Promise<void> | undefined;
    this.later.set(prefix, () => {
      added ??= add().then(() => void this.later.delete(prefix));
      return added;
    });
  }

  /** Serves a connection from the first byte that was not read yet. */
  accept(socket: Socket, slot: Slot): void {
    this.connections.set(socket, new SerialConnection(slot, () => void socket.destroy()));
    // The only sign that the caller of a quiet stream is gone without a word.
    socket.setKeepAlive(true, tcpKeepAliveMs);
    this.server.emit('connection', socket);
  }

  /** Cuts connections without a request; the others end with their answer. */
  close(): void {
    this.closing = true;
    this.server.close();
  }

  private onRequest(request: IncomingMessage, response: ServerResponse): void {
    if (this.closing) response.setHeader('connection', 'close');
    const connection = this.connections.get(request.socket);
    response.once('close', () => connection?.end());
    if (connection?.begin() === false) {
      response.setHeader('connection', 'close');
      sendText(response, 503, 'too many connections are in use here: ask another member, or again later\n');
      return;
    }
    const refusal = this.guard.refusalOf(request);
    if (refusal !== undefined) {
      sendText(response, 403, `${refusal}\n`);
      return;
    }
    this.dispatch(request, response);
  }

  private dispatch(request: IncomingMessage, response: ServerResponse): void {
    const { path } = targetOf(request);
    for (const [prefix, add] of this.later) {
      if (!path.startsWith(prefix)) continue;
      add().then(
        () => this.dispatch(request, response),
        () => sendText(response, 503, 'this member cannot load its own files, as after an update: restart it\n'),
      );
      return;
    }
    const found = this.routes.find(request.method ?? '', path);
    if (found.kind === 'handler') found.handler(request, response, found.values);
    else if (found.kind === 'otherMethods') {
      response.setHeader('allow', found.methods.join(', '));
      sendText(response, 405, 'Method Not Allowed\n');
    } else sendText(response, 404, '404 page not found\n');
  }
}
