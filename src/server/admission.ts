import { type Authenticator, basicOf } from '../auth/authenticator.js';
import { type Origin, originOf } from '../auth/origin.js';
import { isDenial, QuorateError } from '../base/errors.js';
import { ANONYMOUS, type Principal, UNKNOWN_CALLER } from '../base/ids.js';
import type { ServerCall } from '../grpc/call.js';
import { denied, invalidToken } from '../machine/auth/refusals.js';
import type { AuthTable, Holder } from '../machine/auth/table.js';
import type { Command } from '../machine/commands/all.js';
import { asError } from '../machine/failure.js';
import type { ErrorResult } from '../machine/types.js';
import { type Need, need } from '../model/grant.js';
import { Rights } from '../model/rights.js';
import { CallAudit } from './call-audit.js';
import type { Calls } from './calls.js';
import { leasesUsedBy, memberChecksLeaseOwners, mustRejectLease } from './foreign-leases.js';
import type { Failure } from './status.js';

/** Of a call whose command says what it needs, or each of its parts. */
const byCommand: readonly Need[] = [];
/** Of a handler that has not said any. */
const everything: readonly Need[] = [need.admin];

/**
 * Who makes a call, and whether they may. A handler says what it needs, by require() or by the command that it replicates, **before it does anything else**: if
 * that is refused, the member catches up and runs the handler once more, since the grant or the token may just have been made at another member. What was required
 * is checked again after each read barrier, and for streams whenever rights change.
 */
export abstract class Admission {
  principal = ANONYMOUS;
  readonly origin: Origin;
  private required: readonly Need[] | undefined;
  /** The last check that has passed: most reads have the same rights after their barrier. */
  private allowed: readonly Need[] | undefined;
  private allowedBy: Rights | undefined;
  private loginFailure: QuorateError | undefined;
  /** The handler is on the stack, so that what is thrown is the answer. */
  private isStarting = false;
  /** As at the start: the user or the token may be gone when the audit asks. */
  private holder: Holder | undefined;
  private audited: CallAudit | undefined;
  private isSecondStart = false;
  /** The revision of users by which the caller was looked for. */
  private identifiedAt = 0;

  constructor(
    protected readonly calls: Calls,
    /** What the caller sent along, its connection, and until when it waits. */
    protected readonly caller: ServerCall,
    /** Of the method or route: nothing in it is the caller's choice. */
    readonly path: string,
  ) {
    this.origin = originOf(caller.socket);
  }

  /** Holds the call, and runs the step when the promise is fulfilled, unless the call is over by then. What the step throws ends the call. */
  abstract after<T>(promise: Promise<T>, step: (value: T) => void): void;

  get authenticator(): Authenticator {
    return this.calls.authenticator;
  }

  /** What the caller may do now; everything while users are off. */
  get rights(): Rights {
    const { auth } = this;
    return auth.enabled ? (this.lookUpRights() ?? Rights.none) : Rights.all;
  }

  /** All that was required so far. */
  get needs(): readonly Need[] {
    return this.required ?? everything;
  }

  /** Without arguments: everybody may. @throws QuorateError see denialOf */
  require(...needs: readonly Need[]): void {
    this.required = this.required ? [...this.required, ...needs] : needs;
    this.check(needs);
  }

  /** For a stream that everybody may open, and whose parts are judged by denialOf. The member first catches up for a caller that it does not know. */
  requireByParts(): void {
    this.required ??= byCommand;
    if (!this.isSecondStart) this.check([need.status]);
  }

  /** LOGIN_REQUIRED, LOGIN_FAILED, LOGIN_DELAYED, INVALID_TOKEN or PERMISSION_DENIED; undefined: the caller may, now. */
  denialOf(needs: readonly Need[]): QuorateError | undefined {
    const { auth, principal } = this;
    if (!auth.enabled || needs.length === 0) return undefined;
    const rights = this.lookUpRights();
    if (!rights) return this.loginFailure ?? asError(invalidToken);
    for (const each of needs) if (!rights.allows(each)) return asError(denied(auth, principal, each));
    return undefined;
  }

  /** Tells the audit of a refusal that does not end the call, such as that of one watch of a stream. */
  noteDenial(denial: Failure): void {
    this.audit?.onDenial(denial, this.required ?? []);
  }

  /** See Authenticator.login. */
  login(name: string, password: string): ReturnType<Authenticator['login']> {
    const session = this.authenticator.login({ name, password, address: this.origin.address });
    session.then(
      () => this.audit?.onLogin(name, 'ok'),
      (thrown: unknown) => this.audit?.onLogin(name, thrown instanceof QuorateError ? thrown.reason : 'BUG'),
    );
    return session;
  }

  /** Undefined while the audit is off. */
  get audit(): CallAudit | undefined {
    return this.calls.audit.isOn ? this.openAudit() : undefined;
  }

  protected openAudit(): CallAudit {
    this.audited ??= new CallAudit(this.calls, this.origin, this.principal, this.holder, this.path);
    return this.audited;
  }

  /** The call ends with this. */
  protected noteFailure(failure: Failure): void {
    const needs = this.required ?? [];
    if (!isDenial(failure.reason)) this.audit?.onAnswer(needs, failure.reason);
    else if (!this.loginFailure) this.audit?.onDenied(failure, needs);
  }

