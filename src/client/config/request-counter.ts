/** Counts the requests of an HTTP server for canary analysis. */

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

/** A caller that leaves after this long has timed out. It is just under the common timeout of one second. */
const hungAfterMs = 900;
/** The limit for a request whose caller could leave unnoticed. It is just over the common long poll of 30 s. */
const unobservedHungAfterMs = 35_000;

type Exchange = Parameters<RequestCounter>;
type HeaderValues = Readonly<Record<string, unknown>>;

export function requestCounter(count: (hasFailed: boolean) => void): RequestCounter {
  return (request, response, next) => {
    if (!monitor.test(request.headers['user-agent'] ?? '') && !monitorPath.test(request.url ?? ''))
      observe(request, response, count);
    next?.();
  };
}

function observe(request: Exchange[0], response: Exchange[1], count: (hasFailed: boolean) => void): void {
  // Routers rewrite the URL.
  const { url = '', headers } = request;
  const socket = request.httpVersionMajor === 1 ? request.socket : undefined;
  const arrivedAt = performance.now();
  let isCounted = false;
  // Node.js stops reading from the socket while a large body is unread, and then notices no disconnect.
  const onOverdue = (): void => {
    isCounted =
      request.complete === false && !request.readableDidRead && !response.headersSent && !isLongLived(url, headers);
    if (isCounted) count(true);
  };
  const hasBody = 'content-length' in headers || 'transfer-encoding' in headers;
  const timer = hasBody ? setTimeout(onOverdue, unobservedHungAfterMs).unref() : undefined;
  response.once('close', () => {
    clearTimeout(timer);
    if (isCounted) return;
    const wasUploading = request.complete === false;
    if (wasDestroyed(socket, response) && !wasUploading && !isLongLived(url, headers)) count(true);
    else if (response.headersSent) count(response.statusCode >= 500);
    else if (performance.now() - arrivedAt >= hungAfterMs && !wasUploading && !isLongLived(url, headers)) count(true);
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
