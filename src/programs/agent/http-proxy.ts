/** Serves Consul's HTTP API by forwarding each request to a member, in this host's name and with the caller's token. */
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type Server,
  type ServerResponse,
} from 'node:http';
import { pipeline } from 'node:stream/promises';
import { within } from '../../base/async/timers.js';
import { anonymousCredential } from '../../base/auth/anonymous-credential.js';
import { BufferBudget } from '../../base/collections/buffer-budget.js';
import { limits } from '../../base/limits.js';
import { type Address, formatAddress, isLoopback } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import { readBody } from '../../net/http/body.js';
import { OriginCheck } from '../../net/http/origin-check.js';
import { targetOf } from '../../net/http/target.js';
import { unknownAgentReason } from '../../wire/agent.js';
import type { ApiWrite } from './api-services.js';
import { withRemainingWait } from './blocking-query.js';
import type { HostSession } from './host-session.js';
import { MemberError, type MemberRequest, type Members, reasonIn } from './members.js';
import { isServiceQuery, type ServiceQueries } from './service-queries.js';

/** Other headers are dropped, so that a caller cannot name another host or select other credentials. */
const forwardedHeaders = ['x-consul-token', 'x-consul-namespace', 'x-consul-partition', 'accept'];
const hopByHopHeaders = new Set(['connection', 'keep-alive', 'transfer-encoding']);
/** Writes that have the same effect and response when they are repeated. */
const idempotentWrite =
  /^\/v1\/(?:agent\/(?:(?:service|check)\/register$|check\/(?:pass|warn|fail|update)\/|(?:service\/)?maintenance)|session\/(?:renew|destroy)\/)/;
/** Writes that may change which checks this host runs. */
const checkChange = /^\/v1\/(?:agent\/(?:service|check)\/|catalog\/)(?:de)?register\b/;
const joinWaitMs = 5_000;
const maxBufferedBytes = 32 * 1024 * 1024;

export class HttpProxy {
  readonly server: Server;
  private readonly originCheck: OriginCheck;
  private readonly bodies = new BufferBudget(maxBufferedBytes, { stalledMs: 1_000, favorsSmall: true });

  constructor(
    address: Address,
    private readonly members: Members,
    private readonly session: HostSession,
    private readonly services: ServiceQueries,
    /** Called when a write may have changed this host's services or checks. */
    private readonly onChange: (write: ApiWrite) => void,
    /** Makes the agent leave, and exit once the response is closed. */
    private readonly leave: (response: ServerResponse) => Promise<void>,
  ) {
    this.originCheck = new OriginCheck(formatAddress(address), [], () => isLoopback(address.host));
    const options = { headersTimeout: limits.httpHeadMs, requestTimeout: 0, keepAliveTimeout: limits.httpIdleMs };
    this.server = createServer(options, (request, response) => this.onRequest(request, response));
  }

  private onRequest(request: IncomingMessage, response: ServerResponse): void {
    if (this.originCheck.rejectionOf(request) !== undefined)
      sendText(response, 403, 'the agent does not accept requests from web pages, or under a public host name');
    else if (!targetOf(request).path.startsWith('/v1/'))
      sendText(response, 404, "the agent serves only Consul's API, under /v1/");
    else {
      const onBody: Parameters<typeof readBody>[2] = (problem, body) => {
        if (problem === 'too large')
          sendText(response, 413, `Request body too large, max size: ${limits.consulBodyBytes} bytes.`);
        else if (problem) sendText(response, problem === 'no room' ? 429 : 408, `cannot read the body: ${problem}`);
        else this.forward(request, body, response).catch((error) => sendText(response, 500, errorMessage(error)));
      };
      readBody(request, this.bodies, onBody, limits.consulBodyBytes);
    }
  }

  private async forward(request: IncomingMessage, body: Buffer, response: ServerResponse): Promise<void> {
    const { method = 'GET' } = request;
    const { path, query } = targetOf(request);
    const caller = new AbortController();
    response.on('close', () => response.writableFinished || caller.abort());
    if (method === 'GET' && isServiceQuery(path, query)) {
      const found = await this.services.serve(path, query, callerHeaders(request), caller.signal);
      response.writeHead(found.status, endToEnd(found.headers)).end(found.body);
      return;
    }
    if (!this.session.hasJoined) await within(this.session.sync(), joinWaitMs);
    if (!this.session.hasJoined) throw new Error('No known Consul servers: the agent has not joined the cluster yet');
    const headers = { ...callerHeaders(request), ...this.session.headers };
    const reply = await this.send({ method, path, headers, body, signal: caller.signal }, query);
    // A service that the catalog has lost must not be restored after its program has deregistered it.
    const isGone = reply.statusCode === 404 && path.startsWith('/v1/agent/service/deregister/');
    if (method === 'PUT' && (reply.statusCode === 200 || isGone) && checkChange.test(path))
      this.onChange({ path: path.slice('/v1/'.length), query, headers: callerHeaders(request), body: body.toString() });
    if (method === 'PUT' && reply.statusCode === 200 && path === '/v1/agent/leave') await this.leave(response);
    response.writeHead(reply.statusCode ?? 500, endToEnd(reply.headers));
    await pipeline(reply, response);
  }

  /** Tries each member once. A write that may have been applied is repeated only if that is harmless. */
  private async send(request: MemberRequest, query: string): Promise<IncomingMessage> {
    const isRepeatable = request.method === 'GET' || idempotentWrite.test(request.path);
    const startedAt = performance.now();
    let hasSynced = false;
    for (let failures = 0; ; ) {
      const rest = failures > 0 ? withRemainingWait(query, performance.now() - startedAt) : query;
      try {
        const path = rest === '' ? request.path : `${request.path}?${rest}`;
        const member = request.method === 'GET' ? this.members.reader : this.members.current;
        const reply = await this.members.send(member, { ...request, path });
        if (reasonIn(reply) !== unknownAgentReason || hasSynced) return reply;
        // The lease has expired, or this member has not seen it yet. A heartbeat fixes both.
        reply.resume();
        hasSynced = true;
        await this.session.sync();
      } catch (error) {
        if (!(error instanceof MemberError) || request.signal.aborted) throw error;
        if (error.mayHaveArrived && !isRepeatable)
          throw new Error(`rpc error: the write may or may not have been applied (${error.message})`);
        if (++failures > this.members.count) throw new Error(`No known Consul servers (${error.message})`);
      }
    }
  }
}

function endToEnd(headers: IncomingHttpHeaders): OutgoingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopByHopHeaders.has(name)));
}

function callerHeaders({ headers }: IncomingMessage): OutgoingHttpHeaders {
  const given = forwardedHeaders.flatMap((name) => (headers[name] ? [[name, headers[name]]] : []));
  return { ...Object.fromEntries(given), authorization: headers.authorization || anonymousCredential };
}

function sendText(response: ServerResponse, status: number, message: string): void {
  if (response.headersSent) response.destroy();
  else
    response
      .writeHead(status, { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' })
      .end(message);
}
