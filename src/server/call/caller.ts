import type { Socket } from 'node:net';
import { tokenHash } from '../../base/auth/token-secret.js';
import { changeHeader } from '../../base/change-header.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { ANONYMOUS, type Principal, UNKNOWN_CALLER } from '../../base/ids.js';
import { wallNow } from '../../base/wall-clock.js';
import type { LoginSession } from '../../core/machine/auth/ended-sessions.js';
import { denied, invalidToken } from '../../core/machine/auth/errors.js';
import type { CredentialHolder } from '../../core/machine/auth/table.js';
import type { Command, SingleCommand } from '../../core/machine/commands/all.js';
import { asError } from '../../core/machine/failure.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { AuthView } from '../../core/machine/views.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import { Permissions } from '../../core/model/permissions.js';
import type { Metadata } from '../../net/grpc/call.js';
import type { OutcomeCallback, RequestHandle } from '../../replica/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { rejectUnlessRetry } from '../../replica/writes/quota-rejection.js';
import { parseBasicAuth, secretIn } from '../auth/authenticator.js';
import { type Origin, originOf } from '../auth/origin.js';
import type { Session } from '../auth/sessions.js';
import type { Workload } from '../auth/workload.js';
import { ExpiredRuleError } from '../auth/workload.js';
import { CallerUsage } from '../usage/caller-usage.js';
import { replicateUnlessOverQuota } from '../usage/early-rejection.js';
import { CallAudit, type EndedToken, enablesAuthentication } from './call-audit.js';
import type { Calls } from './calls.js';
import { contextOfHeader, groupFor, inContext, takesContext } from './change-context.js';
import type { Failure } from './status.js';

/** Marks a request whose permissions are determined by its command, or by each of its parts. */
const byCommand: readonly RequiredPermission[] = [];
/** The permission required by default, if the handler declares none. */
const adminOnly: readonly RequiredPermission[] = [need.admin];

/** A request that can be suspended while its caller is authenticated. */
export interface Suspendable {
  /**
   * Runs the step when the promise is fulfilled, unless the request is over by then. An exception in the step ends the
   * request.
   */
  after<T>(promise: Promise<T>, step: (value: T) => void): void;
}

/**
 * Authenticates, authorizes and audits one request.
 *
 * A handler must declare its required permissions **before it does anything else**, with require() or through the
 * command that it replicates. If they are denied, the member catches up and runs the handler once more, because the
 * grant or token may have just been created on another member. Permissions are checked again after each read barrier,
 * and for streams whenever grants change.
 */
export class Caller {
  principal = ANONYMOUS;
  /** Set if the request has an ID. See fingerprintOf. */
  fingerprint = 0;
  readonly origin: Origin;
  readonly usage: CallerUsage;
  /**
   * Set before admit() if the request has a signature or a SASL proof, which only the protocol can verify. Returns the
   * signer, or undefined to treat the request as having no credentials.
   */
  findSigner: (() => Principal | undefined) | undefined;
  /** True if the caller was identified by its signature. */
  isSigned = false;
  /** The login session that the caller presented, even if it has been logged out. */
  session: LoginSession | undefined;
  /** Set if the caller presented a JWT. */
  workload: Workload | undefined;
  /** The label of the caller's join ticket, if the handler accepts tickets and has verified this one. */
  joinFile: string | undefined;
  /** When the caller's streams must end, in Unix milliseconds. Undefined if they may outlast its credential. */
  expiresAtMs: number | undefined;
  private required: readonly RequiredPermission[] | undefined;
  /**
   * The required permissions without duplicates, and without the preliminary one from requireAtLeast(). Computed
   * lazily.
   */
  private exact: readonly RequiredPermission[] | undefined;
  private provisional: RequiredPermission | undefined;
  private toList: RequiredPermission | undefined;
  /** Caches the last successful permission check: most reads repeat the same check after their read barrier. */
  private allowed: readonly RequiredPermission[] | undefined;
  private allowedBy: Permissions | undefined;
  private loginFailure: QuorateError | undefined;
  /** True while the handler runs synchronously, when an exception becomes the error response. */
  private isStarting = false;
  private isRetry = false;
  /**
   * The caller's user and token, captured at the start because they may be deleted before the audit entry is written.
   */
  private holder: CredentialHolder | undefined;
  /** Set if the caller presented a token, or a JWT for a rule, that has expired or was revoked. */
  private endedToken: EndedToken | undefined;
  private audited: CallAudit | undefined;
  /** The auth revision at which the caller was identified. */
  private identifiedAt = 0;
  private group: string | undefined;

