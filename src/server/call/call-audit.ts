/** Writes the audit entries for one request. */

import { isDenial, isProvisional, QuorateError, type Reason } from '../../base/errors.js';
import { ANONYMOUS, type LeaseId, type Principal } from '../../base/ids.js';
import { wallNow } from '../../base/wall-clock.js';
import type { CredentialHolder } from '../../core/machine/auth/table.js';
import type { Command, SingleCommand } from '../../core/machine/commands/all.js';
import type { BulkCommand } from '../../core/machine/commands/bulk.js';
import { NOT_ALLOWED } from '../../core/machine/commands/lease-keep-alive.js';
import type { ZnodeWriteCommand } from '../../core/machine/commands/znode-write.js';
import type { BulkResult, Outcome, ZnodeOutcome } from '../../core/machine/types.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import type { JwtSubject } from '../../core/model/users.js';
import { ZnodeCode } from '../../core/model/znode.js';
import { decodeCommand } from '../../replica/codec/command-codec.js';
import type { OutcomeCallback } from '../../replica/types.js';
import { actionOfNeed, actionOfNeedText, actionsOf, onLease, onZnode } from '../audit/actions.js';
import type { Action, Actor, AuditOutcome, Who } from '../audit/entry.js';
import type { Origin } from '../auth/origin.js';
import type { Session } from '../auth/sessions.js';
import { AuditedWrite, type WriteListener } from './audited-write.js';
import type { Calls } from './calls.js';
import { protocolOf } from './protocol-of.js';
import type { Failure } from './status.js';

/** A token that was presented after its expiry or revocation. */
export type EndedToken = Pick<Who, 'user' | 'token' | 'revoked'>;

/** Caches the Actor of each connection's most recent caller, by request path. */
const actors = new WeakMap<
  Origin,
  { readonly principal: Principal; readonly subject: JwtSubject | undefined; readonly byPath: Map<string, Actor> }
>();

export class CallAudit implements WriteListener {
  /** The command that was denied before it reached the Raft log. The denial is audited against its actions. */
  deniedCommand: Command | undefined;
  private readonly actor: Actor;
  private isRead = true;
  /** True once the denial that ends the request has been audited. */
  private isDenied = false;

  constructor(
    private readonly calls: Calls,
    origin: Origin,
    private readonly principal: Principal,
    holder: CredentialHolder | undefined,
    path: string,
    isSigned = false,
    subject?: JwtSubject,
    /** Names a caller whose credential belongs to no current user. */
    private readonly outsider?: EndedToken & Pick<Who, 'via'>,
  ) {
    if (outsider) {
      const { user, via, token, revoked } = outsider;
      this.actor = calls.audit.actor({ user, via, token, revoked, ...placeOf(origin, path) });
      return;
    }
    let known = actors.get(origin);
    if (known?.principal !== principal || known.subject !== subject) {
      known = { principal, subject, byPath: new Map() };
      actors.set(origin, known);
    }
    let actor = known.byPath.get(path);
    if (!actor) {
      const who = identityOf(holder, principal, isSigned, subject);
      actor = calls.audit.actor({ ...who, ...placeOf(origin, path) });
      known.byPath.set(path, actor);
    }
    this.actor = actor;
  }

  private record(what: Action, outcome: AuditOutcome, revision?: number): void {
    this.calls.audit.record(this.actor, what, outcome, revision);
  }

  /** Audits the outcome of a command. */
  follow(command: Command | Uint8Array, done: OutcomeCallback): AuditedWrite {
    this.isRead = false;
    return new AuditedWrite(this, command, this.calls.audit.isOn, done);
  }

  onWritten(command: Command | Uint8Array, outcome: Outcome, wasOn: boolean): void {
    if (wasOn || this.calls.audit.isOn) this.onOutcome(unpacked(command), outcome);
  }

  onNoOutcome(command: Command | Uint8Array, error: unknown, wasOn: boolean): void {
    if (wasOn || this.calls.audit.isOn || enablesAuthentication(command))
      this.onFailure(unpacked(command), outcomeOf(error));
  }

