/** Counts the requests of an HTTP server for canary analysis. */
import { HangLimit } from './hang-limit.js';
import { type CountedRequest, outcomeOfStatus } from './request-tally.js';

/** A listener for the `request` event of `node:http`, and middleware for Express or Connect. */
export type RequestCounter = (
  request: {
    readonly url?: string | undefined;
    readonly headers: { readonly 'user-agent'?: string | undefined };
    readonly httpVersionMajor?: number;
    readonly socket?: { readonly readableEnded?: boolean; readonly errored?: unknown };
    readonly complete?: boolean;
    readonly readableDidRead?: boolean;
    listenerCount?(event: 'close' | 'aborted'): number;
  },
  response: {
    readonly statusCode: number;
    readonly headersSent: boolean;
    readonly writableEnded?: boolean;
    readonly errored?: unknown;
    once(event: 'close', listener: () => void): unknown;
    prependOnceListener?(event: 'close', listener: () => void): unknown;
    listenerCount?(event: 'close'): number;
  },
  next?: () => void,
) => void;

/** Health checks and scrapes say nothing about real requests, and would dilute their error rate. */
const monitor =
  /^(?:quorate-health|kube-probe\/|Consul Health Check|ELB-HealthChecker\/|GoogleHC\/|Envoy\/HC|Prometheus\/)/;
/** A script that waits for a starting instance to become healthy must not count as failed requests. */
const monitorPath = /^\/(actuator\/)?(healthz?|readyz?|livez|metrics)(\/(live|read)\w*)?\/?(\?|$)/;
const longPollUrl =
  /\/(long[-_]?)?poll(ing)?(\/|\?|$)|\/watch(\/|\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling/i;
/** A pending request keeps its response and body in memory. */
const maxPending = 1_000;

type Exchange = Parameters<RequestCounter>;
type Count = (request: CountedRequest) => void;
type HeaderValues = Readonly<Record<string, unknown>>;

interface Server {
  readonly count: Count;
  readonly limit: HangLimit;
  /** The number of requests whose callers left early, and whose handlers may still hang. */
  pending: number;
}

export function requestCounter(count: Count): RequestCounter {
  const server: Server = { count, limit: new HangLimit(), pending: 0 };
  return (request, response, next) => {
    if (!monitor.test(request.headers['user-agent'] ?? '') && !monitorPath.test(request.url ?? ''))
      observe(request, response, server);
    next?.();
  };
}

function observe(request: Exchange[0], response: Exchange[1], server: Server): void {
  const { count, limit } = server;
  // Routers rewrite the URL.
  const { url = '', headers } = request;
  const socket = request.httpVersionMajor === 1 ? request.socket : undefined;
  const arrivedAt = performance.now();
  const mayWait = isLongLived(url, headers);
  let isHung = false;
  const onOverdue = (): void => {
    if (response.headersSent) return;
    // While the handler waits for an upload, the slow party is the caller.
    isHung = !(request.complete === false && request.readableDidRead);
    if (isHung) count({ outcome: 'hung' });
    else timer?.refresh();
  };
  const timer = mayWait ? undefined : setTimeout(onOverdue, limit.ms).unref();
  // This must run first, because the handler's own listeners may remove themselves or respond.
  (response.prependOnceListener ?? response.once).call(response, 'close', () => {
    clearTimeout(timer);
    const ms = performance.now() - arrivedAt;
    const outcome = outcomeOfStatus(response.statusCode);
    const isTimed = !mayWait && outcome === 'succeeded' && response.headersSent && response.writableEnded !== false;
    if (isTimed) limit.learn(ms);
    if (isHung) return;
    const owesResponse = request.complete !== false && !mayWait;
    if (owesResponse && wasDestroyed(socket, response)) count({ outcome: 'failed' });
    else if (response.headersSent) count({ outcome, ms: isTimed ? ms : undefined });
    else if (owesResponse) onDisconnect(request, response, ms, server);
  });
}

function onDisconnect(request: Exchange[0], response: Exchange[1], ms: number, server: Server): void {
  const { disconnectMs, shortTimeouts } = server.limit;
  if (ms >= disconnectMs || shortTimeouts.noteDisconnect(ms)) server.count({ outcome: 'hung' });
  // Node.js does not show that a handler has returned, so silence means a hang only if the request was already slow.
  else if (shortTimeouts.isSlow(ms) && !mayEndSilently(request, response)) awaitHandler(response, ms, server);
}

/** A handler that listens for the disconnect may stop, and a closed HTTP/2 response does not record its end. */
function mayEndSilently(request: Exchange[0], response: Exchange[1]): boolean {
  const listeners =
    response.listenerCount?.('close') || request.listenerCount?.('close') || request.listenerCount?.('aborted');
  return request.httpVersionMajor !== 1 || listeners !== 0;
}

function awaitHandler(response: Exchange[1], waitedMs: number, server: Server): void {
  if (server.pending >= maxPending) return;
  server.pending++;
  const { statusCode } = response;
  setTimeout(() => {
    server.pending--;
    // Koa sets the status, but writes nothing to a closed connection.
    const hasResponded = response.headersSent || response.writableEnded || response.statusCode !== statusCode;
    if (!hasResponded) server.count({ outcome: 'hung' });
  }, server.limit.ms - waitedMs).unref();
}

/** Returns true if the server cut the response off, as Express does after an exception in the middle of a body. */
function wasDestroyed(socket: Exchange[0]['socket'], { writableEnded, errored }: Exchange[1]): boolean {
  if (!socket || writableEnded !== false || socket.readableEnded) return false;
  return Boolean(errored) || !socket.errored;
}

function isLongLived(url: string, { upgrade, accept, prefer }: HeaderValues): boolean {
  // Java's client offers h2c with ordinary requests.
  if (upgrade !== undefined && upgrade !== 'h2c') return true;
  return String(accept).includes('text/event-stream') || String(prefer).includes('wait=') || longPollUrl.test(url);
}
