/** Routes Consul API requests to their handlers, following the path rules of Consul's HTTP server. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { limits } from '../../base/limits.js';
import type { Calls } from '../../server/call/calls.js';
import { type HttpAnswer, HttpCall, type HttpDialect } from '../../server/http/http-call.js';
import type { HttpMethod, HttpSide } from '../../server/http/http-side.js';
import { targetOf } from '../../server/http/target.js';
import type { IgnoredInput } from './ignored-input.js';
import { failureAnswer, refusal } from './refusal.js';
import { ConsulRequest, type ConsulSettings } from './request.js';
import { SharedAnswers } from './shared-answers.js';
import { unsupportedMessage } from './unsupported-endpoints.js';

export type Handler = (request: ConsulRequest) => void;
/** An endpoint's handlers by HTTP method. */
export type Handlers = Readonly<Partial<Record<HttpMethod, Handler>>>;
/** Endpoints by path after /v1/. A path with a trailing slash takes a name, which may itself contain slashes. */
export type Endpoints = Readonly<Record<string, Handlers>>;

const base = '/v1/';
const methods: readonly HttpMethod[] = ['GET', 'PUT', 'DELETE', 'POST', 'HEAD', 'PATCH', 'OPTIONS'];

const dialect: HttpDialect = {
  failureAnswer,
  tokenOf: ({ headersDistinct }, query) => query.get('token') || headersDistinct['x-consul-token']?.[0] || undefined,
  // Consul returns 401 only to say that ACLs are disabled, so no WWW-Authenticate header is sent.
  omitsChallenge: true,
};

const tooLarge = () => refusal(413, `Request body too large, max size: ${limits.consulBodyBytes} bytes.`);

interface Found {
  readonly path: string;
  readonly handlers: Handlers;
  readonly name: string;
}

export class Router {
  private readonly endpoints = new Map<string, Handlers>();
  private readonly answers = new SharedAnswers();

  constructor(
    private readonly calls: Calls,
    private readonly settings: ConsulSettings,
    private readonly ignored: IgnoredInput,
  ) {}

  add(endpoints: Endpoints): void {
    for (const [path, handlers] of Object.entries(endpoints)) this.endpoints.set(path, handlers);
  }

  serve(side: HttpSide): void {
    for (const method of methods)
      side.route(method, `${base}{path...}`, (request, response) => this.onRequest(method, request, response));
  }

  private onRequest(method: HttpMethod, request: IncomingMessage, response: ServerResponse): void {
    const { path, query } = targetOf(request);
    const written = this.pathToServe(path.slice(base.length), query);
    const asked = decoded(written);
    const found = asked === undefined ? undefined : this.find(asked);
    const call = new HttpCall(this.calls, request, response, base + (found?.path ?? ''), {}, dialect);
    if (asked === undefined) {
      call.fail(refusal(400, 'invalid URL escape'));
      return;
    }
    const clean = cleaned(written);
    const handler = found?.handlers[method];
    const unsupported = handler ? undefined : unsupportedMessage(asked);
    if (clean !== written) tellAnybody(call, redirection(clean, query));
    else if (!found && this.endpoints.has(`${asked}/`)) tellAnybody(call, redirection(`${clean}/`, query));
    else if (!found) call.fail(refusal(404, unsupported ?? 'Invalid URL path: not a recognized HTTP API endpoint'));
    else if (method === 'OPTIONS') tellAnybody(call, { status: 200, headers: { allow: allowed(found.handlers) } });
    else if (unsupported !== undefined) call.fail(refusal(404, unsupported));
    else if (!handler) tellAnybody(call, otherMethods(method, found.handlers));
    else {
      const serve = (body: Buffer): void => {
        const parsed = new ConsulRequest(call, this.settings, this.answers, found.path, found.name, body);
        call.onSent = (status) => status === 200 && this.ignored.warnAbout(parsed);
        handler(parsed);
      };
      if (method === 'GET' || method === 'DELETE') call.serve(() => serve(Buffer.alloc(0)));
      else call.serveWithBody(limits.consulBodyBytes, tooLarge, serve);
    }
  }

  /**
   * A redirect would echo a token from the query string, so such a request is served directly from the redirect's
   * target.
   */
  private pathToServe(written: string, query: string): string {
    if (this.calls.replica.machine.auth.users.size === 0 || !new URLSearchParams(query).has('token')) return written;
    const clean = cleaned(written);
    const asked = decoded(clean) ?? '';
    return !this.find(asked) && this.endpoints.has(`${asked}/`) ? `${clean}/` : clean;
  }

  private find(asked: string): Found | undefined {
    const fixed = this.endpoints.get(asked);
    if (fixed) return { path: asked, handlers: fixed, name: '' };
    for (let slash = asked.lastIndexOf('/'); slash >= 0; slash = asked.lastIndexOf('/', slash - 1)) {
      const path = asked.slice(0, slash + 1);
      const handlers = this.endpoints.get(path);
      if (handlers) return { path, handlers, name: asked.slice(slash + 1) };
      if (slash === 0) break;
    }
    return undefined;
  }
}

/** Sends a response that contains no cluster data and therefore requires no permission. */
function tellAnybody(call: HttpCall, answer: HttpAnswer): void {
  call.require();
  call.reply(answer);
}

/** Builds a 307 redirect, which preserves the method and body. */
function redirection(clean: string, query: string): HttpAnswer {
  return { status: 307, headers: { location: `${base}${clean}${query === '' ? '' : `?${query}`}` } };
}

function allowed(handlers: Handlers): string {
  return ['OPTIONS', ...Object.keys(handlers)].join(',');
}

function otherMethods(method: HttpMethod, handlers: Handlers): HttpAnswer {
  const headers = { allow: allowed(handlers), 'content-type': 'text/plain; charset=utf-8' };
  return { status: 405, headers, body: `method ${method} not allowed` };
}

/** Percent-decodes a path. Returns undefined if the encoding is invalid. */
function decoded(path: string): string | undefined {
  try {
    return decodeURIComponent(path);
  } catch {
    return undefined;
  }
}

/**
 * Normalizes a path by resolving empty, `.` and `..` segments. A trailing slash is kept, and percent-encoded characters
 * are left alone.
 */
function cleaned(path: string): string {
  const kept: string[] = [];
  for (const segment of path.split('/')) {
    if (segment === '..') kept.pop();
    else if (segment !== '' && segment !== '.') kept.push(segment);
  }
  return kept.join('/') + (kept.length > 0 && path.endsWith('/') ? '/' : '');
}