  /**
   * Audits the outcome of an operation that is not a command.
   * @param what builds the audit action; receives undefined if the operation failed
   */
  followPromise<T>(promise: Promise<T>, what: (value: T | undefined) => Action): void {
    this.isRead = false;
    promise.then(
      (value) => this.record(what(value), 'ok', this.calls.replica.machine.revision),
      (thrown: unknown) => this.record(what(undefined), outcomeOf(thrown)),
    );
  }

  /** @param name logged only if that user exists, because people sometimes type their password as the user name */
  onLogin(name: string, outcome: 'ok' | Reason, via: 'password' | 'sasl' = 'password'): void {
    const user = this.calls.replica.machine.auth.users.get(name)?.name;
    const { user: _user, token: _token, sub: _sub, workload: _workload, ...where } = this.actor.who;
    this.isDenied = outcome !== 'ok';
    const who: Who = this.outsider ? this.actor.who : { user, ...where, via: this.isDenied ? 'invalid' : via };
    this.calls.audit.note(who, { action: 'login' }, outcome);
  }

  /** Audits a login in which a token or a JWT took the password's place. */
  onTokenLogin({ principal, workload }: Pick<Session, 'principal' | 'workload'>): void {
    const { from, protocol, call } = this.actor.who;
    const who = identityOf(this.calls.replica.machine.auth.holderOf(principal), principal, false, workload?.subject);
    this.calls.audit.note({ ...who, from, protocol, call }, { action: 'login' }, 'ok');
  }

  /** Audits a single sign-on, or the change that it made to the person's user. */
  onSsoAction(person: Pick<Who, 'user' | 'sub'>, what: Action, outcome: 'ok' | Reason): void {
    const { from, protocol, call } = this.actor.who;
    this.isRead = false;
    this.isDenied = outcome !== 'ok';
    const via = person.sub === undefined ? 'invalid' : 'sso';
    this.calls.audit.note({ user: person.user, via, sub: person.sub, from, protocol, call }, what, outcome);
  }

  onLogout(outcome: 'ok' | 'unknown'): void {
    this.isRead = false;
    this.record({ action: 'logout' }, outcome);
  }

  onDeniedRenewal(lease: LeaseId, endsCall: boolean): void {
    this.isDenied ||= endsCall;
    this.record(onLease('lease renew', lease), 'PERMISSION_DENIED');
  }

  /** Called when the response is sent or the stream starts. */
  onResponse(needs: readonly RequiredPermission[], failure?: Reason): void {
    if (this.isRead) this.onRead(needs, failure);
    this.isRead = false;
  }

  onRead(needs: readonly RequiredPermission[], failure?: Reason): void {
    if (!this.calls.audit.settings.reads) return;
    for (const need of needs) this.record(actionOfNeed(need), failure ?? 'ok', this.calls.replica.machine.revision);
  }

  /** Called when the request ends with a denial. */
  onDenied(denial: Failure, needs: readonly RequiredPermission[]): void {
    if (this.isDenied) return;
    this.isDenied = true;
    if (!this.deniedCommand || !this.onFailure(this.deniedCommand, denial.reason)) this.onDenial(denial, needs);
  }

  onDenial({ reason, metadata }: Failure, [first]: readonly RequiredPermission[]): void {
    if (metadata.need !== undefined) this.record(actionOfNeedText(metadata.need), reason);
    else this.record(first ? actionOfNeed(first) : { action: 'call' }, reason);
  }

  private onOutcome(command: Command, { result, revision }: Outcome): void {
    if (result.kind === 'error') {
      if (isProvisional(result.reason)) return;
      if (this.onFailure(command, result.reason) && isDenial(result.reason)) this.isDenied = true;
    } else if (command.kind === 'bulk') {
      if (result.kind === 'bulk') this.onBulk(command, result);
    } else if (command.kind === 'znodeWrite') {
      if (result.kind === 'znodeWrite') this.onZnodes(command, result.outcomes);
    } else if (result.kind === 'leaseKeepAlive') {
      const deniedCommand = actionsOf(command).filter((_what, at) => result.ttlsMs[at] === NOT_ALLOWED);
      for (const what of deniedCommand) this.record(what, 'PERMISSION_DENIED');
    } else
      for (const what of actionsOf(command, result, this.calls.replica.machine.releases))
        this.record(what, 'ok', revision);
  }

