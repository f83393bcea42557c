/**
 * State that all parts of a client share: endpoints, credentials, request IDs and the resources to close with the
 * client.
 */

import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import type { Random } from '../../base/random.js';
import { errorMessage } from '../../base/thrown.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import {
  authService,
  clusterService,
  type ListMembersResponse,
  type LoginResponse,
} from '../../wire/proto/gen/quorate.js';
import { chooseCredentials } from '../auth/credentials.js';
import { Identity } from '../auth/identity.js';
import { guardedLog } from '../callbacks.js';
import { abortSignal, flag, invalidArgument, milliseconds, text } from '../checks.js';
import { ConsumerIdentity } from '../config/consumer.js';
import { cancelled, reasonOf } from '../errors.js';
import {
  type CallOptions,
  type ConnectOptions,
  defaultTuning,
  type Tuning,
  tuningFromEnvironment,
} from '../options.js';
import { DefaultLog } from '../warnings.js';
import { Stalls } from '../watch/stalls.js';
import { Backoff } from './backoff.js';
import { ClientCall, type Procedure, type RpcResponse } from './client-call.js';
import type { Endpoint } from './endpoint.js';
import { parseEndpoint, parseEndpoints, wantTls } from './endpoint-list.js';
import { EndpointSet } from './endpoint-set.js';
import { opaque } from './opaque.js';
import { Pacer } from './pacer.js';
import { isBeyondLoopback } from './plain-text.js';
import { Rebalancer } from './rebalancer.js';
import { encodeRequest } from './request.js';
import { Selector } from './selector.js';
import { Startup } from './startup.js';
import { secureContext, tlsFromEnvironment } from './tls.js';
import type { Cancellable, OpenTransport } from './transport.js';
import { WaitingCalls } from './waiting.js';

/** A resource that is closed together with the client, such as a watch. */
export interface Closable {
  close(): void;
}

const noOptions: CallOptions = {};
/** With a longer timeout, the error comes too late to explain a hang. */
const patientMs = 60_000;

const listMembers = {
  method: clusterService.listMembers,
  convert: ({ header, members }: ListMembersResponse) => ({
    // A member that has never started has no client address.
    addresses: members.map(({ clientAddress }) => clientAddress).filter((address) => address !== ''),
    hash: header?.membersHash ?? 0,
  }),
};

const login = { method: authService.login, isLogin: true, convert: (response: LoginResponse) => response };

export class Connection {
  readonly tuning: Tuning;
  readonly log: Log;
  readonly random: Random;
  readonly endpoints: EndpointSet;
  readonly selector: Selector;
  readonly waiting: WaitingCalls;
  readonly identity: Identity;
  readonly consumer: ConsumerIdentity;
  readonly startup: Startup = opaque(new Startup(this));
  /** Sends the acknowledgments that no drain waits for. */
  readonly pacer: Pacer;
  readonly stalls = opaque(new Stalls(this));
  /** The default timeout of a request. */
  readonly timeoutMs: number;
  /** The absolute path of the directory for cached instances. */
  readonly cacheDir: string | undefined;
  /** Called before each unary write. */
  beforeWrite: (() => void) | undefined;
  /** Sent with each unary write. */
  writeHeaders: SentMetadata | undefined;
  private readonly rebalancer = opaque(new Rebalancer(this));
  private readonly adopted = new Set<Closable>();
  private readonly finishing = new Set<Promise<unknown>>();
  private requestPrefix: string | undefined;
  private requests = 0;
  private isClosed = false;
  private isRefreshingMembers = false;
  /** The earliest time for the next membership refresh, by performance.now(). */
  private nextRefreshAt = 0;

  /**
   * @throws QuorateError INVALID_FIELD for invalid endpoints
   * @throws TypeError for options of the wrong type
   */
  constructor(options: ConnectOptions, open: OpenTransport, tuning: Partial<Tuning> = {}) {
    const fullTuning = { ...defaultTuning, ...tuningFromEnvironment(process.env), ...tuning };
    const given = options?.log ?? new DefaultLog();
    const addresses = parseEndpoints(options?.endpoints);
    if (typeof given.warn !== 'function')
      throw invalidArgument('log', 'a logger with debug, info, warn and error methods', given);
    const tls = options.tls ?? (wantTls(options.endpoints) ? tlsFromEnvironment(process.env) : undefined);
    const rebalances = flag(options.rebalance ?? true, 'rebalance') && Number.isFinite(fullTuning.membersMs);
    // Fail fast on invalid TLS options.
    secureContext(tls);
    [this.tuning, this.log, this.random] = [fullTuning, guardedLog(given), options.random ?? Math.random];
    this.pacer = opaque(new Pacer(fullTuning.acknowledgeMs));
    this.endpoints = new EndpointSet(addresses, {
      tuning: fullTuning,
      open: (address, arrange) => open(address, tls, fullTuning, arrange),
      isExposed: (address) => tls === undefined && isBeyondLoopback(address),
      onMembershipChange: () => this.refreshMembers(),
      onExcess: () => rebalances && this.rebalancer.onExcess(),
      onChange: (endpoint) => this.selector.update(endpoint),
    });
    this.selector = opaque(new Selector(this));
    this.timeoutMs = milliseconds(options.timeoutMs ?? 10_000, 'timeoutMs');
    const cacheDir = options.cacheDir ?? (process.env.QUORATE_CACHE_DIR || undefined);
    this.cacheDir = cacheDir === undefined ? undefined : path.resolve(text(cacheDir, 'cacheDir'));
    this.consumer = new ConsumerIdentity(options.consumer, process.env);
    this.waiting = opaque(new WaitingCalls(fullTuning.sweepMs));
    this.identity = new Identity(
      flag(options.anonymous ?? false, 'anonymous') ? {} : chooseCredentials(options, process.env),
      async (user, password, only) => {
        // A member at a learned address gets no password while it cannot show its cluster, but may be asked for its status.
        const at = only && this.endpoints.isConfigured(only) ? only : undefined;
        return (await this.login(user, password, noOptions, at)).session;
      },
      this.log,
    );
  }

