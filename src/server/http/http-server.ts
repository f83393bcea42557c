import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { Slot } from '../../net/connections/connections.js';
import type { RetirableConnection, RetirableServer } from '../../net/connections/retirable.js';
import type { OriginCheck } from '../../net/http/origin-check.js';
import { targetOf } from '../../net/http/target.js';
import { type Calls, internalError } from '../call/calls.js';
import { Cors, respondToPreflight, setCorsHeaders } from './cors.js';
import { HttpConnection } from './http-connection.js';
import { rejectMisdirectedGrpc } from './misdirected-grpc.js';
import { RequestQueue } from './request-queue.js';
import { sendText } from './responses.js';
import { type PathParams, Routes } from './routes.js';
import { upgradingIf } from './upgrades.js';

export type HttpMethod = 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE' | 'PATCH' | 'OPTIONS';
/**
 * An exception or a rejected promise fails the request with status 500.
 * @param values the path parameters (see Routes)
 */
export type HttpHandler = (request: IncomingMessage, response: ServerResponse, values: PathParams) => unknown;
/**
 * Takes over the connection.
 * @param head bytes already read after the request headers
 */
type WebSocketHandler = (request: IncomingMessage, head: Buffer) => Promise<void>;

const tcpKeepAliveMs = 30_000;

/**
 * The HTTP/1.1 server of the client port, with its routes. It does not listen itself; the port passes it connections.
 */
export class HttpServer implements RetirableServer {
  readonly cors = new Cors();
  private readonly server: Server;
  private readonly routes = new Routes<HttpHandler>();
  private readonly webSockets = new Map<string, WebSocketHandler>();
  private readonly unknown = new Map<string, (response: ServerResponse) => void>();
  private readonly connections = new Map<Socket, HttpConnection>();
  private readonly queues = new WeakMap<Socket, RequestQueue>();
  private closing = false;
  /** Loaders of routes that are not registered yet, by path prefix. */
  private readonly lazyRoutes = new Map<string, () => Promise<void>>();

  constructor(
    readonly originCheck: OriginCheck,
    private readonly calls: Pick<Calls, 'budgets' | 'requests'>,
  ) {
    // No request timeout: a streaming request, such as a watch, lasts as long as the client wants. readBody has its own
    // timeout.
    const options = { headersTimeout: limits.httpHeadMs, requestTimeout: 0, keepAliveTimeout: limits.httpIdleMs };
    this.server = createServer({ ...options, IncomingMessage: upgradingIf((request) => this.acceptsUpgrade(request)) });
    this.server.on('request', (request, response) => this.queues.get(request.socket)?.add(request, response));
    this.server.on('upgrade', (request, socket, head) => {
      if (!calls.requests.attempt('a WebSocket upgrade', () => this.onUpgrade(request, head))) socket.destroy();
    });
    // Node starts enforcing headersTimeout and tracking idle connections on the 'listening' event.
    this.server.emit('listening');
  }

  /** @param path a path pattern without a query string; see Routes */
  route(method: HttpMethod, path: string, handler: HttpHandler): void {
    this.routes.add(method, path, handler);
  }

  routeWebSocket(path: string, handler: WebSocketHandler): void {
    this.webSockets.set(path, handler);
  }

  /** Sets the response for paths under a prefix that match no route. */
  routeUnknown(prefix: string, respond: (response: ServerResponse) => void): void {
    this.unknown.set(prefix, respond);
  }

  /**
   * Registers the routes under a prefix lazily, on the first request, so that a member does not load code that it never
   * uses.
   */
  routeLazily(prefix: string, add: () => Promise<void>): void {
    let added: Promise<void> | undefined;
    this.lazyRoutes.set(prefix, () => {
      added ??= add().then(() => void this.lazyRoutes.delete(prefix));
      return added;
    });
  }

