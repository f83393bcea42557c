/**
 * Coalesces commit notices, the empty appends with which a leader tells a follower about a new commit index. They are
 * normally sent immediately. When a client writes in a loop, they are a third of all messages and cost a system call on
 * both sides, although the next entry follows within a millisecond. Under that load, a notice is held until the next
 * message to the follower.
 */
import type { PeerMessage } from './transport.js';

/**
 * Commit notices to a follower are delayed once `minStreak` of them in a row were each followed by new entries within
 * this time.
 */
const soonMs = 1;
const minStreak = 3;
/**
 * Maximum time that a commit notice to a follower is delayed, which is the extra watch latency for the last write of a
 * burst.
 */
const maxHoldMs = 2;
/**
 * Commit notices are sent without delay for this long after a follower forwards a write, because its clients are
 * waiting for the commit.
 */
const activeClientsMs = 1_000;

/** Delays commit notices on their way to one follower's send queue. Message order is preserved. */
export class CommitNotices {
  private held: PeerMessage | undefined;
  private timer: NodeJS.Timeout | undefined;
  /** When the first commit notice since the last append with entries was issued. */
  private noticeAt: number | undefined;
  private streak = 0;
  private forwardedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly sendNow: (message: PeerMessage) => void) {}

  /** Called when the follower forwards a write. */
  onForward(): void {
    this.forwardedAt = performance.now();
  }

  send(message: PeerMessage): void {
    const wasWaiting = this.held !== undefined;
    this.release();
    if (message.kind !== 'appendRequest') this.sendNow(message);
    else if (message.entries.length > 0) this.sendEntries(message);
    else if (message.quiet && !wasWaiting) this.sendNotice(message);
    else this.sendNow(message);
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private sendEntries(message: PeerMessage): void {
    if (this.noticeAt !== undefined) this.streak = performance.now() - this.noticeAt < soonMs ? this.streak + 1 : 0;
    this.noticeAt = undefined;
    this.sendNow(message);
  }

  private sendNotice(notice: PeerMessage): void {
    const now = performance.now();
    this.noticeAt ??= now;
    if (this.streak < minStreak || now - this.forwardedAt < activeClientsMs) {
      this.sendNow(notice);
      return;
    }
    this.held = notice;
    this.timer = this.timer?.refresh() ?? setTimeout(() => this.release(), maxHoldMs);
  }

  /** Sends the delayed notice, if there is one. */
  release(): void {
    const { held } = this;
    this.held = undefined;
    if (held) this.sendNow(held);
  }
}
