/**
 * The agent's HTTP connections to the cluster. It uses one member until that member fails. Without a quorum, heartbeats
 * keep trying all members, while reads stay with one that responds.
 */
import http, {
  type ClientRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
} from 'node:http';
import https from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { eraHeader, lineageHeader } from '../../base/lineage.js';
import type { Log } from '../../base/log.js';
import { parseAddress } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import { otherClusterText } from '../../client/connection/known-cluster.js';
import { NameAddresses } from '../../client/connection/name-addresses.js';
import { isBeyondLoopback } from '../../client/connection/plain-text.js';
import type { TlsOptions } from '../../client/connection/tls.js';
import { lookupWithFallback } from '../../terminal/connect/lookup.js';
import { agentHeaders, agentPaths } from '../../wire/agent.js';
import { Failback } from './failback.js';
import { LearnedAddresses } from './learned-addresses.js';
import { ProbedAddresses } from './probed-addresses.js';
import { Spares } from './spares.js';
import { TlsPool } from './tls-pool.js';

export interface MemberRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Buffer | string;
  /** Cancels the request, including its response body. */
  readonly signal: AbortSignal;
}

/** A request that got no response. */
export class MemberError extends Error {
  /** @param mayHaveArrived false if no connection was established, so that any request can be retried */
  constructor(
    member: string,
    readonly reason: string,
    readonly mayHaveArrived: boolean,
  ) {
    super(`${addressOf(member)}: ${reason}`);
  }
}

/** The member did not accept the agent's own certificate, or its connection without TLS. */
export class ConnectionRejected extends MemberError {
  constructor(member: string, reason: string) {
    super(member, reason, false);
  }
}

interface Pool {
  readonly agent: http.Agent;
  readonly spares: Spares;
}

interface Pools {
  readonly requests: Pool;
  /** Heartbeats keep their own connection, so that they never queue behind a burst of TLS handshakes. */
  readonly heartbeats: Pool;
}

const connectMs = 2_000;
const idleMs = 60_000;
const maxIdleConnections = 16;
/** Needs neither credentials nor a quorum. Without a leader, the response is an empty JSON string. */
const leaderQuery = { method: 'GET', path: '/v1/status/leader', headers: {}, body: '' };
/** The reasons with which a member asks its clients to use another one. */
const unavailable = new Set(['MEMBER_STOPPING', 'MEMBER_DIFFERS']);

export function reasonIn({ headers }: Pick<IncomingMessage, 'headers'>): string {
  return String(headers[agentHeaders.reason] ?? '');
}

function partsOf(member: string): { address: string; slot: number } {
  const [address = '', slot = 0] = member.split('#');
  return { address, slot: Number(slot) };
}

/** Returns the address as the user wrote it, without the slot. */
export function addressOf(member: string): string {
  return partsOf(member).address;
}

function lineageIn({ headers }: IncomingMessage): string | undefined {
  return headers[lineageHeader]?.toString();
}

function clusterIn(response: IncomingMessage): string | undefined {
  return response.headers[eraHeader]?.toString();
}

/** Whether a proxy in front of the members accepts no plain text. A member's own rejection has a reason. */
function demandsTls({ statusCode, headers }: IncomingMessage, body: string): boolean {
  return /^https:/i.test(headers.location ?? '') || (statusCode === 400 && body.includes('HTTPS'));
}

export class Members {
  /** The member that gets the next heartbeat or write. */
  current: string;
  /** The member that gets the next read. */
  reader: string;
  /** The number of members that reads have left since the last response. */
  private failures = 0;
  private addresses: readonly string[];
  /** The configured endpoints. A host name with several addresses has further slots, written as `host:port#slot`. */
  private readonly endpoints: string[];
  private readonly names = new Map<string, NameAddresses>();
  /** By slot, because an HTTP agent would use any connection to the name. */
  private readonly pools = new Map<number, Pools>();
  private readonly lookups = new Map<string, LookupFunction>();
  private readonly inFlight = new Map<ClientRequest, string>();
  /** The members that have failed to respond to any request since the last successful heartbeat. */
  private readonly unresponsive = new Set<string>();
  /** The addresses that have responded at some time. */
  private responsive: readonly string[] = [];
  private readonly learned: LearnedAddresses;
  private readonly probed = new ProbedAddresses();
  private readonly failback = this.failbackOf('current');
  private readonly readerFailback = this.failbackOf('reader');

