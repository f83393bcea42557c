import type { IncomingMessage, ServerResponse } from 'node:http';
import { QuorateError, reasons } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { Metadata, SingleCall } from '../../../net/grpc/call.js';
import type { CallStatus } from '../../../net/grpc/status.js';
import type { Calls } from '../../../server/call/calls.js';
import type { Dialect } from '../../../server/call/dialect.js';
import type { Failure } from '../../../server/call/status.js';
import type { HttpResponse } from '../../../server/http/http-call.js';
import { httpStatusOf, retryAfterOf } from '../../../server/http/http-status.js';
import { HttpTransport } from '../../../server/http/http-transport.js';
import { chargeResponse } from '../../../server/http/unread-responses.js';
import { SessionCookie } from './session-cookie.js';

export function failureJson({ reason, message, metadata }: Failure): string {
  return JSON.stringify({ reason, message, metadata });
}

export function errorResponse(failure: Failure): HttpResponse {
  const status = httpStatusOf(reasons[failure.reason]);
  return { status, headers: { 'content-type': 'application/json' }, body: failureJson(failure) };
}

export const jsonDialect: Dialect = {
  statusOf(failure) {
    const retryAfter = retryAfterOf(failure)?.['retry-after'];
    const status = { code: reasons[failure.reason], details: failureJson(failure) };
    return retryAfter ? { ...status, metadata: { 'retry-after': Buffer.from(retryAfter) } } : status;
  },
  maxResponseBytes: Number.POSITIVE_INFINITY,
  waitMs: limits.etcdWaitMs,
};

/** Headers that forbid caching a response and embedding it in another page. */
export const privateHeaders = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
  'x-frame-options': 'DENY',
};

/**
 * Transport for JSON routes. Programs authenticate with an `Authorization` header, browsers with the session cookie.
 */
export class JsonTransport extends HttpTransport implements SingleCall {
  override readonly metadata: Metadata;
  readonly cookie: SessionCookie;

  constructor(
    private readonly request: IncomingMessage,
    override readonly response: ServerResponse,
    readonly calls: Pick<Calls, 'replica' | 'budgets' | 'freshness'>,
  ) {
    super(request, response);
    this.cookie = new SessionCookie(request, response, () => calls.replica.machine.auth.signingKey);
    this.metadata = {
      get: (key) => request.headersDistinct[key] ?? (key === 'authorization' ? this.cookie.sessions : []),
    };
  }

  /**
   * CSRF protection. A page on another port of this host is same-site, so the browser sends the cookie with its
   * requests. Such a page cannot send a JSON content type without CORS, which is never enabled.
   */
  checkCsrf(): void {
    const { method, headers } = this.request;
    if (method === 'GET' || /^application\/json\s*(?:;|$)/i.test(headers['content-type'] ?? '')) return;
    if (this.cookie.sessions.length > 0)
      throw new QuorateError(
        'PERMISSION_DENIED',
        'writes authenticated by the session cookie require "Content-Type: application/json"',
      );
  }

  reject(failure: Failure): void {
    this.respond(jsonDialect.statusOf(failure));
  }

  respond(failure: CallStatus | null, payload?: Buffer): void {
    const { response } = this;
    if (response.headersSent || response.destroyed) return;
    const status = failure ? httpStatusOf(failure.code) : 200;
    const body = failure?.details ?? payload ?? '';
    // Use Bearer: a Basic challenge would make the browser show its own login dialog over the console.
    if (status === 401) response.setHeader('www-authenticate', 'Bearer realm="quorate"');
    chargeResponse(this.calls.budgets.responses, response, body.length);
    const { staleMs } = this.calls.freshness;
    response.writeHead(status, {
      ...privateHeaders,
      ...(staleMs > 0 && { 'quorate-stale-ms': String(staleMs) }),
      ...(failure?.metadata?.['retry-after'] && { 'retry-after': String(failure.metadata['retry-after']) }),
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
    });
    response.end(body);
  }
}
