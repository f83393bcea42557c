/** Routes Consul API requests to their handlers, following the path rules of Consul's HTTP server. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { limits } from '../../base/limits.js';
import { consulError } from '../../foreign/consul/error.js';
import { targetOf } from '../../net/http/target.js';
import type { Calls } from '../../server/call/calls.js';
import { HttpCall, type HttpDialect, type HttpResponse } from '../../server/http/http-call.js';
import type { HttpMethod, HttpServer } from '../../server/http/http-server.js';
import type { NodeIndex } from './catalog/node-index.js';
import { errorResponse } from './errors.js';
import type { IgnoredInput } from './http/ignored-input.js';
import { ConsulRequest, type ConsulSettings } from './http/request.js';
import { checkScopes } from './http/scopes.js';
import { unsupportedMessage } from './http/unsupported-endpoints.js';
import { SharedResponses } from './queries/shared-responses.js';

export type Handler = (request: ConsulRequest) => void;
/** An endpoint's handlers by HTTP method. */
export type Handlers = Readonly<Partial<Record<HttpMethod, Handler>>>;
/** Endpoints by path after /v1/. A path with a trailing slash takes a name, which may itself contain slashes. */
export type Endpoints = Readonly<Record<string, Handlers>>;

const base = '/v1/';
const methods: readonly HttpMethod[] = ['GET', 'PUT', 'DELETE', 'POST', 'HEAD', 'PATCH', 'OPTIONS'];

const dialect: HttpDialect = {
  errorResponse,
  tokenOf: ({ headersDistinct }, query) => query.get('token') || headersDistinct['x-consul-token']?.[0] || undefined,
  // Consul returns 401 only to say that ACLs are disabled, so no WWW-Authenticate header is sent.
  omitsChallenge: true,
};

const tooLarge = () => consulError(413, `Request body too large, max size: ${limits.consulBodyBytes} bytes.`);

interface Route {
  readonly path: string;
  readonly handlers: Handlers;
  readonly name: string;
}

export class Router {
  private readonly endpoints = new Map<string, Handlers>();
  private readonly responses = new SharedResponses();

  constructor(
    private readonly calls: Calls,
    private readonly settings: ConsulSettings,
    private readonly nodes: NodeIndex,
    private readonly ignored: IgnoredInput,
  ) {}

  add(endpoints: Endpoints): void {
    for (const [path, handlers] of Object.entries(endpoints)) this.endpoints.set(path, handlers);
  }

  serve(side: HttpServer): void {
    for (const method of methods)
      side.route(method, `${base}{path...}`, (request, response) => this.onRequest(method, request, response));
  }

  private onRequest(method: HttpMethod, request: IncomingMessage, response: ServerResponse): void {
    const { path, query } = targetOf(request);
    const rawPath = this.pathToServe(path.slice(base.length), query);
    const decodedPath = decoded(rawPath);
    const found = decodedPath === undefined ? undefined : this.find(decodedPath);
    const call = new HttpCall(this.calls, request, response, base + (found?.path ?? ''), {}, dialect);
    if (decodedPath === undefined) {
      call.fail(consulError(400, 'invalid URL escape'));
      return;
    }
    const clean = cleaned(rawPath);
    const handler = found?.handlers[method];
    const unsupported = handler ? undefined : unsupportedMessage(decodedPath);
    if (clean !== rawPath) replyPublic(call, redirection(clean, query));
    else if (!found && this.endpoints.has(`${decodedPath}/`)) replyPublic(call, redirection(`${clean}/`, query));
    else if (!found) call.fail(consulError(404, unsupported ?? 'Invalid URL path: not a recognized HTTP API endpoint'));
    else if (method === 'OPTIONS') replyPublic(call, { status: 200, headers: { allow: allowed(found.handlers) } });
    else if (unsupported !== undefined) call.fail(consulError(404, unsupported));
    else if (!handler) replyPublic(call, methodNotAllowed(method, found.handlers));
    else {
      const serve = (body: Buffer): void => {
        const parsed = new ConsulRequest(call, this.settings, this.responses, this.nodes, found.path, found.name, body);
        checkScopes(parsed);
        call.onSent = (status) => status === 200 && this.ignored.warnAbout(parsed);
        handler(parsed);
      };
      if (method === 'GET' || method === 'DELETE') call.serve(() => serve(Buffer.alloc(0)));
      else call.serveWithBody(limits.consulBodyBytes, tooLarge, serve);
    }
  }

  /**
   * Returns the path to route. A request with `?token=` is served directly from the path that it would be redirected
   * to, because the redirect's Location header would expose the token.
   */
  private pathToServe(rawPath: string, query: string): string {
    if (this.calls.replica.machine.auth.users.size === 0 || !new URLSearchParams(query).has('token')) return rawPath;
    const clean = cleaned(rawPath);
    const decodedPath = decoded(clean) ?? '';
    return !this.find(decodedPath) && this.endpoints.has(`${decodedPath}/`) ? `${clean}/` : clean;
  }

  private find(decodedPath: string): Route | undefined {
    const fixed = this.endpoints.get(decodedPath);
    if (fixed) return { path: decodedPath, handlers: fixed, name: '' };
    for (let slash = decodedPath.lastIndexOf('/'); slash >= 0; slash = decodedPath.lastIndexOf('/', slash - 1)) {
      const path = decodedPath.slice(0, slash + 1);
      const handlers = this.endpoints.get(path);
      if (handlers) return { path, handlers, name: decodedPath.slice(slash + 1) };
      if (slash === 0) break;
    }
    return undefined;
  }
}

/** Sends a response that contains no cluster data and therefore requires no permission. */
function replyPublic(call: HttpCall, response: HttpResponse): void {
  call.require();
  call.reply(response);
}

/** Builds a 307 redirect, which preserves the method and body. */
function redirection(clean: string, query: string): HttpResponse {
  return { status: 307, headers: { location: `${base}${clean}${query === '' ? '' : `?${query}`}` } };
}

function allowed(handlers: Handlers): string {
  return ['OPTIONS', ...Object.keys(handlers)].join(',');
}

function methodNotAllowed(method: HttpMethod, handlers: Handlers): HttpResponse {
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