  constructor(
    endpoints: readonly string[],
    private readonly tls: TlsOptions | undefined,
    /** Called with the cluster's lineage, before the response that names it is returned. */
    private readonly onLineage?: (lineage: string) => void,
    log?: Log,
  ) {
    this.learned = new LearnedAddresses(log);
    this.endpoints = [...new Set(endpoints)];
    this.addresses = [...this.endpoints];
    for (const address of this.addresses)
      this.names.set(address, new NameAddresses((slot) => this.addSlot(address, slot)));
    // A random start spreads the agents over the members.
    this.current = endpoints[Math.floor(Math.random() * endpoints.length)] ?? '';
    this.reader = this.current;
    // Fail now if the TLS options are invalid.
    this.poolsFor(this.current);
  }

  private addSlot(address: string, slot: number): void {
    this.endpoints.push(`${address}#${slot}`);
    this.addresses = [...new Set([...this.endpoints, ...this.addresses])];
  }

  private poolsFor(member: string): Pools {
    const { tls } = this;
    const { slot } = partsOf(member);
    const newPool = (): Pool => {
      const options = { keepAlive: true, timeout: idleMs, maxFreeSockets: maxIdleConnections };
      const agent = tls ? new TlsPool(options, tls) : new http.Agent(options);
      return { agent, spares: new Spares((slow) => this.open(slow, { path: leaderQuery.path, agent }), connectMs) };
    };
    const pools = this.pools.get(slot) ?? { requests: newPool(), heartbeats: newPool() };
    this.pools.set(slot, pools);
    return pools;
  }

  get count(): number {
    return this.addresses.filter((address) => !this.learned.isForeign(address)).length;
  }

  /** True if all members have probably failed since the last response. */
  get areDown(): boolean {
    return this.failures >= this.count;
  }

  /** Adds the cluster's current members to the configured endpoints, so that the agent survives their replacement. */
  learn(addresses: readonly string[]): void {
    this.addresses = [...new Set([...this.endpoints, ...addresses.filter((address) => parseAddress(address))])];
    this.responsive = this.responsive.filter((address) => this.addresses.includes(address));
    for (const address of this.lookups.keys()) if (!this.addresses.includes(address)) this.lookups.delete(address);
  }

  /** Moves on to the next member, unless another request has already done so. */
  avoid(member: string): void {
    if (member !== this.current) return;
    this.current = this.after(member);
    this.recheckForeign();
    this.failback.start();
  }

  /** Like avoid(), for reads. */
  avoidReader(member: string): void {
    if (member !== this.reader) return;
    this.reader = this.after(member);
    this.readerFailback.start();
  }

  private failbackOf(role: 'current' | 'reader'): Failback<string> {
    return new Failback({
      current: () => this[role],
      responsive: () => this.responsive.filter((address) => !this.learned.isForeign(address)),
      probe: (member, signal) =>
        this.exchange(member, leaderQuery, connectMs, signal).then(
          ({ status, body }) => status === 200 && !body.toString().startsWith('""'),
          () => false,
        ),
      moveTo: (member) => {
        this[role] = member;
        for (const [request, target] of this.inFlight)
          if (!this.responsive.includes(target)) request.destroy(new Error('the address has never responded'));
      },
    });
  }

  /** Skips the addresses of another cluster, which a configured one never is. */
  private after(member: string): string {
    const next = this.addresses[(this.addresses.indexOf(member) + 1) % this.addresses.length] ?? member;
    return this.learned.isForeign(next) ? this.after(next) : next;
  }

  private recheckForeign(): void {
    for (const address of this.addresses)
      if (this.learned.takeRecheck(address))
        this.verify(address, this.poolsFor(address).requests, AbortSignal.timeout(connectMs)).catch(() => {});
  }

