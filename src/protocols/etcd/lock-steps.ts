import { Code, QuorateError } from '../../base/errors.js';
import { type Key, keyOf, type LeaseId, NO_LEASE, type Revision, revision as revisionOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixEnd } from '../../base/ranges.js';
import { restrictRange } from '../../core/machine/auth/key-permissions.js';
import type { Command } from '../../core/machine/commands/all.js';
import { isReserved } from '../../core/machine/kv/reserved.js';
import type { Compare, Operation, PutCommand, RangeQuery, Result, TxnResult } from '../../core/machine/types.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { RequestHandle } from '../../replica/types.js';
import type { KeyRange, Watcher } from '../../replica/watch/types.js';
import type { Access } from '../../server/call/access.js';
import { submitAsCaller } from '../../server/call/submit.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { ResponseHeaderIn } from '../../wire/proto/gen/etcd.js';
import { etcdError, withCode } from './errors.js';
import { etcdHeader } from './header.js';
import { leaseIdOf } from './int64.js';

/** As in etcd, the TTL of the lease that the member creates when a request specifies none. */
const sessionTtlMs = 60_000;

/** A command's result and the store's revision after it. */
export interface Done<R extends Result> {
  readonly result: R;
  readonly revision: Revision;
}

/** A caller's key in the queue of a lock or election. */
export interface Claim {
  readonly key: Key;
  /** Determines the order in the lock or election queue: keys with a lower create revision come first. */
  readonly createRevision: Revision;
}

/** Builds a unary handler from a multi-step async function. The steps are canceled when the caller disconnects. */
export function inSteps<Req, Res extends object>(
  needsOf: (request: Req) => readonly RequiredPermission[],
  act: (steps: Steps, request: Req) => Promise<Res>,
): (request: Req, call: UnaryCall<Res>) => void {
  return (request, call) => {
    requireAsClient(call, needsOf(request));
    const steps = new Steps(call, () => {
      call.beginLongWait();
      call.waitsForOthers = true;
    });
    // Run the steps asynchronously, after the handler has returned. A command submitted inside the handler would be
    // checked against this member's possibly stale permissions, instead of being authorized by the state machine.
    const response = Promise.resolve()
      .then(() => act(steps, request))
      .catch((thrown: unknown) => {
        throw clientError(thrown);
      });
    call.settle(response);
    call.wait(steps);
  };
}

/**
 * Converts an error to code UNKNOWN with the same message. etcd's lock and election services do this, because they call
 * its other services as a client. Exceptions other than QuorateError pass through unchanged.
 */
export function clientError(thrown: unknown): unknown {
  return thrown instanceof QuorateError ? withCode(Code.UNKNOWN, thrown) : thrown;
}

/**
 * Checks permissions like Caller.require, but reports a denial with code UNKNOWN, as etcd's lock and election services
 * do.
 */
export function requireAsClient(call: Access, needs: readonly RequiredPermission[]): void {
  try {
    call.require(...needs);
  } catch (thrown) {
    throw clientError(thrown);
  }
}

export function needsToSee({ name }: { readonly name: Uint8Array }): RequiredPermission[] {
  const prefix = claimPrefix(name);
  return [need.keys('read', prefix, prefixEnd(prefix))];
}

/**
 * Returns the permissions needed to lock or campaign. The caller's key is named after its lease, so a request without a
 * lease needs write access to every key under the lock or election name.
 */
export function needsToClaim(request: { readonly name: Uint8Array; readonly lease: string }): RequiredPermission[] {
  const prefix = claimPrefix(request.name);
  const write =
    request.lease === '0'
      ? need.keys('write', prefix, prefixEnd(prefix))
      : need.keys('write', claimKey(prefix, request.lease));
  return [write, ...needsToSee(request)];
}

/**
 * Returns a lease's key under a lock or election name. The ID is in hex as Go prints it, with a sign if it is negative.
 */
export function claimKey(prefix: Key, lease: string): Key {
  return `${prefix}${BigInt(lease).toString(16)}` as Key;
}

export function claimPrefix(name: Uint8Array): Key {
  return `${keyOf(name)}/` as Key;
}

