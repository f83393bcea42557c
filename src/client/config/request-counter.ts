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
  },
  response: {
    readonly statusCode: number;
    readonly headersSent: boolean;
    readonly writableEnded?: boolean;
    readonly errored?: unknown;
    once(event: 'close', listener: () => void): unknown;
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

type Exchange = Parameters<RequestCounter>;
type Count = (request: CountedRequest) => void;
type HeaderValues = Readonly<Record<string, unknown>>;

export function requestCounter(count: Count): RequestCounter {
  const limit = new HangLimit();
  return (request, response, next) => {
    if (!monitor.test(request.headers['user-agent'] ?? '') && !monitorPath.test(request.url ?? ''))
      observe(request, response, limit, count);
    next?.();
  };
}

function observe(request: Exchange[0], response: Exchange[1], limit: HangLimit, count: Count): void {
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
  response.once('close', () => {
    clearTimeout(timer);
    const ms = performance.now() - arrivedAt;
    const outcome = outcomeOfStatus(response.statusCode);
    const isTimed = !mayWait && outcome === 'succeeded' && response.headersSent && response.writableEnded !== false;
    if (isTimed) limit.learn(ms);
    if (isHung) return;
    const owesResponse = request.complete !== false && !mayWait;
    if (owesResponse && wasDestroyed(socket, response)) count({ outcome: 'failed' });
    else if (response.headersSent) count({ outcome, ms: isTimed ? ms : undefined });
    else if (owesResponse && ms >= limit.disconnectMs) count({ outcome: 'hung' });
  });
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