  /**
   * Fails the requests that still wait for members that have stopped responding.
   * @param healthy the member that has just answered a heartbeat. It has a quorum, so it gets the reads too.
   */
  abandonUnresponsive(healthy: string): void {
    this.reader = healthy;
    this.unresponsive.delete(healthy);
    for (const [request, member] of this.inFlight)
      if (this.unresponsive.has(member)) request.destroy(new Error('the member stopped responding'));
    this.unresponsive.clear();
  }

  /**
   * Sends a request and resolves when the response's headers have arrived.
   * @throws MemberError
   */
  async send(member: string, request: MemberRequest): Promise<IncomingMessage> {
    const isHeartbeat = request.path.startsWith(`/v1/${agentPaths.heartbeat}`);
    const pool = this.poolsFor(member)[isHeartbeat ? 'heartbeats' : 'requests'];
    const isConfigured = this.endpoints.includes(member);
    const needsProbe = this.isJudged(member) || this.isExposed(member);
    const isVerified = this.probed.has(member) && (!this.isJudged(member) || this.learned.isOwn(member));
    if (needsProbe && !isVerified) await this.verify(member, pool, request.signal);
    const response = await this.transmit(member, pool, request);
    this.failures = 0;
    this.noteResponsive(member);
    const [lineage, cluster] = [lineageIn(response), clusterIn(response)];
    if (needsProbe) this.probed.add(member, response.socket);
    if (isConfigured && cluster) this.learned.onConfigured(addressOf(member), cluster, !isHeartbeat);
    if (lineage) this.onLineage?.(lineage);
    if (!unavailable.has(reasonIn(response))) return response;
    response.resume();
    this.avoid(member);
    this.avoidReader(member);
    throw new MemberError(member, 'the member is not serving requests', true);
  }

  /** Whether the address is a learned one, which must show the agent's cluster. */
  private isJudged(member: string): boolean {
    return this.learned.canJudge && !this.endpoints.includes(member);
  }

  /** Whether requests may cross a network in plain text. Any of them may hold a caller's token. */
  private isExposed(member: string): boolean {
    return !this.tls && isBeyondLoopback(addressOf(member));
  }

  /**
   * Sends an anonymous probe, on the connection that the next request will use.
   * @throws MemberError if the address requires TLS, or is a learned one that has not shown the agent's cluster
   */
  private async verify(member: string, pool: Pool, signal: AbortSignal): Promise<void> {
    // Only a configured endpoint's rejection says something about the agent's own settings.
    const failure = (reason: string, isRejection: boolean) =>
      isRejection && this.endpoints.includes(member)
        ? new ConnectionRejected(member, reason)
        : new MemberError(member, reason, false);
    const response = await this.transmit(member, pool, { ...leaderQuery, signal }).catch((error: MemberError) => {
      throw failure(error.reason, error instanceof ConnectionRejected);
    });
    const { socket } = response;
    const body = await readText(response).catch(() => '');
    if (this.isExposed(member) && demandsTls(response, body)) {
      this.onUnreachable(member);
      throw failure(`the endpoint requires https://: it responds to plain text with HTTP ${response.statusCode}`, true);
    }
    const verdict = this.isJudged(member) ? this.learned.judge(member, clusterIn(response)) : 'same';
    if (verdict === 'same') {
      this.probed.add(member, socket);
      return this.noteResponsive(member);
    }
    this.onUnreachable(member);
    throw new MemberError(
      member,
      verdict === 'other' ? otherClusterText : 'the member has not shown its cluster',
      false,
    );
  }

  private noteResponsive(member: string): void {
    if (!this.responsive.includes(member)) this.responsive = [...this.responsive, member];
  }

