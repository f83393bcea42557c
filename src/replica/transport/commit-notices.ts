/**
 * A leader tells each follower of a commit at once, in an append without entries. For a caller that writes in a loop these are a third of all messages, each with a
 * system call on both sides, though the next entry follows within a millisecond. So while that is the case a notice waits for the next message to that follower.
 */
import type { PeerMessage } from './transport.js';

/** A notice waits when the last few were each followed by entries so soon. */
const soonMs = 1;
const inARow = 3;
/** What the last write of such a run reaches the follower's watches later. */
const longestWaitMs = 2;
/** For so long a follower that has passed a write on is taken to have callers, who must not wait. */
const callersMs = 1_000;

/** Stands before the outbox of one follower. Messages keep their order. */
export class CommitNotices {
  private waiting: PeerMessage | undefined;
  private timer: NodeJS.Timeout | undefined;
  /** Of the first notice since the last entries. */
  private noticeAt: number | undefined;
  private followedSoon = 0;
  private forwardedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly pass: (message: PeerMessage) => void) {}

  /** The follower has passed a write on. */
  onForward(): void {
    this.forwardedAt = performance.now();
  }

  send(message: PeerMessage): void {
    const wasWaiting = this.waiting !== undefined;
    this.release();
    if (message.kind !== 'appendRequest') this.pass(message);
    else if (message.entries.length > 0) this.sendEntries(message);
    else if (message.quiet && !wasWaiting) this.sendNotice(message);
    else this.pass(message);
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private sendEntries(message: PeerMessage): void {
    if (this.noticeAt !== undefined)
      this.followedSoon = performance.now() - this.noticeAt < soonMs ? this.followedSoon + 1 : 0;
    this.noticeAt = undefined;
    this.pass(message);
  }

  private sendNotice(notice: PeerMessage): void {
    const now = performance.now();
    this.noticeAt ??= now;
    if (this.followedSoon < inARow || now - this.forwardedAt < callersMs) {
      this.pass(notice);
      return;
    }
    this.waiting = notice;
    this.timer = this.timer?.refresh() ?? setTimeout(() => this.release(), longestWaitMs);
  }

  private release(): void {
    const { waiting } = this;
    this.waiting = undefined;
    if (waiting) this.pass(waiting);
  }
}
