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