  /**
   * @param path the RPC path or route pattern, without caller-supplied parameters
   * @param token takes precedence over the credentials in the headers
   */
  constructor(
    private readonly calls: Calls,
    socket: Socket,
    readonly path: string,
    private readonly headers?: Metadata,
    private readonly token?: string,
  ) {
    this.origin = originOf(socket);
    this.usage = new CallerUsage(calls.meters, this, socket);
  }

  // ---- authentication ----

  /** Identifies the caller, and runs the handler. */
  admit(request: Suspendable, handler: () => void, hasCaughtUp = false): void {
    this.identifiedAt = this.auth.revision;
    const found = this.auth.users.size === 0 ? ANONYMOUS : this.identify();
    const { verified } = this.origin;
    this.adopt(verified?.principal === found ? verified : undefined);
    if (typeof found === 'number') {
      if (found === UNKNOWN_CALLER) this.noteEndedToken(secretIn(this.credential ?? ''));
      this.start(request, this.isLoggedOut ? UNKNOWN_CALLER : found, handler, hasCaughtUp);
      return;
    }
    const settled = found.catch((thrown: unknown) => {
      this.loginFailure = this.calls.errorOf(thrown, this.path);
      this.noteEndedToken(secretIn(this.credential ?? ''), thrown);
      this.audit?.onLogin(
        parseBasicAuth(this.credential ?? '', this.origin.address)?.name ?? '',
        this.loginFailure.reason,
      );
      return undefined;
    });
    request.after(settled, (session) => {
      this.adopt(session);
      this.start(request, session?.principal ?? UNKNOWN_CALLER, handler, hasCaughtUp);
    });
  }

  private adopt(session: Session | undefined): void {
    this.session = session?.login;
    this.workload = session?.workload;
    this.expiresAtMs = session?.endsStreams ? session.untilMs : undefined;
  }

  /** Verifies a password and returns a new session (see Authenticator.login). */
  login(name: string, password: string): Promise<Session & { readonly token: string }> {
    const session = this.calls.authenticator.login({ name, password, address: this.origin.address });
    session.then(
      (valid) => (valid.token === password ? this.audit?.onTokenLogin(valid) : this.audit?.onLogin(name, 'ok')),
      (thrown: unknown) => {
        this.noteEndedToken(password, thrown);
        this.audit?.onLogin(name, thrown instanceof QuorateError ? thrown.reason : 'BUG');
      },
    );
    return session;
  }

  /** Records a rejected secret if its token has expired or was revoked, so that the audit log can name it. */
  private noteEndedToken(secret: string, rejection?: unknown): void {
    const { deniedTokens, tokenExpiry } = this.calls;
    const atMs = wallNow();
    const hash = tokenHash(secret);
    const expired = rejection instanceof ExpiredRuleError ? rejection.rule : deniedTokens.find(hash, atMs);
    const revoked = this.auth.tokens.get(hash) ? undefined : this.auth.revokedTokens.find(hash, atMs);
    const token = revoked ?? expired;
    if (!token) return;
    this.endedToken = { user: token.user, token: token.name, revoked: revoked && true };
    this.audited = undefined;
    if (!expired) return;
    deniedTokens.note(expired, { from: this.origin.address, atMs });
    tokenExpiry.noteUse(expired, atMs);
  }

  /** Ends the caller's login session, if it has one. Resolves to false if only this member knows so far. */
  async logout(): Promise<boolean> {
    if (!this.session) return true;
    const { logouts, authenticator } = this.calls;
    const audit = this.isAnonymous ? undefined : this.audit;
    const isCommitted = await logouts.end(this.session);
    audit?.onLogout(isCommitted ? 'ok' : 'unknown');
    // A read barrier makes the leader send its commit index to all members, so they know before the client does.
    if (isCommitted) await authenticator.catchUp();
    return isCommitted;
  }