  get closed(): boolean {
    return this.isClosed;
  }

  /** Returns a new idempotency key. Members use it to deduplicate retries of a write. */
  nextRequestId(): string {
    this.requestPrefix ??= `${randomBytes(9).toString('base64url')}-`;
    this.requests++;
    return this.requestPrefix + this.requests.toString(36);
  }

  /**
   * Calls a unary method, failing over to other members as needed.
   * @param request For a write, must include the request ID.
   * @param only Sends the request only to this endpoint, without retries.
   * @throws TypeError (as a rejection) if a field of the request or an option has the wrong type
   */
  unary<Req extends object, Res extends RpcResponse, Result>(
    procedure: Procedure<Req, Res, Result>,
    request: Req,
    options: CallOptions = noOptions,
    only?: Endpoint,
  ): Promise<Result> {
    let waiting: Cancellable | undefined;
    const result = new Promise<Result>((resolve, reject) => {
      if (this.isClosed && !procedure.isFinal) throw cancelled('the client is closed');
      const signal = abortSignal(options.signal);
      const timeoutMs = milliseconds(options.timeoutMs ?? this.timeoutMs, 'timeoutMs');
      const encoded = encodeRequest(procedure.method.request, request);
      const call = new ClientCall(this, procedure, encoded, timeoutMs, signal, only, resolve, reject);
      const writes = procedure.writes ?? 'requestId' in request;
      if (writes) {
        this.beforeWrite?.();
        call.headers = this.writeHeaders;
      }
      call.start(writes);
      if (timeoutMs > patientMs) waiting = this.stalls.expectResponse(call);
    });
    return waiting ? result.finally(waiting.cancel) : result;
  }

  /** Sends a watch's last report, which close() waits for. The response is ignored. */
  sendFinal<Req extends object>({ method }: Procedure<Req, RpcResponse, unknown>, request: Req, to: Endpoint): void {
    const procedure = { method, isFinal: true, convert: () => {} };
    this.finishBeforeClose(this.unary(procedure, request, { timeoutMs: this.tuning.closeMs }, to).catch(() => {}));
  }

  backoff(): Backoff {
    return new Backoff(this.tuning.backoffStartMs, this.tuning.backoffCapMs, this.random);
  }

  login(user: string, password: string, options?: CallOptions, only?: Endpoint): Promise<LoginResponse> {
    return this.unary(login, { user, password }, options, only).catch((error: unknown) => {
      if (reasonOf(error) !== 'LOGIN_FAILED' || password === password.trim()) throw error;
      // Point out whitespace around the password, because it is easy to miss in an editor.
      throw new QuorateError(
        'LOGIN_FAILED',
        `${errorMessage(error)} (the password has leading or trailing whitespace)`,
      );
    });
  }

  /** @throws QuorateError INVALID_FIELD */
  endpointAt(address: string): Endpoint {
    const found = this.endpoints.find(parseEndpoint(address));
    if (!found) throw new QuorateError('INVALID_FIELD', `'${address}' is not one of the client's endpoints`);
    return found;
  }

  /** Adds the members that an endpoint lists, or else any member. Never rejects. */
  async learnMembers(at?: Endpoint, signal?: AbortSignal): Promise<void> {
    if (this.tuning.membersMs === Number.POSITIVE_INFINITY) return;
    const options = { signal, timeoutMs: Math.min(this.timeoutMs, patientMs) };
    const members = await this.unary(listMembers, {}, options, at).catch(() => undefined);
    if (!members) return;
    this.endpoints.update(members.addresses, members.hash);
    this.selector.update();
  }

  /**
   * Refreshes the endpoints from the cluster's membership in the background. Failures are ignored, because the next
   * response triggers another refresh.
   */
  private refreshMembers(): void {
    const now = performance.now();
    if (this.isRefreshingMembers || now < this.nextRefreshAt) return;
    this.isRefreshingMembers = true;
    this.nextRefreshAt = now + this.tuning.membersMs;
    // Defer the refresh, so that a client that is closed after one request skips it.
    setImmediate(async () => {
      await this.learnMembers();
      this.isRefreshingMembers = false;
    });
  }

  /** Registers a resource to close with the client. Returns false if the client is already closed. */
  adopt(closable: Closable): boolean {
    if (this.isClosed) return false;
    this.adopted.add(closable);
    return true;
  }

  release(closable: Closable): void {
    this.adopted.delete(closable);
  }

  /** Makes close() wait, as for the write of a cache file. The promise must not reject. */
  finishBeforeClose(work: Promise<unknown>): void {
    this.finishing.add(work);
    void work.then(() => this.finishing.delete(work));
  }

  /**
   * Closes all calls, streams, timers and channels. The promise resolves once any final shutdown requests and
   * writes of cache files have finished.
   */
  close(): Promise<unknown> | undefined {
    if (this.isClosed) return undefined;
    this.isClosed = true;
    for (const closable of [...this.adopted]) closable.close();
    this.adopted.clear();
    this.rebalancer.close();
    this.waiting.abortAll(cancelled('the client was closed'));
    if (this.finishing.size > 0) return Promise.all(this.finishing).then(() => this.endpoints.close());
    this.endpoints.close();
    return undefined;
  }
}
