/** Counts the requests of an HTTP server for canary analysis. */

/** A listener for the `request` event of `node:http`, and middleware for Express or Connect. */
export type RequestCounter = (
  request: { readonly url?: string | undefined; readonly headers: { readonly 'user-agent'?: string | undefined } },
  response: {
    readonly statusCode: number;
    readonly headersSent: boolean;
    once(event: 'close', listener: () => void): unknown;
  },
  next?: () => void,
) => void;

/** Health checks and scrapes say nothing about real requests, and would dilute their error rate. */
const monitor =
  /^(?:quorate-health|kube-probe\/|Consul Health Check|ELB-HealthChecker\/|GoogleHC\/|Envoy\/HC|Prometheus\/)/;
/** A script that waits for a starting instance to become healthy must not count as failed requests. */
const monitorPath = /^\/(actuator\/)?(healthz?|readyz?|livez|metrics)(\/(live|read)\w*)?\/?(\?|$)/;

export function requestCounter(count: (hasFailed: boolean) => void): RequestCounter {
  return ({ url = '', headers }, response, next) => {
    if (!monitor.test(headers['user-agent'] ?? '') && !monitorPath.test(url))
      response.once('close', () => response.headersSent && count(response.statusCode >= 500));
    next?.();
  };
}
