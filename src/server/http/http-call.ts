import type { IncomingMessage, ServerResponse } from 'node:http';
import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { bodyError, readBody } from '../../net/http/body.js';
import { queryOf } from '../../net/http/target.js';
import { Call } from '../call/call.js';
import type { Calls } from '../call/calls.js';
import type { Failure } from '../call/status.js';
import type { HttpServer } from './http-server.js';
import { retryAfterOf } from './http-status.js';
import { HttpTransport } from './http-transport.js';
import { offHeap } from './responses.js';
import type { PathParams } from './routes.js';
import { chargeResponse, isCharged, writeParts } from './unread-responses.js';

export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | readonly Uint8Array[];
}

/** Converts a failure to a protocol's error response. */
export type ErrorResponder = (failure: Failure) => HttpResponse;

/** The behavior that differs between HTTP/1.1 protocols. */
export interface HttpDialect {
  readonly errorResponse: ErrorResponder;
  /** Maximum time to wait for the cluster. */
  readonly waitMs?: number;
  /**
   * Extracts a token from a protocol-specific header or parameter. It takes precedence over the Authorization header.
   */
  tokenOf?(request: IncomingMessage, query: URLSearchParams): string | undefined;
  /** If true, 401 responses have no WWW-Authenticate challenge. */
  readonly omitsChallenge?: boolean;
  /** Returns how long to delay an error response, to pace a client that retries without backoff. */
  errorDelayMs?(status: number): number;
}

/** An HTTP/1.1 request whose response has a status, headers and a body. */
export class HttpCall extends Call<HttpResponse> {
  readonly query: URLSearchParams;
  /** Called after the response has been passed to Node. */
  onSent: ((status: number) => void) | undefined;

  constructor(
    calls: Calls,
    readonly request: IncomingMessage,
    private readonly response: ServerResponse,
    path: string,
    /** The path parameters. */
    readonly values: PathParams,
    private readonly dialect: HttpDialect,
  ) {
    const query = queryOf(request);
    const waitMs = dialect.waitMs ?? limits.etcdWaitMs;
    super(calls, new HttpTransport(request, response), path, waitMs, dialect.tokenOf?.(request, query));
    this.query = query;
  }

  /**
   * Like `serve`, but first reads the request body.
   * @param tooLarge creates the error for a body larger than `maxBytes`
   */
  serveWithBody(maxBytes: number, tooLarge: () => QuorateError, handler: (body: Buffer) => void): void {
    const { requests } = this.calls.budgets;
    const onBody: Parameters<typeof readBody>[2] = (problem, body) => {
      if (problem === undefined) this.serve(() => handler(body));
      else this.fail(bodyError(problem, requests, tooLarge));
    };
    readBody(this.request, requests, onBody, maxBytes);
  }

  protected send({ status, headers, body = '' }: HttpResponse): void {
    const length = lengthOf(body);
    const shared = typeof body === 'string' ? undefined : body;
    const { responses } = this.calls.budgets;
    if (!shared || !isCharged(responses, shared)) this.reserveResponse(length);
    this.finish();
    const { response } = this;
    if (response.headersSent || response.destroyed) return;
    const charge = chargeResponse(responses, response, length, shared);
    response.writeHead(status, headersOf(status, headers, length));
    // A single end() call sends the headers and the body together.
    if (typeof body === 'string') response.end(offHeap(body));
    else if (body instanceof Uint8Array) response.end(body);
    else writeParts(response, body, charge);
    this.onSent?.(status);
  }

  protected sendFailure(failure: Failure): void {
    const response = this.dialect.errorResponse(failure);
    // Some clients send their password only after a challenge (RFC 9110 §11.6.1).
    const challenge = response.status === 401 &&
      !this.dialect.omitsChallenge && { 'www-authenticate': 'Basic realm="quorate", charset="UTF-8"' };
    const headers = { ...response.headers, ...challenge, ...retryAfterOf(failure) };
    const send = (): void => this.send({ ...response, headers });
    const delayMs = this.dialect.errorDelayMs?.(response.status);
    if (delayMs) setTimeout(() => this.calls.requests.attempt(this.path, send), delayMs).unref();
    else send();
  }
}

export function lengthOf(body: NonNullable<HttpResponse['body']>): number {
  if (typeof body === 'string' || body instanceof Uint8Array) return Buffer.byteLength(body);
  return body.reduce((sum, part) => sum + part.length, 0);
}

function headersOf(status: number, headers: HttpResponse['headers'], length: number): Record<string, string | number> {
  return status === 304 ? { ...headers } : { ...headers, 'content-length': length };
}

/** Registers one protocol's handlers on HTTP/1.1 paths. */
export class HttpHandlers {
  constructor(
    private readonly side: HttpServer,
    private readonly calls: Calls,
    private readonly errorResponse: ErrorResponder,
  ) {}

  /** Registers a read handler, by default for both GET and HEAD. */
  get(path: string, onCall: (call: HttpCall) => void, methods: readonly ('GET' | 'HEAD')[] = ['GET', 'HEAD']): void {
    for (const method of methods)
      this.side.route(method, path, (request, response, values) => {
        const call = new HttpCall(this.calls, request, response, path, values, { errorResponse: this.errorResponse });
        call.serve(() => onCall(call));
      });
  }
}