  get isLoggedOut(): boolean {
    return this.session !== undefined && this.calls.logouts.has(this.session);
  }

  /** True if the credential has ended for a reason that the state machine, which knows only the principal, cannot see. */
  get hasEnded(): boolean {
    if (this.isLoggedOut || this.hasExpired || this.hasRotatedKey) return true;
    return this.workload?.isBoundTo(this.principal, this.auth.trust) === false;
  }

  /** True if the key that signed the caller's session has been replaced since the request started. */
  get hasRotatedKey(): boolean {
    return this.session !== undefined && this.identifiedAt < this.auth.keyRotatedAt;
  }

  /** The coarse clock is enough, because its tick also ends the streams. */
  private get hasExpired(): boolean {
    return this.expiresAtMs !== undefined && this.expiresAtMs <= this.calls.tickedAtMs;
  }

  get userName(): string | undefined {
    return this.holder?.user.name;
  }

  /** The user's ID, which is the same whichever password or token the user authenticates with. */
  get userId(): Principal | undefined {
    return this.holder?.user.id;
  }

  get isAnonymous(): boolean {
    return this.principal === ANONYMOUS || this.principal === UNKNOWN_CALLER;
  }

  /**
   * True if the caller sent credentials that this member did not recognize, and the auth state has changed since. A
   * lagging member may not even have known that authentication is enabled.
   */
  get mayBeKnownNow(): boolean {
    const { auth } = this;
    if (auth.revision === this.identifiedAt || !auth.enabled || !this.isAnonymous || this.loginFailure) return false;
    return (this.credential ?? this.origin.certificateName) !== undefined;
  }

  /** The credential that the request presents, if any. etcd's clients send it in the header `token`. */
  get credential(): string | undefined {
    const { token, headers } = this;
    return token ?? ((headers?.get('token')[0] ?? headers?.get('authorization')[0])?.toString() || undefined);
  }

  private identify(): Principal | Promise<Session> {
    const { authenticator, tickedAtMs } = this.calls;
    // RPCs with identical headers share one headers object, which says nothing about a token from a message.
    const cacheKey = this.token === undefined ? (this.headers ?? this) : this;
    if (this.findSigner) {
      const signer = this.findSigner();
      this.isSigned = signer !== undefined;
      return signer ?? authenticator.identify(this.origin, cacheKey, undefined);
    }
    return (
      authenticator.cachedPrincipal(this.origin, cacheKey, tickedAtMs) ??
      authenticator.identify(this.origin, cacheKey, this.credential)
    );
  }

  private start(request: Suspendable, principal: Principal, handler: () => void, hasCaughtUp: boolean): void {
    this.principal = principal;
    this.isStarting = true;
    this.audited = undefined;
    this.holder = this.isAnonymous ? undefined : this.auth.holderOf(principal);
    this.isRetry = hasCaughtUp;
    this.usage.onRequest(hasCaughtUp);
    this.noteTokenUse();
    try {
      handler();
    } catch (thrown) {
      const isDenied = thrown instanceof QuorateError && isDenial(thrown.reason);
      if (!isDenied || hasCaughtUp || this.loginFailure) throw thrown;
      this.required = undefined;
      this.exact = undefined;
      request.after(this.calls.authenticator.catchUp(), () => this.admit(request, handler, true));
    } finally {
      this.isStarting = false;
      const isPublic = this.required?.length === 0 && this.required !== byCommand;
      if (this.isAnonymous && !isPublic && !hasCaughtUp) this.calls.anonymous.count(this.origin.address, this.path);
    }
  }

  noteTokenUse(): void {
    if (this.holder?.token) this.calls.tokenExpiry.noteUse(this.holder.token, this.calls.tickedAtMs);
  }

  // ---- authorization ----

  /** The caller's current permissions; all of them while authentication is disabled. */
  get permissions(): Permissions {
    return this.auth.enabled ? (this.lookUpPermissions() ?? Permissions.none) : Permissions.all;
  }

  /** The distinct permissions required so far. Retrying a transaction adds no duplicates. */
  get needs(): readonly RequiredPermission[] {
    if (!this.required || this.required.length < 2) return this.required ?? adminOnly;
    this.exact ??= distinct(this.required, this.provisional);
    return this.exact;
  }

