/**
 * Changes of the membership, and of the level, that callers of this member wait for. Each is asked of whoever leads, again and again until it counts: a
 * change that is so already is answered like one that was just made, so asking twice does no harm.
 */
import { QuorateError, type Reason } from '../../base/errors.js';
import type { Index } from '../../base/ids.js';
import type { Membership } from '../../core/raft/types.js';
import type { Answer, Change, Refusal } from './change-request.js';

/** What this member has applied. */
export interface Applied {
  readonly index: Index;
  readonly membership: Membership;
  readonly level: number;
}

interface Pending {
  /** Of the questions since the last leader, the newest last. A refusal of an earlier one says nothing: the leader may grant the next. */
  tokens: number[];
  readonly change: Change;
  readonly deadline: number;
  readonly began: number;
  /** Undefined: to be asked as soon as somebody leads. */
  askedAt: number | undefined;
  isAnswered: boolean;
  /** The leader has it in its log at this index. */
  index: number | undefined;
  last: Answer | undefined;
  /** Answers the caller if the change counts. */
  readonly arrives: (applied: Applied) => boolean;
  readonly reject: (error: QuorateError) => void;
}

/** Refusals that a caller is told of at once or, where a moment may mend them, after an election timeout. */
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
/** A new leader knows of the others only what they have said since. */
const mayPass: readonly Refusal[] = ['notCaughtUp', 'losesQuorum', 'levelNotKnown'];

export class Changes {
  private pending: Pending[] = [];
  private newest = 0;

  /** @param patienceMs an election timeout */
  constructor(private readonly patienceMs: number) {}

  get isEmpty(): boolean {
    return this.pending.length === 0;
  }

  /** @param made what the caller is told when the change counts; undefined: it does not */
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

  /** Those that should be asked now. */
  due(now: number): readonly { readonly token: number; readonly change: Change }[] {
    const due = this.pending.filter(({ askedAt, isAnswered, index }) => {
      // Without an answer the question may be lost.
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

  /** There is another leader: what the old one said may be void. */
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
    // The entry of the others was lost with a leader, or the joint membership is not over.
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
          : new QuorateError('NO_QUORUM', 'no quorum of members confirmed the change before the deadline'),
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