  /** Undefined: the caller has no name. */
  get userName(): string | undefined {
    return this.holder?.user.name;
  }

  /** The same for all of a user's passwords and tokens. */
  get userId(): Principal | undefined {
    return this.holder?.user.id;
  }

  get isAnonymous(): boolean {
    return this.principal === ANONYMOUS || this.principal === UNKNOWN_CALLER;
  }

  /** It has shown something that this member did not know, and may know by now: one that lags may not even have known that users are on. */
  protected get mayBeKnownNow(): boolean {
    const { auth } = this;
    if (auth.revision === this.identifiedAt || !auth.enabled || !this.isAnonymous || this.loginFailure) return false;
    return (this.credential ?? this.origin.certificateName) !== undefined;
  }

  /** See Authenticator.identify. etcd's clients call it `token`. */
  protected get credential(): string | undefined {
    const { metadata } = this.caller;
    return (metadata.get('token')[0] ?? metadata.get('authorization')[0])?.toString() || undefined;
  }

  protected check(needs = this.needs): void {
    const denial = this.denialNow(needs);
    if (denial) throw denial;
  }

  /** As denialOf, which is spared if the same needs have passed by the same rights. */
  protected denialNow(needs: readonly Need[]): QuorateError | undefined {
    if (!this.auth.enabled) return undefined;
    const rights = this.lookUpRights();
    if (needs === this.allowed && rights === this.allowedBy) return undefined;
    const denial = this.denialOf(needs);
    if (denial) return denial;
    this.allowed = needs;
    this.allowedBy = rights;
    return undefined;
  }

  /** Before anything is answered: a handler that has said nothing of its needs is for administrators. */
  protected checkSaid(): void {
    if (!this.required) this.check();
    if (this.calls.audit.settings.reads) this.audit?.onAnswer(this.needs);
  }

  /** The machine decides when it applies the command. This only keeps out of the log what it would refuse. */
  checkCommand(command: Command, requestId: string): void {
    this.required ??= byCommand;
    const { machine } = this.calls.replica;
    if (!machine.auth.enabled) return;
    const denial =
      (this.isStarting ? machine.denialOf(command, this.principal, this.wallMs) : undefined) ??
      this.foreignLeaseDenial(command);
    if (!denial || machine.remembers(requestId, this.principal)) return;
    if (this.audit) this.audit.refused = command;
    throw this.loginFailure ?? asError(denial);
  }

  private foreignLeaseDenial(command: Command): ErrorResult | undefined {
    const { machine } = this.calls.replica;
    if (!memberChecksLeaseOwners(machine)) return undefined;
    const isRejected = leasesUsedBy(command).some((id) => mustRejectLease(machine, id, this.principal));
    return isRejected ? denied(machine.auth, this.principal, need.admin) : undefined;
  }

  /** Finds out who calls, and runs the handler. */
  protected admit(handler: () => void, hasCaughtUp = false): void {
    this.identifiedAt = this.auth.revision;
    const found = this.auth.users.size === 0 ? ANONYMOUS : this.identify();
    if (typeof found === 'number') {
      this.principal = found;
      this.start(handler, hasCaughtUp);
      return;
    }
    const settled = found.catch((thrown: unknown) => {
      this.loginFailure = this.calls.errorOf(thrown, this.path);
      this.audit?.onLogin(basicOf(this.credential ?? '', this.origin.address)?.name ?? '', this.loginFailure.reason);
      return UNKNOWN_CALLER;
    });
    this.after(settled, (principal) => {
      this.principal = principal;
      this.start(handler, hasCaughtUp);
    });
  }

  private lookUpRights(): Rights | undefined {
    return this.auth.rightsOf(this.principal, this.wallMs);
  }

  /** Only tokens end by the clock, which costs more to read than the rest of a check. */
  private get wallMs(): number {
    return this.holder?.token ? Date.now() : 0;
  }

  private identify(): Principal | Promise<Principal> {
    const { authenticator, origin } = this;
    const { metadata } = this.caller;
    return (
      authenticator.recall(origin, metadata, this.calls.tickedAtMs) ??
      authenticator.identify(origin, metadata, this.credential)
    );
  }

  private start(handler: () => void, hasCaughtUp: boolean): void {
    this.isStarting = true;
    this.audited = undefined;
    this.holder = this.isAnonymous ? undefined : this.auth.holderOf(this.principal);
    this.isSecondStart = hasCaughtUp;
    try {
      handler();
    } catch (thrown) {
      const isDenied = thrown instanceof QuorateError && isDenial(thrown.reason);
      if (!isDenied || hasCaughtUp || this.loginFailure) throw thrown;
      this.required = undefined;
      this.after(this.authenticator.catchUp(), () => this.admit(handler, true));
    } finally {
      this.isStarting = false;
      const isForAll = this.required?.length === 0 && this.required !== byCommand;
      if (this.isAnonymous && !isForAll && !hasCaughtUp) this.calls.anonymous.count(this.origin.address, this.path);
    }
  }

  private get auth(): AuthTable {
    return this.calls.replica.machine.auth;
  }
}