  /**
   * Requires these permissions. An empty list makes the request public.
   * @throws QuorateError see denialOf
   */
  require(needs: readonly RequiredPermission[]): void {
    this.exact = this.required ? undefined : needs;
    this.required = this.required ? [...this.required, ...needs] : needs;
    this.check(needs);
    this.usage.onRequired(needs);
  }

  /**
   * Requires a preliminary permission, to reject unauthorized callers before any record is read. The exact permissions
   * that are required later must imply it, and replace it.
   */
  requireAtLeast(provisional: RequiredPermission): void {
    this.provisional = provisional;
    this.require([provisional]);
  }

  /**
   * For lists that are filtered rather than forbidden. Only invalid credentials are rejected; the handler must return
   * an empty list to a caller that lacks the permission.
   */
  requireOrFilter(toList: RequiredPermission): void {
    this.toList = toList;
    this.require([toList]);
  }

  /**
   * For a stream that anyone may open and whose parts are authorized with `denialOf`. The member first catches up if it
   * does not recognize the caller.
   */
  requireByParts(): void {
    this.required ??= byCommand;
    if (!this.isRetry) this.check([need.status]);
  }

  /**
   * Returns LOGIN_REQUIRED, LOGIN_FAILED, LOGIN_DELAYED, INVALID_TOKEN or PERMISSION_DENIED, or undefined if the caller
   * has these permissions now.
   */
  denialOf(needs: readonly RequiredPermission[] = this.needs): QuorateError | undefined {
    if (!this.auth.enabled || needs.length === 0) return undefined;
    const permissions = this.lookUpPermissions();
    if (!permissions) return this.loginFailure ?? asError(invalidToken);
    if (needs === this.allowed && permissions === this.allowedBy) return undefined;
    for (const each of needs)
      if (each !== this.toList && !permissions.allows(each)) return asError(denied(this.machine, this.principal, each));
    this.allowed = needs;
    this.allowedBy = permissions;
    return undefined;
  }

  /**
   * Checks that the caller has these permissions now.
   * @throws QuorateError see denialOf
   */
  check(needs = this.needs): void {
    const denial = this.denialOf(needs);
    if (denial) throw denial;
  }

  /** Called before any response. A handler that has required nothing is for administrators only. */
  checkResponse(): void {
    if (!this.required) this.check();
    const rejection = this.usage.rejectionOfRead(this.required ?? adminOnly);
    if (rejection) throw rejection;
    // A list that is empty for lack of permission is audited as a denial, so that operators can find the missing grant.
    if (this.toList && !this.permissions.allows(this.toList))
      this.noteDenial(asError(denied(this.machine, this.principal, this.toList)));
    else if (this.calls.audit.settings.reads) this.audit?.onResponse(this.needs);
  }

  /**
   * Keeps commands that would be denied out of the Raft log. The state machine makes the authoritative check when it
   * applies a command.
   */
  checkCommand(command: Command, requestId: string): void {
    this.required ??= byCommand;
    const { machine } = this;
    if (!machine.auth.enabled) return;
    const denial = this.isStarting ? machine.authorize(command, this.principal, this.wallMs) : undefined;
    if (!denial || machine.hasCachedOutcome(requestId, this.principal)) return;
    if (this.audit) this.audit.deniedCommand = command;
    throw this.loginFailure ?? asError(denial);
  }

  /**
   * Checks a command against the caller's permissions and quotas, and replicates it in the caller's name, with an
   * audit entry. See Replica.submit.
   */
  replicate(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue: CommandQueue,
  ): RequestHandle {
    this.checkCommand(command, requestId);
    const rejection = this.usage.chargeWrite(command);
    if (!rejection && !this.usage.wasRejected)
      return this.replicateAudited(command, requestId, deadlineMs, done, queue);
    const { principal } = this;
    const { replica } = this.calls;
    const replicate = () => this.replicateAudited(command, requestId, deadlineMs, done, queue);
    return rejection
      ? rejectUnlessRetry(replica, rejection, requestId, deadlineMs, done, replicate, principal)
      : replicateUnlessOverQuota(replica, { command, requestId, principal }, deadlineMs, done, replicate);
  }

