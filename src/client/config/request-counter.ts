/** Counts the requests of an HTTP server for canary analysis. */
import { type Exchange, exchangeOf, type ServedRequest, type ServedResponse } from './exchange.js';
import { HangLimit } from './hang-limit.js';
import { type CountedRequest, outcomeOfStatus } from './request-tally.js';

/** A listener for the `request` event of `node:http` or `node:http2`, and middleware for Express or Connect. */
export type RequestCounter = (request: ServedRequest, response: ServedResponse, next?: () => void) => void;

/** Health checks and scrapes say nothing about real requests, and would dilute their error rate. */
const monitor =
  /^(?:quorate-health|kube-probe\/|Consul Health Check|ELB-HealthChecker\/|GoogleHC\/|Envoy\/HC|Prometheus\/)/;
/** A script that waits for a starting instance to become healthy must not count as failed requests. */
const monitorPath = /^\/(actuator\/)?(healthz?|readyz?|livez|metrics)(\/(live|read)\w*)?\/?(\?|$)/;
const longPollUrl =
  /\/(long[-_]?)?poll(ing)?(\/|\?|$)|\/watch(\/|\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling/i;
/** A pending request keeps its response and body in memory. */
const maxPending = 1_000;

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

function observe(request: ServedRequest, response: ServedResponse, server: Server): void {
  const { count, limit } = server;
  // Routers rewrite the URL.
  const { url = '', headers } = request;
  const exchange = exchangeOf(request, response);
  const arrivedAt = performance.now();
  const mayWait = isLongLived(url, headers);
  let isHung = false;
  const onOverdue = (): void => {
    if (response.headersSent) return;
    // While the handler waits for an upload, the slow party is the caller.
    isHung = !exchange.isUploading();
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
    const owesResponse = !exchange.wasUploadAbandoned() && !mayWait;
    if (owesResponse && exchange.wasDestroyed()) count({ outcome: 'failed' });
    else if (response.headersSent) count({ outcome, ms: isTimed ? ms : undefined });
    else if (owesResponse) onDisconnect(exchange, ms, server);
  });
}

function onDisconnect(exchange: Exchange, ms: number, server: Server): void {
  const { limit } = server;
  if (limit.noteDisconnect(ms)) server.count({ outcome: 'hung' });
  // Node.js does not show that a handler has returned, so silence means a hang only if the request was already slow.
  else if (limit.shortTimeouts.isSlow(ms) && !exchange.mayEndSilently()) awaitHandler(exchange, ms, server);
}

function awaitHandler(exchange: Exchange, waitedMs: number, server: Server): void {
  if (server.pending >= maxPending) return;
  server.pending++;
  const hasResponded = exchange.watchForResponse();
  setTimeout(() => {
    server.pending--;
    if (!hasResponded()) server.count({ outcome: 'hung' });
  }, server.limit.ms - waitedMs).unref();
}

function isLongLived(url: string, { upgrade, accept, prefer }: HeaderValues): boolean {
  // Java's client offers h2c with ordinary requests.
  if (upgrade !== undefined && upgrade !== 'h2c') return true;
  return String(accept).includes('text/event-stream') || String(prefer).includes('wait=') || longPollUrl.test(url);
}