  /** Serves a connection, starting at its first unread byte. */
  accept(socket: Socket, slot: Slot): void {
    this.connections.set(socket, new HttpConnection(socket, slot));
    const queue = new RequestQueue(this.calls.budgets.calls.accountOf(socket), (request, response) =>
      this.attempt(response, () => this.onRequest(request, response)),
    );
    this.queues.set(socket, queue);
    socket.once('close', () => {
      queue.clear();
      this.connections.delete(socket);
    });
    // TCP keep-alive is the only way to detect that the client of an idle stream has vanished.
    socket.setKeepAlive(true, tcpKeepAliveMs);
    this.server.emit('connection', socket);
    // Node restarts reading on 'resume', which is emitted a tick late, even if the socket was paused again meanwhile.
    // Later pause() calls then do nothing, and an unread request body would be buffered without limit.
    socket.on('resume', () => {
      if (socket.isPaused()) socket.emit('pause');
    });
  }

  retirableConnections(): Iterable<RetirableConnection> {
    return this.connections.values();
  }

  /** Closes idle connections. The others close after their current response. */
  close(): void {
    this.closing = true;
    this.server.close();
  }

  /** Runs a request's handler, catching and reporting any exception. */
  private attempt(response: ServerResponse, handle: () => unknown): void {
    const fail = (thrown: unknown): void => {
      this.calls.requests.report('an HTTP request', thrown);
      if (response.headersSent) response.destroy();
      else sendText(response, 500, `${internalError().message}\n`);
    };
    try {
      const result = handle();
      if (result instanceof Promise) result.catch(fail);
    } catch (thrown) {
      fail(thrown);
    }
  }

  private onRequest(request: IncomingMessage, response: ServerResponse): unknown {
    if (this.closing) response.setHeader('connection', 'close');
    const connection = this.connections.get(request.socket);
    if (connection?.beginResponse(response) === false) {
      response.setHeader('connection', 'close');
      sendText(response, 503, `${connection.slot.rejection()}\n`);
      return;
    }
    const isCorsAllowed = this.cors.allows(request);
    if (isCorsAllowed) setCorsHeaders(request, response);
    const rejection = this.originCheck.rejectionOf(request, isCorsAllowed);
    if (rejection !== undefined) {
      sendText(response, 403, `${rejection}\n`);
      return;
    }
    if (isCorsAllowed && request.method === 'OPTIONS') return respondToPreflight(request, response);
    return this.dispatch(request, response);
  }

  /** An upgrade that is not accepted is handled as an ordinary request. */
  private acceptsUpgrade(request: IncomingMessage): boolean {
    return (
      request.headers.upgrade?.toLowerCase() === 'websocket' &&
      this.webSockets.has(targetOf(request).path) &&
      this.originCheck.rejectionOf(request, this.cors.allows(request)) === undefined
    );
  }

  private onUpgrade(request: IncomingMessage, head: Buffer): void {
    const { socket } = request;
    // Node removes its error listener on upgrade, and an unhandled 'error' event would crash the process.
    socket.on('error', () => {});
    const reject = () => socket.end('HTTP/1.1 503 Service Unavailable\r\n\r\n', () => socket.destroy());
    if (this.connections.get(socket)?.begin() === false) reject();
    else this.webSockets.get(targetOf(request).path)?.(request, head).catch(reject);
  }

  private dispatch(request: IncomingMessage, response: ServerResponse): unknown {
    const { path } = targetOf(request);
    for (const [prefix, add] of this.lazyRoutes) {
      if (!path.startsWith(prefix)) continue;
      return add().then(
        () => this.dispatch(request, response),
        () =>
          sendText(
            response,
            503,
            'this member cannot load its own program files, possibly because they were updated; restart it\n',
          ),
      );
    }
    const found = this.routes.find(request.method ?? '', path);
    if (found.kind === 'handler') return found.handler(request, response, found.values);
    if (found.kind === 'otherMethods') {
      response.setHeader('allow', found.methods.join(', '));
      sendText(response, 405, 'Method Not Allowed\n');
    } else if (!rejectMisdirectedGrpc(request, path, response)) this.sendNotFound(path, response);
  }

  private sendNotFound(path: string, response: ServerResponse): void {
    const respond = [...this.unknown].find(([prefix]) => path.startsWith(prefix))?.[1];
    if (respond) respond(response);
    else sendText(response, 404, '404 page not found\n');
  }
}