  private replicateAudited(
    command: Command,
    requestId: string,
    deadlineMs: number,
    done: OutcomeCallback,
    queue: CommandQueue,
  ): RequestHandle {
    const write = this.auditOfWrite(enablesAuthentication(command))?.follow(command, done);
    const onOutcome = write?.onOutcome ?? done;
    const { principal } = this;
    const fingerprint = requestId === '' ? 0 : this.fingerprint;
    const sent = takesContext(command) ? this.withContext(command) : command;
    const waiting = this.calls.replica.submit(sent, requestId, deadlineMs, onOutcome, queue, principal, fingerprint);
    return write?.submitted(waiting) ?? waiting;
  }

  /** Makes the request's further writes one change in the timeline. */
  groupWrites(): void {
    this.group ??= groupFor(this.holder?.user.name);
  }

  /** The name that an anonymous caller states in the header of its change. */
  get statedAuthor(): string | undefined {
    return contextOfHeader(this.statedChange, this.userName).author;
  }

  private get statedChange(): string {
    return this.headers?.get(changeHeader)[0]?.toString() ?? '';
  }

  private withContext(command: SingleCommand): SingleCommand {
    const { group } = this;
    const header = this.statedChange;
    if (!header && !group) return command;
    return inContext(command, { group, ...contextOfHeader(header, this.holder?.user.name) });
  }

  private lookUpPermissions(): Permissions | undefined {
    return this.hasEnded ? undefined : this.auth.permissionsOf(this.principal, this.wallMs);
  }

  /**
   * The current time for checking token expiry, or 0 if the caller did not use a token. Reading the clock costs more
   * than the rest of a permission check.
   */
  get wallMs(): number {
    return this.holder?.token ? wallNow() : 0;
  }

  // ---- audit ----

  /** The request's audit recorder, or undefined while auditing is off. */
  get audit(): CallAudit | undefined {
    return this.calls.audit.isOn ? this.openAudit() : undefined;
  }

  /**
   * Returns the audit recorder for a write. In `auto` mode, authentication, and with it auditing, may be enabled before
   * the write is applied. So if users or roles exist, the write gets a recorder even though auditing has not started.
   */
  auditOfWrite(enablesAuth = false): CallAudit | undefined {
    const { users, roles } = this.auth;
    const mayBeEnabled = (enablesAuth || users.size + roles.size > 0) && this.calls.audit.settings.mode !== 'off';
    return mayBeEnabled ? this.openAudit() : this.audit;
  }

  /** Audits a denial that does not end the request, such as one denied watch on a multiplexed stream. */
  noteDenial(denial: Failure): void {
    this.audit?.onDenial(denial, this.required ?? []);
  }

  /** Audits the failure that ends the request, and counts it if it is about a quota. */
  noteFailure(failure: Failure): void {
    const needs = this.required ?? [];
    this.calls.meters.rejections.note(failure);
    if (!isDenial(failure.reason)) this.audit?.onResponse(needs, failure.reason);
    // A stream that ends with its JWT or single sign-on is routine: the client continues with the next one.
    else if (!this.loginFailure && !this.hasExpired) this.audit?.onDenied(failure, needs);
  }

  private openAudit(): CallAudit {
    const { calls, origin, principal, holder, path, isSigned } = this;
    this.audited ??= new CallAudit(
      calls,
      origin,
      principal,
      holder,
      path,
      isSigned,
      this.workload?.subject,
      this.joinFile
        ? { via: 'join-file', user: this.joinFile }
        : this.endedToken && { ...this.endedToken, via: 'invalid' },
    );
    return this.audited;
  }

  get replica(): Calls['replica'] {
    return this.calls.replica;
  }

  get machine(): StateMachine {
    return this.calls.replica.machine;
  }

  private get auth(): AuthView {
    return this.machine.auth;
  }
}

/**
 * Deduplicates required permissions. The preliminary one (`provisional`) is left out, unless nothing else was required.
 */
function distinct(
  needs: readonly RequiredPermission[],
  provisional: RequiredPermission | undefined,
): readonly RequiredPermission[] {
  const exact = needs.filter((each) => each !== provisional);
  if (exact.length === 0) return needs;
  return [...new Map(exact.map((each) => [`${'some' in each} ${grantText(each)}`, each])).values()];
}
