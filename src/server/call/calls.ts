import { FatalError, QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import type { Log } from '../../base/log.js';
import { type CallerLimits, callerLimits } from '../../base/quotas/caller-limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { PortTls } from '../../net/tls/port-security.js';
import { steppedAsideError } from '../../replica/errors.js';
import type { Replica } from '../../replica/types.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { Audit } from '../audit/audit.js';
import { AnonymousCallers } from '../auth/anonymous-callers.js';
import { Authenticator } from '../auth/authenticator.js';
import { DeniedTokens } from '../auth/denied-tokens.js';
import { Logouts } from '../auth/logouts.js';
import { TokenExpiry, warnAtMs } from '../auth/token-expiry.js';
import { ClientBalancer } from '../balance/client-balancer.js';
import { Pollers } from '../config/polling/pollers.js';
import type { MetricSource } from '../releases/metrics/prometheus.js';
import { Keyring } from '../secrets/keyring.js';
import { Meters } from '../usage/meters.js';
import { Admission } from './admission.js';
import { Budgets } from './budgets.js';
import { CallCounts } from './call-counts.js';
import { CommandQueues } from './command-queues.js';
import { Freshness } from './freshness.js';
import { LongWork } from './long-work.js';
import { isManagement } from './management.js';
import { OpenCalls } from './open-calls.js';
import { ReadBudget } from './read-budget.js';
import { Retirement } from './retirement.js';

/** Interval between checks for expired tokens and for a lost quorum. */
const tickMs = 500;
/**
 * Interval at which open unauthenticated streams are recorded again, so that they stay in the list of anonymous
 * callers.
 */
const recountMs = 60_000;

export interface CallsOptions {
  readonly replica: Replica;
  readonly version: string;
  readonly log: Log;
  readonly onFatal: (error: FatalError) => void;
  readonly authenticator?: Authenticator;
  readonly audit?: Audit;
  readonly keyring?: Keyring;
  readonly counts?: CallCounts;
  readonly limits?: CallerLimits;
  readonly freshness?: Freshness;
  readonly prometheus?: MetricSource;
  readonly tls?: PortTls | undefined;
  /** True if a new cluster with this member's settings would start with authentication enabled. */
  readonly expectsAuth?: boolean | undefined;
}

/** State shared by all requests on one client port. */
export class Calls {
  readonly replica: Replica;
  readonly version: string;
  private readonly onFatal: (error: FatalError) => void;
  readonly authenticator: Authenticator;
  readonly audit: Audit;
  readonly keyring: Keyring;
  readonly counts: CallCounts;
  readonly limits: CallerLimits;
  readonly freshness: Freshness;
  /** Every request that can start a release checks its metric conditions here. */
  readonly prometheus: MetricSource | undefined;
  /** True once shutdown has started. New requests are rejected. */
  stopping = false;
  /** Reads served since startup. */
  reads = 0;
  readonly open = new OpenCalls();
  readonly retirement = new Retirement(this);
  readonly queues = new CommandQueues();
  readonly longWork = new LongWork();
  readonly readBudget = new ReadBudget();
  readonly admission = new Admission();
  readonly anonymous = new AnonymousCallers();
  /** Catches and reports exceptions in code that handles a request outside a Call. */
  readonly requests: Boundary;
  private readonly authorization: Boundary;
  readonly log: Log;
  readonly logouts: Logouts;
  readonly tokenExpiry: TokenExpiry;
  readonly deniedTokens = new DeniedTokens(() => this.replica.machine.auth);
  readonly tls: PortTls | undefined;
  private readonly expectsAuth: boolean;
  readonly budgets: Budgets;
  readonly pollers: Pollers;
  readonly meters: Meters;
  readonly balancer: ClientBalancer;
  private timer: NodeJS.Timeout | undefined;
  /** A coarse clock, accurate enough for session expiry. */
  tickedAtMs = wallNow();

  constructor(options: CallsOptions) {
    const { replica, log } = options;
    this.replica = replica;
    this.log = log;
    this.version = options.version;
    this.onFatal = options.onFatal;
    this.authenticator = options.authenticator ?? new Authenticator(replica);
    this.audit = options.audit ?? new Audit(replica, log);
    this.keyring = options.keyring ?? new Keyring(replica);
    this.counts = options.counts ?? new CallCounts();
    this.limits = options.limits ?? callerLimits();
    this.freshness = options.freshness ?? new Freshness(replica);
    this.prometheus = options.prometheus;
    this.tls = options.tls;
    this.expectsAuth = options.expectsAuth ?? false;
    this.logouts = new Logouts(replica, () => this.checkPermissions());
    this.tokenExpiry = new TokenExpiry(replica);
    this.budgets = new Budgets(this.limits);
    this.meters = new Meters(log);
    this.pollers = new Pollers(replica, () => replica.subscribers.all.now(), log);
    this.balancer = new ClientBalancer(replica, log);
    this.requests = replica.faults.boundary('requests', log);
    this.authorization = replica.faults.boundary('authorization', log);
  }

  /** True if the settings call for authentication, but it is disabled. A member that is behind cannot know that yet. */
  get isUnprotected(): boolean {
    return this.expectsAuth && !this.replica.isBehind && !this.replica.machine.auth.enabled;
  }

  /** Starts rechecking open requests when permissions change or tokens expire. */
  start(): void {
    this.replica.permissionListeners.add(this.checkPermissions);
    this.timer = setInterval(() => this.tick(), tickMs).unref();
    this.balancer.start();
  }

  stop(): void {
    this.stopping = true;
    this.meters.delays.stop();
    this.replica.permissionListeners.delete(this.checkPermissions);
    clearInterval(this.timer);
    this.balancer.stop();
  }

  /** Fails closed: a request is ended if its permissions cannot be checked. */
  private readonly checkPermissions = (calls = this.open.all()): void => {
    for (const call of calls)
      if (!this.authorization.attempt(call.path, () => call.checkPermissions()))
        this.authorization.attempt(call.path, () => call.stop(internalError()));
  };

  private tick(): void {
    const [before, now] = [this.tickedAtMs, wallNow()];
    this.tickedAtMs = now;
    if (this.authorization.attempt('token expiry', () => this.expireTokens(before, now)))
      this.authorization.clear('token expiry');
    else this.checkPermissions();
    this.authorization.attempt('expiring tokens', () => this.announceExpiry(before, now));
    this.authorization.attempt('logouts', () => this.logouts.flush());
    this.authorization.attempt('anonymous callers', () => this.countAnonymous(before, now));
    this.requests.attempt('freshness', () => this.freshness.check());
    this.requests.attempt('retirement', () => this.retirement.check(performance.now()));
    const busyOrigins = () => this.open.all().map(({ caller }) => caller.origin);
    this.requests.attempt('usage', () => this.meters.tick(this.replica.machine.auth, busyOrigins));
  }

  private expireTokens(before: number, now: number): void {
    const { tokens, issuers } = this.replica.machine.auth;
    const ended = tokens.all(({ expiresAtMs }) => expiresAtMs > before && expiresAtMs <= now);
    if (ended.length > 0) this.checkPermissions();
    // JWTs expire all the time, so only their own requests are checked.
    else if (issuers.size > 0)
      this.checkPermissions(this.open.all().filter(({ caller }) => (caller.expiresAtMs ?? Infinity) <= now));
  }

  /** A stream that was opened before its token's warning period makes no new request during it. */
  private announceExpiry(before: number, now: number): void {
    const due = this.replica.machine.auth.tokens.all((token) => warnAtMs(token) > before && warnAtMs(token) <= now);
    if (due.length > 0) for (const { caller } of this.open.all()) caller.noteTokenUse?.();
    this.tokenExpiry.flush();
  }

  private countAnonymous(before: number, now: number): void {
    this.budgets.evictStalled();
    this.anonymous.tick(now);
    if (Math.floor(now / recountMs) === Math.floor(before / recountMs)) return;
    for (const { caller, endsAtStop, path } of this.open.all())
      if (caller.isAnonymous && endsAtStop) this.anonymous.count(caller.origin.address, path, 0);
  }

  /**
   * @param path the request path; a member that has diverged or stepped aside, or a lagging read replica, still serves
   * cluster management requests, but not data
   * @throws QuorateError MEMBER_STOPPING, MEMBER_DIFFERS, MEMBER_STARTING
   */
  checkServing(path: string): void {
    // Metrics are served for as long as the process runs.
    if (path === '/metrics') return;
    if (this.stopping) throw stoppingError();
    if (this.replica.hasSteppedAside() && !isManagement(path)) throw steppedAsideError();
    if (this.replica.differsFromMajority && !isManagement(path)) throw divergedError();
    if (this.balancer.isLagging && !isManagement(path)) throw laggingError();
  }

  /** Ends open streams and long polls. Other unary requests continue. */
  stopStreams(error: QuorateError): void {
    for (const call of this.open.all()) if (call.endsAtStop) call.stop(error);
  }

  /**
   * Converts anything that a handler threw to the error to return. Unexpected exceptions are bugs: they are logged and
   * the process continues.
   */
  errorOf(thrown: unknown, path: string): QuorateError {
    if (thrown instanceof QuorateError) return thrown;
    if (thrown instanceof DecodeError)
      return new QuorateError('INVALID_FIELD', `cannot decode the request: ${thrown.message}`);
    if (thrown instanceof FatalError) {
      this.onFatal(thrown);
      return stoppingError();
    }
    this.requests.report(path, thrown);
    return internalError();
  }
}

/**
 * The error that a member returns when its data has diverged from the majority, so that the client uses another member.
 * If no majority agrees, all members keep serving: the correct state is unknown, and rejecting requests would stop the
 * whole cluster.
 */
export function divergedError(): QuorateError {
  return new QuorateError(
    'MEMBER_DIFFERS',
    'this member\'s data has diverged from the majority; use another member, and run "quorate status" for repair steps',
  );
}

export function laggingError(): QuorateError {
  return new QuorateError(
    'MEMBER_STARTING',
    'this read replica lags behind the cluster or is cut off; use another member',
  );
}

export function internalError(): QuorateError {
  return new QuorateError('BUG', "internal error; see the member's log for details");
}

export function stoppingError(): QuorateError {
  return new QuorateError('MEMBER_STOPPING', 'this member is shutting down; use another member');
}
