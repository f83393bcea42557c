import type { Failure } from '../call/status.js';

/** HTTP status codes, indexed by gRPC status code. */
const statuses = [200, 408, 500, 400, 504, 404, 409, 403, 429, 412, 409, 400, 501, 500, 503, 500, 401];

export function httpStatusOf(code: number): number {
  return statuses[code] ?? 500;
}

/**
 * The status for an exceeded tenant quota in protocols without error reasons, as in Kubernetes. Their clients take 429
 * and 5xx as a reason to retry or to change servers.
 */
export const quotaExceededStatus = 403;

/** Returns the `Retry-After` header, in whole seconds, for an exceeded write rate. */
export function retryAfterOf({ reason, metadata }: Failure): { readonly 'retry-after': string } | undefined {
  const { retryAfterMs } = metadata;
  if (reason !== 'QUOTA_EXCEEDED' || retryAfterMs === undefined) return undefined;
  return { 'retry-after': String(Math.ceil(Number(retryAfterMs) / 1_000)) };
}
