/**
 * Pending membership and feature level changes that this member's clients are waiting for. Each request is resent to
 * the current leader until it takes effect. That is safe because changes are idempotent.
 */
import { QuorateError, type Reason } from '../../base/errors.js';
import type { Index } from '../../base/ids.js';
import type { Membership } from '../../core/raft/types.js';
import type { Answer, Change, Refusal } from './change-request.js';

/** This member's applied state. */
export interface Applied {
  readonly index: Index;
  readonly membership: Membership;
  readonly level: number;
}

interface Pending {
  /** Tokens of the requests sent to the current leader, newest last. Only a rejection of the newest one counts. */
  tokens: number[];
  readonly change: Change;
  readonly deadline: number;
  readonly began: number;
  /** Undefined if the request should be sent as soon as there is a leader. */
  askedAt: number | undefined;
  isAnswered: boolean;
  /** The log index at which the leader appended the change. */
  index: number | undefined;
  last: Answer | undefined;
  /** Resolves the caller's promise and returns true if the change has taken effect. */
  readonly arrives: (applied: Applied) => boolean;
  readonly reject: (error: QuorateError) => void;
}

/** The error reason for each rejection. Rejections without one are retried until the deadline. */
const reasonOf: Readonly<Record<Refusal, Reason | undefined>> = {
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
const mayPass: readonly Refusal[] = ['notCaughtUp', 'losesQuorum', 'levelNotKnown'];

export class Changes {
  private pending: Pending[] = [];
  private newest = 0;

  /** @param electionMs the election timeout */
  constructor(private readonly patienceMs: number) {}

  get isEmpty(): boolean {
    return this.pending.length === 0;
  }

  /** @param resultOf returns the caller's result once the change has taken effect, and undefined until then */
  add<T>(change: Change, made: (applied: Applied) => T | undefined, deadline: number, now: number): Promise<T> {
    return new Promise((resolve, reject) => {
      const arrives = (applied: Applied): boolean => {
        const told = made(applied);
        if (told !== undefined) resolve(told);
        return told !== undefined;
      };
      const fields = { askedAt: undefined, isAnswered: false, index: undefined, last: undefined, began: now };
      this.pending.push({ tokens: [], change, deadline, arrives, reject, ...fields });
    });
  }

  /** Returns the requests that should be sent now. */
  due(now: number): readonly { readonly token: number; readonly change: Change }[] {
    const due = this.pending.filter(({ askedAt, isAnswered, index }) => {
      // Resend an unanswered request too, because it may have been lost.
      const pauseMs = isAnswered ? this.patienceMs / 4 : this.patienceMs;
      return index === undefined && (askedAt === undefined || now - askedAt >= pauseMs);
    });
    return due.map((pending) => {
      const token = ++this.newest;
      pending.tokens.push(token);
      pending.askedAt = now;
      pending.isAnswered = false;
      return { token, change: pending.change };
    });
  }

  /** Resends all requests after a leader change, because the old leader's responses may no longer hold. */
  askAgain(): void {
    for (const pending of this.pending) {
      pending.tokens = [];
      pending.askedAt = undefined;
      pending.index = undefined;
    }
  }

  onAnswer(token: number, answer: Answer, now: number): void {
    const pending = this.pending.find(({ tokens }) => tokens.includes(token));
    if (!pending || (answer.refused !== undefined && token !== pending.tokens.at(-1))) return;
    pending.isAnswered = true;
    pending.last = answer;
    if (answer.refused === undefined) {
      pending.index = answer.index;
      return;
    }
    const reason = reasonOf[answer.refused];
    if (reason === undefined || (mayPass.includes(answer.refused) && now - pending.began < this.patienceMs)) return;
    this.settle([pending], () => pending.reject(new QuorateError(reason, answer.why)));
  }

  onApplied(applied: Applied): void {
    const due = this.pending.filter(({ index }) => index !== undefined && index <= applied.index);
    const arrived = due.filter(({ arrives }) => arrives(applied));
    // Retry the rest: their entry was lost in a leader change, or joint consensus has not finished yet.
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

  private settle(which: readonly Pending[], how: (pending: Pending) => void): void {
    if (which.length === 0) return;
    this.pending = this.pending.filter((each) => !which.includes(each));
    for (const pending of which) how(pending);
  }
}
