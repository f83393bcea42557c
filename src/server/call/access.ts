import type { MemberId, Revision } from '../../base/ids.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import type { Permissions } from '../../core/model/permissions.js';
import type { Metadata, ServerCall } from '../../net/grpc/call.js';
import type { MemberChangeRequest, OutcomeCallback, Replica, RequestHandle } from '../../replica/types.js';
import type { Watcher, WatchHub } from '../../replica/watch/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { actionOfMemberChange, memberName } from '../audit/actions.js';
import type { Action } from '../audit/entry.js';
import type { Authenticator } from '../auth/authenticator.js';
import type { Keyring } from '../secrets/keyring.js';
import { HeldWatches } from '../usage/held-watches.js';
import { Caller, type Suspendable } from './caller.js';
import type { Calls } from './calls.js';
import { waitUntil as endOfWait } from './deadline.js';
import type { Failure } from './status.js';

type AccessOnly =
  | 'machine'
  | 'hub'
  | 'submit'
  | 'submitPacked'
  | 'readBarrier'
  | 'waitForRevision'
  | 'openSnapshot'
  | 'changeMembership'
  | 'transferLeadership'
  | 'raiseLevel';

/** The part of Replica that handlers may use directly. State access and audited operations must go through Access. */
export type Member = Omit<Replica, AccessOnly> & { readonly hub: Pick<WatchHub, 'size'> };

/** Estimated heap usage of a long-lived request with one watch. */
const longLivedBytes = 2_048;

/**
 * A request's access to reads, watches and writes, for every protocol and for both unary and streaming calls. It is
 * bypassed only by work shared among callers (batched keep-alives, service counts, the state hash) and by DNS, which
 * has no caller identity.
 */
export abstract class Access implements Suspendable {
  readonly caller: Caller;
  private retainedBytes = 0;
  private heldWatches: HeldWatches | undefined;

  constructor(
    protected readonly calls: Calls,
    protected readonly transport: ServerCall,
    /** The RPC path or route pattern, without caller-supplied parameters. */
    readonly path: string,
    /** Maximum time to wait for the cluster. */
    private readonly maxWaitMs: number,
    token?: string,
  ) {
    this.caller = new Caller(calls, transport.socket, path, transport.metadata, token);
  }

  /** True once the request has ended. */
  abstract get over(): boolean;

  abstract after<T>(promise: Promise<T>, step: (value: T) => void): void;

  /** Requires these permissions of the caller, and throws if one is missing (see Caller.require). */
  require(...needs: readonly RequiredPermission[]): void {
    this.caller.require(needs);
  }

  get permissions(): Permissions {
    return this.caller.permissions;
  }

  get authenticator(): Authenticator {
    return this.calls.authenticator;
  }

  get limits(): Calls['limits'] {
    return this.calls.limits;
  }

  get replica(): Member {
    return this.calls.replica;
  }

  get keyring(): Keyring {
    return this.calls.keyring;
  }

  get isUnprotected(): boolean {
    return this.calls.isUnprotected;
  }

  get prometheus(): Calls['prometheus'] {
    return this.calls.prometheus;
  }

  get pollers(): Calls['pollers'] {
    return this.calls.pollers;
  }

  get balancer(): Calls['balancer'] {
    return this.calls.balancer;
  }

  get freshness(): Calls['freshness'] {
    return this.calls.freshness;
  }

  get version(): string {
    return this.calls.version;
  }

  /** True if the client connected over TLS, and so would also use TLS with other members. */
  get isEncrypted(): boolean {
    return this.transport.isEncrypted;
  }

  /** Identifies the client's connection, which other calls may share. */
  get connectionKey(): object {
    return this.transport.socket;
  }

  get metadata(): Metadata {
    return this.transport.metadata;
  }

  /**
   * This member's local state, which may be stale. Wait for `readBarrier` first for a linearizable read. Do not hold
   * the reference across event loop turns.
   */
  get machine(): StateMachine {
    return this.calls.replica.machine;
  }

  /** The revision of this member's local state. */
  get revision(): Revision {
    return this.machine.revision;
  }

  /** The command queue of the request's connection. */
  abstract get queue(): CommandQueue;

  /** The deadline for responding, in performance.now() milliseconds. */
  get waitUntil(): number {
    return endOfWait(this.transport.deadline, this.maxWaitMs);
  }

  /** Like `waitUntil`, but at most `ms` milliseconds from now. */
  waitAtMost(ms: number): number {
    return endOfWait(this.transport.deadline, ms, ms);
  }

