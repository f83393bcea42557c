/** Serves Consul's queries for services through a member, or from the cache if no member has a fresher response. */
import { hash } from 'node:crypto';
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseGoDuration } from '../../foreign/consul/duration.js';
import { unknownAgentReason } from '../../wire/agent.js';
import { waitOf, withRemainingWait } from './blocking-query.js';
import type { HostSession } from './host-session.js';
import { MemberError, type Members, type Reply } from './members.js';
import { MergedRequests } from './merged-requests.js';
import { orCached } from './patience.js';
import { ageOf, type CachedResponse, type ResponseCache } from './response-cache.js';

export interface ServiceResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

interface ServiceQuery {
  /** Identifies the result in the cache. It covers the caller's credentials, without revealing them. */
  readonly key: string;
  readonly path: string;
  readonly query: string;
  readonly headers: OutgoingHttpHeaders;
  readonly maxAgeMs: number;
}

const servicePath = /^\/v1\/(?:(?:health|catalog)\/service\/.|catalog\/services$)/;
/** The parameters that do not affect the result. */
const deliveryParameters = ['index', 'wait', 'stale', 'max_stale', 'cached'];
const cachedHeaders = ['content-type', 'x-consul-index', 'x-consul-results-filtered-by-acls'];
/** The time that a member may take, beyond a blocking query's wait. It covers an election. */
const requestMs = 10_000;
const patienceMs = 3_000;
/** The pause between rounds of attempts, while a blocking query waits for a member to return. */
const retryMs = 1_000;

/** Returns true for the queries that may get a stale response. */
export function isServiceQuery(path: string, query: string): boolean {
  const parameters = new URLSearchParams(query);
  return servicePath.test(path) && !parameters.has('consistent') && !parameters.has('leader');
}

export class ServiceQueries {
  private readonly merged = new MergedRequests<ServiceResponse | undefined>();

  constructor(
    private readonly members: Members,
    private readonly session: Pick<HostSession, 'headers' | 'hasJoined' | 'sync'>,
    private readonly cache: ResponseCache,
  ) {}

  /** @throws Error if neither a member nor the cache has a response */
  async serve(
    path: string,
    query: string,
    headers: OutgoingHttpHeaders,
    caller: AbortSignal,
  ): Promise<ServiceResponse> {
    const parameters = new URLSearchParams(query);
    const maxAgeMs = Math.max(0, parseGoDuration(parameters.get('max_stale') ?? '') ?? 0) || Number.POSITIVE_INFINITY;
    const index = Number(parameters.get('index'));
    for (const name of deliveryParameters) parameters.delete(name);
    parameters.sort();
    const credentials = [headers.authorization, headers['x-consul-token'], headers['x-consul-namespace']];
    // Appended only if present, so that other keys still match the cache file.
    if (headers['x-consul-partition']) credentials.push(headers['x-consul-partition']);
    const key = `http ${hash('sha256', JSON.stringify([path, `${parameters}`, ...credentials]), 'base64')}`;
    const request = { key, path, query, headers, maxAgeMs };
    const response = index > 0 ? await this.block(request, index, caller) : await this.read(request);
    if (response && response.status < 500) return response;
    const cached = this.cached(request);
    if (cached) {
      this.cache.noteUse(cached);
      return fromCache(cached);
    }
    if (response) return response;
    throw new Error('No known Consul servers: no member responds, and the agent has no cached response');
  }

  private read(request: ServiceQuery): Promise<ServiceResponse | undefined> {
    const response = this.merged.joinNext(`${request.key} ${request.query}`, (signal) => this.ask(request, signal));
    return orCached(response, this.cached(request), this.members, patienceMs);
  }

  /** Without a member, a client that has the cached result keeps waiting, so that it does not spin. */
  private block(request: ServiceQuery, index: number, caller: AbortSignal): Promise<ServiceResponse | undefined> {
    const wait = async (signal: AbortSignal) => {
      const startedAt = performance.now();
      for (;;) {
        const response = await this.ask(request, signal, startedAt);
        const cached = this.cached(request);
        if ((response && response.status < 500) || !cached || Number(cached.version) > index) return response;
        const remainingMs = startedAt + waitOf(request.query) - performance.now();
        await sleep(Math.max(0, Math.min(retryMs, remainingMs)), undefined, { signal });
        if (remainingMs <= retryMs) return response;
      }
    };
    return this.merged.join(`${request.key} ${request.query}`, wait, caller);
  }

  private cached({ key, maxAgeMs }: ServiceQuery): CachedResponse | undefined {
    const cached = this.cache.get(key);
    return cached && ageOf(cached) <= maxAgeMs ? cached : undefined;
  }

  /** Tries each member once. */
  private async ask(request: ServiceQuery, signal: AbortSignal, startedAt = performance.now()) {
    const { members, session } = this;
    let hasKey = session.hasJoined;
    let failure: Reply | undefined;
    for (let attempt = 0; attempt <= members.count; attempt++) {
      const elapsedMs = performance.now() - startedAt;
      const query = elapsedMs < 100 ? request.query : withRemainingWait(request.query, elapsedMs);
      const path = query === '' ? request.path : `${request.path}?${query}`;
      const headers = { ...request.headers, ...(hasKey && session.headers) };
      try {
        // Members add up to 1/16 to the wait.
        const timeoutMs = waitOf(query) * 1.1 + requestMs;
        const reply = await members.read({ method: 'GET', path, headers, body: '' }, timeoutMs, signal);
        if (reply.reason !== unknownAgentReason) return this.store(request.key, reply);
        // The result does not depend on the calling host, and joining again needs a quorum.
        void session.sync();
        hasKey = false;
        failure = reply;
      } catch (error) {
        if (!(error instanceof MemberError) || signal.aborted) throw error;
      }
    }
    return failure;
  }

  private store(key: string, reply: Reply): ServiceResponse {
    const { status, headers, body } = reply;
    if (status === 401 || status === 403) this.cache.delete(key);
    if (status !== 200) return reply;
    const ageMs = Number(headers['x-consul-lastcontact']) || 0;
    const fresh = {
      currentAtMs: Date.now() - ageMs,
      isEmpty: body.length <= '[]\n'.length,
      version: String(headers['x-consul-index']),
      headers: Object.fromEntries(cachedHeaders.flatMap((name) => (headers[name] ? [[name, `${headers[name]}`]] : []))),
      body,
    };
    const freshest = this.cache.update(key, fresh, ageMs > 0);
    return freshest === fresh ? reply : fromCache(freshest);
  }
}

function fromCache(cached: CachedResponse): ServiceResponse {
  const ageMs = Math.max(1, ageOf(cached));
  const headers = {
    ...cached.headers,
    'x-consul-knownleader': 'false',
    'x-consul-lastcontact': String(ageMs),
    'x-consul-effective-consistency': 'stale',
    'x-cache': 'HIT',
    age: String(Math.floor(ageMs / 1_000)),
  };
  return { status: 200, headers, body: cached.body };
}
