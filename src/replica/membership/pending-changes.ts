/**
 * Pending membership and feature level changes that this member's clients are waiting for. Each request is resent to
 * the current leader until it takes effect. That is safe because changes are idempotent.
 */
import { QuorateError, type Reason } from '../../base/errors.js';
import type { Index } from '../../base/ids.js';
import type { Membership } from '../../core/raft/types.js';
import type { ChangeResponse, ClusterChange, ClusterChangeRejection } from './change-request.js';

/** This member's applied state. */
export interface AppliedMembership {
  readonly index: Index;
  readonly membership: Membership;
  readonly level: number;
}

interface Pending {
  /**
   * The tokens of each attempt to send this change to the current leader, newest last. Only a rejection of the newest
   * attempt counts.
   */
  tokens: number[];
  readonly change: ClusterChange;
  readonly deadline: number;
  /** Returns true once the caller has stopped waiting. */
  readonly isAbandoned: (() => boolean) | undefined;
  readonly startedAt: number;
  /** Undefined if the request should be sent as soon as there is a leader. */
  sentAt: number | undefined;
  hasResponse: boolean;
  /** The log index at which the leader appended the change. */
  index: number | undefined;
  last: ChangeResponse | undefined;
  /** Resolves the caller's promise and returns true if the change has taken effect. */
  readonly trySettle: (applied: AppliedMembership) => boolean;
  readonly reject: (error: QuorateError) => void;
}

/**
 * Maps the leader's rejections of a membership change to error reasons. Rejections that map to undefined are retried
 * until the deadline.
 */
const reasonOf: Readonly<Record<ClusterChangeRejection, Reason | undefined>> = {
  notLeader: undefined,
  inProgress: undefined,
  unknownMember: 'MEMBER_NOT_FOUND',
  exists: 'MEMBER_EXISTS',
  tooMany: 'TOO_MANY_MEMBERS',
  notCaughtUp: 'MEMBER_NOT_READY',
  losesQuorum: 'QUORUM_AT_RISK',
  levelNotKnown: 'LEVEL_NOT_KNOWN',
};
/** Rejections that are retried for one election timeout, because a new leader has not heard from every member yet. */
const transientRejections: readonly ClusterChangeRejection[] = ['notCaughtUp', 'losesQuorum', 'levelNotKnown'];

export class PendingChanges {
  private pending: Pending[] = [];
  private lastToken = 0;

  /** @param electionMs the election timeout */
  constructor(private readonly electionMs: number) {}

  get isEmpty(): boolean {
    return this.pending.length === 0;
  }

  /** @param resultOf returns the caller's result once the change has taken effect, and undefined until then */
  add<T>(
    change: ClusterChange,
    resultOf: (applied: AppliedMembership) => T | undefined,
    deadline: number,
    now: number,
    isAbandoned?: () => boolean,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const trySettle = (applied: AppliedMembership): boolean => {
        const result = resultOf(applied);
        if (result !== undefined) resolve(result);
        return result !== undefined;
      };
      const fields = { sentAt: undefined, hasResponse: false, index: undefined, last: undefined, startedAt: now };
      this.pending.push({ tokens: [], change, deadline, isAbandoned, trySettle, reject, ...fields });
    });
  }

  /** Returns the requests that should be sent now. */
  due(now: number): readonly { readonly token: number; readonly change: ClusterChange }[] {
    this.dropAbandoned();
    const due = this.pending.filter(({ sentAt, hasResponse, index }) => {
      // Resend an unanswered request too, because it may have been lost.
      const pauseMs = hasResponse ? this.electionMs / 4 : this.electionMs;
      return index === undefined && (sentAt === undefined || now - sentAt >= pauseMs);
    });
    return due.map((pending) => {
      const token = ++this.lastToken;
      pending.tokens.push(token);
      pending.sentAt = now;
      pending.hasResponse = false;
      return { token, change: pending.change };
    });
  }

  /** Resends all requests after a leader change, because the old leader's responses may no longer hold. */
  resendAll(): void {
    for (const pending of this.pending) {
      pending.tokens = [];
      pending.sentAt = undefined;
      pending.index = undefined;
    }
  }

  onResponse(token: number, response: ChangeResponse, now: number): void {
    const pending = this.pending.find(({ tokens }) => tokens.includes(token));
    if (!pending || (response.refused !== undefined && token !== pending.tokens.at(-1))) return;
    pending.hasResponse = true;
    pending.last = response;
    if (response.refused === undefined) {
      pending.index = response.index;
      return;
    }
    const reason = reasonOf[response.refused];
    if (
      reason === undefined ||
      (transientRejections.includes(response.refused) && now - pending.startedAt < this.electionMs)
    )
      return;
    this.settle([pending], () => pending.reject(new QuorateError(reason, response.why)));
  }

  onApplied(applied: AppliedMembership): void {
    const due = this.pending.filter(({ index }) => index !== undefined && index <= applied.index);
    const arrived = due.filter(({ trySettle }) => trySettle(applied));
    // Retry the changes that have not taken effect at their log index: the entry was lost in a leader change, or joint
    // consensus has not finished yet.
    for (const pending of due) pending.index = undefined;
    this.settle(arrived, () => {});
  }

  expire(now: number): void {
    const late = this.pending.filter(({ deadline }) => deadline <= now);
    this.settle(late, ({ last, reject }) => {
      const inProgress = last?.refused === 'inProgress';
      reject(
        inProgress
          ? new QuorateError('CHANGE_IN_PROGRESS', `${last.why}; try again later`)
          : new QuorateError('NO_QUORUM', 'the change was not confirmed by a quorum before the deadline'),
      );
    });
  }

  failAll(error: QuorateError): void {
    this.settle(this.pending, ({ reject }) => reject(error));
  }

  /**
   * Stops retrying rejected changes that nobody waits for. A client sends a slow request to a second member, and cancels
   * that copy when the first is rejected. The copy must not take effect after the client has reported the rejection.
   */
  private dropAbandoned(): void {
    for (const pending of this.pending) {
      const { hasResponse, last, isAbandoned, reject } = pending;
      if (!hasResponse || last?.refused === undefined || !isAbandoned?.()) continue;
      const error = new QuorateError(reasonOf[last.refused] ?? 'CANCELLED', last.why);
      this.settle([pending], () => reject(error));
    }
  }

  private settle(which: readonly Pending[], how: (pending: Pending) => void): void {
    if (which.length === 0) return;
    this.pending = this.pending.filter((each) => !which.includes(each));
    for (const pending of which) how(pending);
  }
}
