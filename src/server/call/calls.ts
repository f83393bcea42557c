import { callerLimits } from '../../base/caller-limits.js';
import { FatalError, QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import type { Log } from '../../base/log.js';
import type { Replica } from '../../replica/types.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { Audit } from '../audit/audit.js';
import { AnonymousCallers } from '../auth/anonymous-callers.js';
import { Authenticator } from '../auth/authenticator.js';
import { Keyring } from '../secrets/keyring.js';
import { Budgets } from './budgets.js';
import { CallCounts } from './call-counts.js';
import { CommandQueues } from './command-queues.js';
import { LongWork } from './long-work.js';
import { OpenCalls } from './open-calls.js';

/** How often it is looked whether a token has ended. */
const tickMs = 500;
/** A stream without a name is still a caller, however long ago it began. */
const recountMs = 60_000;

/** What all calls of one client port share. */
export class Calls {
  /** New calls are refused. */
  stopping = false;
  /** Since the start. */
  reads = 0;
  readonly open = new OpenCalls();
  readonly queues = new CommandQueues();
  readonly longWork = new LongWork();
  readonly anonymous = new AnonymousCallers();
  /** For code that handles a request outside any call. */
  readonly requests: Boundary;
  private readonly authorization: Boundary;
  readonly budgets: Budgets;
  private timer: NodeJS.Timeout | undefined;
  /** The time, near enough for the end of sessions. */
  tickedAtMs = Date.now();

  constructor(
    readonly replica: Replica,
    readonly version: string,
    log: Log,
    private readonly onFatal: (error: FatalError) => void,
    readonly authenticator = new Authenticator(replica),
    readonly audit = new Audit(replica, log),
    readonly keyring = new Keyring(replica),
    readonly counts = new CallCounts(),
    readonly limits = callerLimits(),
  ) {
    this.budgets = new Budgets(limits);
    this.requests = replica.faults.boundary('requests', log);
    this.authorization = replica.faults.boundary('authorization', log);
  }

  /** From now on streams follow the rights of their callers. */
  start(): void {
    this.replica.rightsListeners.add(this.checkRights);
    this.timer = setInterval(() => this.tick(), tickMs).unref();
  }

  stop(): void {
    this.stopping = true;
    this.replica.rightsListeners.delete(this.checkRights);
    clearInterval(this.timer);
  }

  /** Fails closed: a call whose permissions cannot be checked ends. */
  private readonly checkRights = (): void => {
    for (const call of this.open.all())
      if (!this.authorization.guard(call.path, () => call.checkRights()))
        this.authorization.guard(call.path, () => call.stop(internalError()));
  };

  private tick(): void {
    const [before, now] = [this.tickedAtMs, Date.now()];
    this.tickedAtMs = now;
    if (this.authorization.guard('token expiry', () => this.expireTokens(before, now)))
      this.authorization.clear('token expiry');
    else this.checkRights();
    this.authorization.guard('anonymous callers', () => this.countAnonymous(before, now));
  }

  private expireTokens(before: number, now: number): void {
    const ended = this.replica.machine.auth.tokens.all(({ expiresAtMs }) => expiresAtMs > before && expiresAtMs <= now);
    if (ended.length > 0) this.checkRights();
  }

  private countAnonymous(before: number, now: number): void {
    this.budgets.evictStalled();
    this.anonymous.tick(now);
    if (Math.floor(now / recountMs) === Math.floor(before / recountMs)) return;
    for (const { caller, endsAtStop, path } of this.open.all())
      if (caller.isAnonymous && endsAtStop) this.anonymous.count(caller.origin.address, path, 0);
  }

  /**
   * @param path of the call, which is answered whatever this member holds if it is about members and not about what they hold
   * @throws QuorateError MEMBER_STOPPING, MEMBER_DIFFERS
   */
  checkServing(path: string): void {
    // A member is measured for as long as it runs.
    if (path === '/metrics') return;
    if (this.stopping) throw stoppingError();
    if (this.replica.differsFromMajority && !aboutMembers.test(path)) throw differsError();
  }

  /** Ends the open streams; calls that wait for one answer go on. */
  stopStreams(error: QuorateError): void {
    for (const call of this.open.all()) if (call.endsAtStop) call.stop(error);
  }

  /** The error to answer with for anything that a handler threw. What is no QuorateError is our bug: it is logged, and the process goes on. */
  errorOf(thrown: unknown, path: string): QuorateError {
    if (thrown instanceof QuorateError) return thrown;
    if (thrown instanceof DecodeError)
      return new QuorateError('INVALID_FIELD', `the request cannot be decoded: ${thrown.message}`);
    if (thrown instanceof FatalError) {
      this.onFatal(thrown);
      return stoppingError();
    }
    this.requests.report(path, thrown);
    return internalError();
  }
}

/** Calls about the members, and the logins that they need; not snapshots, which would save the wrong state. */
const aboutMembers =
  /^\/(?:quorate\.v1\.(?:Cluster|Audit)Service|etcdserverpb\.(?:Cluster|Maintenance))\/(?!Snapshot$)|^\/quorate\.v1\.AuthService\/Login$|^\/etcdserverpb\.Auth\/Authenticate$|^\/api\/v1\/(?:cluster|session|audit)\b/;

/**
 * What this member would answer is not what the cluster holds, and the others, who are a majority, can answer. Where there is no majority nobody knows who is
 * right, and all go on: to refuse would stop everybody.
 */
export function differsError(): QuorateError {
  return new QuorateError(
    'MEMBER_DIFFERS',
    'this member holds something else than the majority (quorate status says what to do); another member of the cluster will answer',
  );
}

export function internalError(): QuorateError {
  return new QuorateError('BUG', 'the member failed to handle this call; its log says why');
}

export function stoppingError(): QuorateError {
  return new QuorateError('MEMBER_STOPPING', 'this member is stopping; another member of the cluster will answer');
}
