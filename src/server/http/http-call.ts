import type { IncomingMessage, ServerResponse } from 'node:http';
import { limits } from '../../base/limits.js';
import { Call } from '../call.js';
import type { Calls } from '../calls.js';
import type { Failure } from '../status.js';
import { HttpCaller } from './http-caller.js';
import type { HttpSide } from './http-side.js';
import { offHeap } from './responses.js';
import type { Values } from './routes.js';
import { queryOf } from './target.js';
import { chargeResponse, isCharged } from './unread.js';

export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | readonly Uint8Array[];
}

/** How a protocol tells of failures. */
export type FailureAnswer = (failure: Failure) => HttpAnswer;

/** A call over HTTP/1.1 that is answered with a status, headers and a body. */
export class HttpCall extends Call<HttpAnswer> {
  readonly query: URLSearchParams;

  constructor(
    calls: Calls,
    request: IncomingMessage,
    private readonly response: ServerResponse,
    path: string,
    /** What the path says. */
    readonly values: Values,
    private readonly failureAnswer: FailureAnswer,
  ) {
    super(calls, new HttpCaller(request, response), path, limits.etcdWaitMs);
    this.query = queryOf(request);
  }

  protected send({ status, headers, body = '' }: HttpAnswer): void {
    const length = lengthOf(body);
    const shared = typeof body === 'string' ? undefined : body;
    if (!shared || !isCharged(shared)) this.reserveAnswer(length);
    this.finish();
    const { response } = this;
    if (response.headersSent || response.destroyed) return;
    chargeResponse(this.calls.budgets.responses, response, length, shared);
    response.writeHead(status, headersOf(status, headers, length));
    if (typeof body === 'string' || body instanceof Uint8Array) {
      // Head and body leave together.
      response.end(typeof body === 'string' ? offHeap(body) : body);
      return;
    }
    for (const part of body) response.write(part);
    response.end();
  }

  protected sendFailure(failure: Failure): void {
    const answer = this.failureAnswer(failure);
    // Some clients show their password only when they are asked for it (RFC 9110 §11.6.1).
    const asked = answer.status === 401 && { 'www-authenticate': 'Basic realm="quorate", charset="UTF-8"' };
    this.send({ ...answer, headers: { ...answer.headers, ...asked } });
  }
}

function lengthOf(body: NonNullable<HttpAnswer['body']>): number {
  if (typeof body === 'string' || body instanceof Uint8Array) return Buffer.byteLength(body);
  return body.reduce((sum, part) => sum + part.length, 0);
}

function headersOf(status: number, headers: HttpAnswer['headers'], length: number): Record<string, string | number> {
  return status === 304 ? { ...headers } : { ...headers, 'content-length': length };
}

/** Binds handlers of one protocol to paths over HTTP/1.1. */
export class HttpHandlers {
  constructor(
    private readonly side: HttpSide,
    private readonly calls: Calls,
    private readonly failureAnswer: FailureAnswer,
  ) {}

  /** Reads: HEAD asks for the same without its body. */
  get(path: string, onCall: (call: HttpCall) => void, methods: readonly ('GET' | 'HEAD')[] = ['GET', 'HEAD']): void {
    for (const method of methods)
      this.side.route(method, path, (request, response, values) => {
        const call = new HttpCall(this.calls, request, response, path, values, this.failureAnswer);
        call.serve(() => onCall(call));
      });
  }
}