  private transmit(
    member: string,
    { agent, spares }: Pool,
    { method, path, headers, body, signal }: MemberRequest,
  ): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      let isConnected = false;
      const request = this.open(member, {
        method,
        path,
        headers: { ...headers, 'content-length': Buffer.byteLength(body) },
        agent,
        signal,
      });
      this.inFlight.set(request, member);
      const timedOut = new Error('timed out connecting');
      const timer = setTimeout(() => request.destroy(timedOut), connectMs);
      const onConnect = (): void => {
        isConnected = true;
        clearTimeout(timer);
      };
      request.on('socket', (socket) => {
        if (request.reusedSocket) onConnect();
        else {
          socket.once(this.tls ? 'secureConnect' : 'connect', onConnect);
          spares.start(member);
        }
      });
      request.on('response', (response) => {
        onConnect();
        spares.forget(member);
        if (reasonIn(response) === 'CONNECTION_REJECTED') {
          this.onUnreachable(member);
          const onText = (text: string) => reject(new ConnectionRejected(member, text.trim().slice(0, 500)));
          return void readText(response).catch(errorMessage).then(onText);
        }
        resolve(response);
      });
      request.on('error', (error) => {
        if (!request.reusedSocket && (signal.aborted || error === timedOut)) spares.noteTimeout(member);
        // A caller that gave up says nothing about the member.
        if (!signal.aborted) this.onUnreachable(member);
        const reason = signal.aborted ? 'timed out' : errorMessage(error);
        reject(new MemberError(member, reason, isConnected));
      });
      request.on('close', () => {
        clearTimeout(timer);
        this.inFlight.delete(request);
      });
      request.end(body);
    });
  }

  private open(member: string, options: https.RequestOptions): ClientRequest {
    const { address, slot } = partsOf(member);
    const { host = '', port } = parseAddress(address) ?? {};
    const lookup = this.lookups.get(member) ?? lookupWithFallback(this.names.get(address)?.arrangeFor(slot));
    this.lookups.set(member, lookup);
    // SNI must not be an IP address (RFC 6066 §3). The certificate is still verified against the address.
    const servername = isIP(host) === 0 ? host : '';
    return (this.tls ? https : http).request({ host, port, servername, lookup, ...options });
  }

  put(path: string, headers: OutgoingHttpHeaders, body: Buffer | string, timeoutMs: number): Promise<Reply> {
    return this.request('PUT', path, headers, body, timeoutMs);
  }

  /**
   * Sends a request to the current member and reads the whole response. After a failure, the next request goes to
   * another member.
   * @throws MemberError
   */
  request(
    method: 'GET' | 'PUT',
    path: string,
    headers: OutgoingHttpHeaders,
    body: Buffer | string,
    timeoutMs: number,
  ): Promise<Reply> {
    const member = this.current;
    // A timeout may only mean that the member has no quorum, so reads stay with it.
    return this.exchange(member, { method, path: `/v1/${path}`, headers, body }, timeoutMs).catch((error) => {
      this.onUnresponsive(member);
      throw error;
    });
  }

  /** Like request(), for a read that needs no quorum. */
  read(request: Omit<MemberRequest, 'signal'>, timeoutMs: number, caller?: AbortSignal): Promise<Reply> {
    const member = this.reader;
    return this.exchange(member, request, timeoutMs, caller).catch((error) => {
      if (!caller?.aborted) this.onUnreachable(member);
      throw error;
    });
  }

  private async exchange(
    member: string,
    request: Omit<MemberRequest, 'signal'>,
    timeoutMs: number,
    caller?: AbortSignal,
  ): Promise<Reply> {
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), timeoutMs);
    try {
      const signal = caller ? AbortSignal.any([caller, timeout.signal]) : timeout.signal;
      const response = await this.send(member, { ...request, signal });
      const body = Buffer.concat(await response.toArray());
      return { member, status: response.statusCode ?? 0, reason: reasonIn(response), headers: response.headers, body };
    } catch (error) {
      throw error instanceof MemberError ? error : new MemberError(member, errorMessage(error), true);
    } finally {
      clearTimeout(timer);
    }
  }

  private onUnreachable(member: string): void {
    if (member === this.reader) this.failures++;
    this.avoidReader(member);
    this.onUnresponsive(member);
  }

  private onUnresponsive(member: string): void {
    this.unresponsive.add(member);
    // The other connections may be dead too.
    this.probed.delete(member);
    this.avoid(member);
  }

  close(): void {
    this.failback.stop();
    this.readerFailback.stop();
    for (const { requests, heartbeats } of this.pools.values())
      for (const { agent } of [requests, heartbeats]) agent.destroy();
  }
}

export interface Reply {
  readonly member: string;
  readonly status: number;
  readonly reason: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}
