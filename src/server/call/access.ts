import type { MemberId, Revision } from '../../base/ids.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { Machine } from '../../core/machine/machine.js';
import type { Need } from '../../core/model/grant.js';
import type { Rights } from '../../core/model/rights.js';
import type { Metadata, ServerCall } from '../../net/grpc/call.js';
import type { MemberChange, OutcomeCallback, Replica, Waiting } from '../../replica/types.js';
import type { Watcher, WatchHub } from '../../replica/watch/types.js';
import type { CommandQueue } from '../../replica/writes/command-queue.js';
import { actionOfMemberChange, memberName } from '../audit/actions.js';
import type { Action } from '../audit/entry.js';
import type { Authenticator } from '../auth/authenticator.js';
import type { Keyring } from '../secrets/keyring.js';
import { Caller, type Suspendable } from './caller.js';
import type { Calls } from './calls.js';
import { waitUntil as endOfWait } from './deadline.js';

type ThroughTheCall =
  | 'machine'
  | 'hub'
  | 'submit'
  | 'submitPacked'
  | 'readBarrier'
  | 'waitForRevision'
  | 'openImage'
  | 'changeMembership'
  | 'transferLeadership'
  | 'raiseLevel';

/** What a call may know and ask of its member, except for what the member holds and what the audit must hear of. */
export type Member = Omit<Replica, ThroughTheCall> & { readonly hub: Pick<WatchHub, 'size'> };

/** The estimated heap of a call that waits for long, with one watch of the hub. */
const longLivedBytes = 2_048;

/**
 * What a call reads, watches and writes, whatever protocol it came by and however many messages it has. Past it go only what serves many callers at once
 * (keep-alives in one command, counts of a service, the hash of the state), and DNS, which knows no callers.
 */
export abstract class Access implements Suspendable {
  readonly caller: Caller;
  private retainedBytes = 0;

  constructor(
    protected readonly calls: Calls,
    protected readonly transport: ServerCall,
    /** Of the method or route, without any part that the caller chooses. */
    readonly path: string,
    /** The longest wait for the cluster. */
    private readonly maxWaitMs: number,
    token?: string,
  ) {
    this.caller = new Caller(calls, transport.socket, path, transport.metadata, token);
  }

  abstract after<T>(promise: Promise<T>, step: (value: T) => void): void;

  /** See Caller.require. */
  require(...needs: readonly Need[]): void {
    this.caller.require(needs);
  }

  get rights(): Rights {
    return this.caller.rights;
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

  get version(): string {
    return this.calls.version;
  }

  /** The caller speaks TLS, and would go on so elsewhere. */
  get isEncrypted(): boolean {
    return this.transport.isEncrypted;
  }

  get metadata(): Metadata {
    return this.transport.metadata;
  }

  /** What the member holds now, which may be old: who must see the newest waits for readBarrier first. Do not keep it across turns. */
  get machine(): Machine {
    return this.calls.replica.machine;
  }

  /** Of what the member holds now. */
  get revision(): Revision {
    return this.machine.revision;
  }

  /** Where the commands of its connection wait. */
  abstract get queue(): CommandQueue;

  /** Until when the caller can be answered, in performance.now() milliseconds. */
  get waitUntil(): number {
    return endOfWait(this.transport.deadline, this.maxWaitMs);
  }

  /** The same if it is to wait so many milliseconds at most. */
  waitAtMost(ms: number): number {
    return endOfWait(this.transport.deadline, ms, ms);
  }

  /** Charges heap to `limits.watchMemory` until release(), or until the call ends. @throws QuorateError OVERLOADED */
  retain(bytes: number): void {
    this.calls.budgets.calls.accountOf(this.transport.socket).take(bytes);
    this.retainedBytes += bytes;
  }

  /** Without an argument, releases everything. */
  release(bytes = this.retainedBytes): void {
    const released = Math.min(bytes, this.retainedBytes);
    if (released === 0) return;
    this.retainedBytes -= released;
    this.calls.budgets.calls.accountOf(this.transport.socket).release(released);
  }

  /** Charges the call itself, as it may stay open for long. @throws QuorateError OVERLOADED */
  protected retainCall(): void {
    this.retain(longLivedBytes + (this.transport.unaccountedBytes ?? 0));
  }

  /** See Caller.submit. */
  replicate(command: Command, requestId: string, deadlineMs: number, done: OutcomeCallback): Waiting {
    return this.caller.submit(command, requestId, deadlineMs, done, this.queue);
  }

  /** See Replica.changeMembership. */
  changeMembership(change: MemberChange): Promise<MemberId> {
    const what = actionOfMemberChange(change, this.replica.members);
    return this.recorded(this.calls.replica.changeMembership(change, this.waitUntil), () => what);
  }

  /** See Replica.transferLeadership. */
  transferLeadership(to: MemberId | undefined): Promise<MemberId> {
    return this.recorded(this.calls.replica.transferLeadership(to), (leader = to) => ({
      action: 'leader transfer',
      name: leader === undefined ? undefined : memberName(leader, this.replica.members),
    }));
  }

  /** See Replica.raiseLevel. */
  raiseLevel(): Promise<number> {
    return this.recorded(this.calls.replica.raiseLevel(this.waitUntil), (level) => ({
      action: 'cluster upgrade',
      detail: level === undefined ? undefined : `to level ${level}`,
    }));
  }

  /** See CallAudit.followPromise. */
  protected recorded<T>(promise: Promise<T>, what: (value: T | undefined) => Action): Promise<T> {
    this.caller.audit?.followPromise(promise, what);
    return promise;
  }

  /** See Replica.readBarrier. */
  readBarrier(...[deadlineMs, done]: Parameters<Replica['readBarrier']>): Waiting {
    return this.calls.replica.readBarrier(deadlineMs, done);
  }

  /** See WatchHub.watch. */
  watch(...[ranges, after, sink]: Parameters<WatchHub['watch']>): Watcher {
    return this.calls.replica.hub.watch(ranges, after, sink);
  }
}