  /**
   * Audits the operations of a bulk write. Each one's revision is derived by counting back from the final revision. A
   * delete may not have created a revision, so the revisions logged for earlier operations may be too high.
   */
  private onBulk({ operations }: BulkCommand, result: BulkResult): void {
    const reasons = new Map(result.refusals.map(({ position, error }) => [position, error.reason]));
    const counts = operations.map(({ kind }, at) => kind !== 'deleteRange' && !reasons.has(at));
    let revision = result.revision - counts.filter(Boolean).length;
    operations.forEach((operation, at) => {
      if (counts[at]) revision++;
      if (operation.kind === 'error') this.record({ action: 'write' }, operation.reason);
      else for (const what of actionsOf(operation)) this.record(what, reasons.get(at) ?? 'ok', revision);
    });
  }

  /**
   * Only ACL failures are audited. Other failures are a normal part of ZooKeeper recipes, like a failed txn comparison.
   */
  private onZnodes({ transactions }: ZnodeWriteCommand, outcomes: readonly ZnodeOutcome[]): void {
    for (const [at, { code, position, written, revision }] of outcomes.entries()) {
      const actions = transactions[at]?.map((operation, i) => onZnode(operation, written[i]?.path)) ?? [];
      if (code === ZnodeCode.ok) for (const what of actions.flat()) this.record(what, 'ok', revision);
      if (code === ZnodeCode.noAuth) for (const what of actions[position] ?? []) this.record(what, 'PERMISSION_DENIED');
    }
  }

  /** @returns true if any entry was recorded */
  private onFailure(command: Command, outcome: AuditOutcome): boolean {
    const { audit, replica } = this.calls;
    let hasRecorded = false;
    for (const each of partsOf(command)) {
      if (each.kind === 'leaseKeepAlive' && outcome === 'unknown') continue;
      // Rate-limit the audit entries of unauthorized commands even if their outcome is unknown. Without that, a client
      // with no permissions could fill the audit files by sending writes and disconnecting.
      const isRejected = outcome !== 'unknown' || replica.machine.authorize(each, this.principal, wallNow());
      if (isRejected && !audit.isOn) continue;
      for (const what of actionsOf(each)) {
        if (isRejected) audit.denials.add(this.actor, what, outcome);
        else this.record(what, outcome);
        hasRecorded = true;
      }
    }
    return hasRecorded;
  }
}

export function enablesAuthentication(command: Command | Uint8Array): boolean {
  return 'kind' in command && command.kind === 'changeAuth' && command.change.action === 'enable';
}

/**
 * Decodes a packed command only when needed, so that the garbage collector does not copy the operations of every packet
 * in flight.
 */
function unpacked(command: Command | Uint8Array): Command {
  return command instanceof Uint8Array ? decodeCommand(command).command : command;
}

function partsOf(command: Command): readonly SingleCommand[] {
  return command.kind === 'bulk' ? command.operations.filter((operation) => operation.kind !== 'error') : [command];
}

/** Errors after which the write may still have been applied. */
const inDoubt: readonly Reason[] = ['NO_QUORUM', 'OUTCOME_UNKNOWN', 'MEMBER_STOPPING'];

function outcomeOf(thrown: unknown): AuditOutcome {
  return thrown instanceof QuorateError && !inDoubt.includes(thrown.reason) ? thrown.reason : 'unknown';
}

function placeOf({ address }: Origin, path: string): Pick<Who, 'from' | 'protocol' | 'call'> {
  return { from: address, protocol: protocolOf(path), call: path };
}

function identityOf(
  holder: CredentialHolder | undefined,
  principal: Principal,
  isSigned: boolean,
  subject?: JwtSubject,
): Who {
  if (!holder) return { via: principal === ANONYMOUS ? 'anonymous' : 'invalid' };
  const { user, token } = holder;
  if (principal === user.sasl?.id) return { user: user.name, via: 'sasl' };
  if (principal === user.sso?.id) return { user: user.name, via: 'sso', sub: user.sso.sub };
  if (isSigned) return { user: user.name, via: 'access-key' };
  if (token)
    return {
      user: user.name,
      via: token.rule ? 'jwt' : 'token',
      token: token.name,
      ...(subject ?? token.derived?.subject),
    };
  return { user: user.name, via: principal === user.id ? 'certificate' : 'password' };
}