export function putOf(key: Key, value: Uint8Array, lease: LeaseId): PutCommand {
  return { kind: 'put', key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
}

/**
 * Builds a query for the oldest or newest key under a prefix, among keys created at or before a revision (0 means any).
 */
export function firstOf(prefix: Key, order: 'ascend' | 'descend', maxCreateRevision = revisionOf(0)): RangeQuery {
  return { ...rangeOf(prefix, prefixEnd(prefix)), limit: 1, sortOrder: order, sortTarget: 'create', maxCreateRevision };
}

export function rangeOf(key: Key, end?: Key): RangeQuery {
  const none = revisionOf(0);
  return {
    kind: 'range',
    key,
    end,
    limit: 0,
    revision: none,
    sortOrder: 'none',
    sortTarget: 'key',
    keysOnly: false,
    countOnly: false,
    minModRevision: none,
    maxModRevision: none,
    minCreateRevision: none,
    maxCreateRevision: none,
  };
}

/** Returns the first key found by the range operation at this position in a txn. */
export function foundIn({ responses }: TxnResult, position: number): KeyVersion | undefined {
  const response = responses[position];
  return response?.kind === 'range' ? response.items[0] : undefined;
}

/**
 * Runs the sequential steps of a lock, campaign or observe call. cancel() interrupts a step that is only waiting. A
 * command in flight runs to completion, so that its write can be undone.
 */
export class Steps implements RequestHandle {
  private waiting: { readonly running: RequestHandle; readonly reject: (error: QuorateError) => void } | undefined;
  private over = false;

  /**
   * @param call the call that the steps belong to
   * @param onLongWait called when the call starts waiting for other clients
   */
  constructor(
    private readonly call: Access,
    private readonly onLongWait?: () => void,
  ) {}

  /** A response header at this member's current revision. */
  get header(): ResponseHeaderIn {
    return this.headerAt(this.call.revision);
  }

  headerAt(revision: Revision): ResponseHeaderIn {
    return etcdHeader(this.call.replica, revision);
  }

  /**
   * Runs a range query against this member's current state.
   * @throws QuorateError if the caller no longer has the required permissions
   */
  find(query: RangeQuery): readonly KeyVersion[] {
    const { call } = this;
    const denial = call.caller.denialOf(call.caller.needs);
    if (denial) throw denial;
    return call.machine.range(restrictRange(call.permissions, query)).items;
  }

  cancel(): void {
    this.over = true;
    const { waiting } = this;
    this.waiting = undefined;
    waiting?.running.cancel();
    waiting?.reject(cancelled());
  }

  get cancelled(): boolean {
    return this.over;
  }

  /** @throws QuorateError if the state machine or the cluster rejects the command */
  async submit<Kind extends Command['kind']>(
    command: Command & { readonly kind: Kind },
    deadlineMs = this.call.waitUntil,
  ): Promise<Done<Extract<Result, { readonly kind: Kind }>>> {
    const { error, outcome } = await submitAsCaller(this.call, command, deadlineMs);
    if (error) throw error;
    return { result: outcome.result as Extract<Result, { readonly kind: Kind }>, revision: outcome.revision };
  }

  /**
   * Submits a txn that runs `success` if the lock or election key still has the given create revision (0 means that the
   * key does not exist), and `failure` if it does not.
   */
  txn(
    { key, createRevision }: Claim,
    success: readonly Operation[],
    failure: readonly Operation[] = [],
    deadlineMs?: number,
  ): Promise<Done<TxnResult>> {
    const compare: Compare = {
      operator: 'equal',
      key,
      end: undefined,
      target: { kind: 'createRevision', value: createRevision },
    };
    return this.submit({ kind: 'txn', compares: [compare], success, failure }, deadlineMs);
  }

  /** Returns the request's lease, or creates one if the request has none. */
  async lease(int64: string): Promise<LeaseId> {
    if (int64 !== '0') return leaseIdOf(int64);
    const granted = await this.submit({ kind: 'leaseGrant', id: NO_LEASE, ttlMs: sessionTtlMs });
    return granted.result.id;
  }

  /** Waits until this member is up to date. */
  upToDate(deadlineMs = this.call.waitUntil): Promise<void> {
    return this.wait((resolve, reject) =>
      this.call.readBarrier(deadlineMs, (error) => {
        if (error) reject(error);
        else resolve();
      }),
    );
  }

  /**
   * Waits until `seen` returns true for a version written to the range after the revision. Also returns after a
   * compaction, so the caller must recheck.
   */
  until(range: KeyRange, after: Revision, seen: (version: KeyVersion) => boolean): Promise<void> {
    this.onLongWait?.();
    const isHidden = ({ key }: KeyVersion): boolean => isReserved(key) && this.call.permissions.hidesReserved(range);
    return this.wait((resolve) => {
      const done = (): void => {
        watcher.cancel();
        resolve();
      };
      const watcher: Watcher = this.call.watch([range], after, {
        onChanges(_revision, changes) {
          if (changes.some(({ current }) => !isHidden(current) && seen(current))) done();
          return true;
        },
        onCompacted: done,
      });
      return watcher;
    });
  }

  /**
   * Waits until the caller is first in the queue of a lock or election, meaning that no older key remains under the
   * prefix.
   */
  async waitForTurn(prefix: Key, claim: Claim): Promise<void> {
    const older = firstOf(prefix, 'descend', revisionOf(claim.createRevision - 1));
    for (;;) {
      await this.upToDate();
      const { revision } = this.call;
      const [next] = this.find({ ...older, keysOnly: true });
      if (!next) return;
      await this.until({ key: next.key, end: undefined }, revision, (version) => version.deleted);
    }
  }

  /**
   * Deletes the caller's lock or election key, even if the caller has disconnected. If the delete fails, the key
   * expires with its lease.
   */
  async release(claim: Claim): Promise<void> {
    const remove: Operation = { kind: 'deleteRange', key: claim.key, end: undefined, prevKv: false };
    try {
      // Use a fresh deadline, because the caller's may have passed.
      await this.txn(claim, [remove], [], performance.now() + limits.etcdWaitMs);
    } catch (thrown) {
      if (!(thrown instanceof QuorateError)) throw thrown;
    }
  }

  private wait(start: (resolve: () => void, reject: (error: QuorateError) => void) => RequestHandle): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.over) {
        reject(cancelled());
        return;
      }
      const running = start(
        () => {
          this.waiting = undefined;
          resolve();
        },
        (error) => {
          this.waiting = undefined;
          reject(error);
        },
      );
      this.waiting = { running, reject };
    });
  }
}

/** @throws QuorateError with etcd's error for an empty key or an oversized request */
export function checkSize(key: Key, value: Uint8Array): void {
  if (key.length === 0) throw etcdError('EmptyKey');
  if (key.length + value.length > limits.commandBytes) throw etcdError('RequestTooLarge');
}

function cancelled(): QuorateError {
  return new QuorateError('CANCELLED', 'the caller has disconnected');
}