  /** Charges heap to `limits.watchMemory` until release(), or until the call ends. @throws QuorateError OVERLOADED */
  retain(bytes: number): void {
    this.calls.budgets.calls.accountOf(this.transport.socket).reserve(bytes);
    this.retainedBytes += bytes;
  }

  /** Releases retained heap; by default all of it. */
  release(bytes = this.retainedBytes): void {
    const released = Math.min(bytes, this.retainedBytes);
    if (released === 0) return;
    this.retainedBytes -= released;
    this.calls.budgets.calls.accountOf(this.transport.socket).release(released);
  }

  /** The request's watches, which count toward its user's quota until it ends. */
  get watches(): HeldWatches {
    this.heldWatches ??= new HeldWatches();
    if (this.over) this.heldWatches.close();
    return this.heldWatches;
  }

  /**
   * Counts the whole request as one watch, of the data that it has required permissions for.
   * @throws QuorateError QUOTA_EXCEEDED
   */
  countAsWatch(): void {
    const subject = this.caller.needs.find((each) => 'verb' in each);
    this.watches.add('', this.caller, subject);
  }

  /**
   * Calls `send` later if the failure is a quota rejection, and the user has had too many (see RejectionDelays).
   * @returns false if the failure is not delayed, and `send` will not be called
   */
  protected delayRejection({ reason }: Failure, send: () => void): boolean {
    if (reason !== 'QUOTA_EXCEEDED') return false;
    const { transport } = this;
    return this.caller.usage.delayRejection(transport.requestBytes ?? 0, this.waitUntil, () => {
      if (!this.calls.requests.attempt(this.path, send)) transport.socket.destroy();
    });
  }

  /** Releases the request's heap and watches when it ends. */
  protected releaseAll(): void {
    this.release();
    this.heldWatches?.close();
  }

  /**
   * Charges a long-lived request's own heap usage to the memory budget.
   * @throws QuorateError OVERLOADED
   */
  protected retainCall(): void {
    this.retain(longLivedBytes + (this.transport.unaccountedBytes ?? 0));
  }

  /** Authorizes a command and replicates it in the caller's name, with an audit entry (see Caller.replicate). */
  replicate(command: Command, requestId: string, deadlineMs: number, done: OutcomeCallback): RequestHandle {
    return this.caller.replicate(command, requestId, deadlineMs, done, this.queue);
  }

  /** Changes the cluster's membership and audits the outcome (see Replica.changeMembership). */
  changeMembership(change: MemberChangeRequest): Promise<MemberId> {
    const what = actionOfMemberChange(change, this.replica.members);
    const user = this.machine.auth.holderOf(this.caller.principal)?.user.name ?? this.caller.joinFile;
    const changed = this.calls.replica.changeMembership({ ...change, user }, this.waitUntil, () => this.over);
    return this.audited(changed, () => what);
  }

  /** Transfers leadership and audits the outcome (see Replica.transferLeadership). */
  transferLeadership(to: MemberId | undefined): Promise<MemberId> {
    return this.audited(this.calls.replica.transferLeadership(to), (leader = to) => ({
      action: 'leader transfer',
      name: leader === undefined ? undefined : memberName(leader, this.replica.members),
    }));
  }

  /** Raises the cluster's feature level and audits the outcome (see Replica.raiseLevel). */
  raiseLevel(): Promise<number> {
    const raised = this.calls.replica.raiseLevel(this.waitUntil, () => this.over);
    return this.audited(raised, (level) => ({
      action: 'cluster upgrade',
      detail: level === undefined ? undefined : `to level ${level}`,
    }));
  }

  /** Audits the outcome of an operation that is not a command, and returns the same promise. */
  audited<T>(promise: Promise<T>, what: (value: T | undefined) => Action): Promise<T> {
    this.caller.audit?.followPromise(promise, what);
    return promise;
  }

  /** Calls back once this member's state is fresh enough for a linearizable read (see Replica.readBarrier). */
  readBarrier(...[deadlineMs, done]: Parameters<Replica['readBarrier']>): RequestHandle {
    return this.calls.replica.readBarrier(deadlineMs, done);
  }

  /** Watches key ranges for changes after a revision (see WatchHub.watch). */
  watch(...[ranges, after, sink]: Parameters<WatchHub['watch']>): Watcher {
    return this.calls.replica.hub.watch(ranges, after, sink, this.caller.origin.address);
  }
}
