/** Tracks in-flight disk writes, the state that each one makes durable, and the messages that must wait for them. */
import type { Index, MemberId, Term } from '../../base/ids.js';
import type { HardState, RaftMessage } from './types.js';

interface Write {
  readonly token: number;
  /** The tick at which the write started. */
  readonly began: number;
  /** The highest log index that this write makes durable. Lowered if its entries are truncated before it completes. */
  upTo: Index;
  readonly term: Term;
  readonly votedFor: MemberId | undefined;
  readonly recovering: boolean;
  /** The messages to send when the write completes. */
  messages: RaftMessage[];
}

export class Persistence {
  /** The hard state as it is on disk. */
  term: Term;
  votedFor: MemberId | undefined;
  recovering: boolean;
  private readonly writes: Write[] = [];
  private newest = 0;
  /** The duration of the last completed write, in ticks. */
  private lastWriteTicks = 0;

  constructor({ term, votedFor, recovering }: HardState) {
    this.term = term;
    this.votedFor = votedFor;
    this.recovering = recovering;
  }

  get idle(): boolean {
    return this.writes.length === 0;
  }

  /** Registers a new write and returns its token. */
  begin(upTo: Index, { term, votedFor, recovering }: HardState, now: number): number {
    const token = ++this.newest;
    this.writes.push({ token, began: now, upTo, term, votedFor, recovering, messages: [] });
    return token;
  }

  /** Returns the current write latency in whole ticks, including queueing. Returns 0 on a fast disk. */
  ticksPerWrite(now: number): number {
    const oldest = this.writes[0];
    return Math.max(this.lastWriteTicks, oldest === undefined ? 0 : now - oldest.began - 1);
  }

  /** Returns the tick at which the entry's write started, or undefined if the entry is not being written. */
  beganFor(index: Index): number | undefined {
    return this.writes.find(({ upTo }) => upTo >= index)?.began;
  }

  /** Holds the messages until the newest in-flight write completes. */
  hold(messages: readonly RaftMessage[]): void {
    this.writes[this.writes.length - 1]?.messages.push(...messages);
  }

  /**
   * Called when the entries after `upTo` are truncated. An in-flight write may still persist the old entries, but a
   * later write deletes them. It must therefore not count for those indexes, even if identical entries are appended
   * again.
   */
  lower(upTo: Index): void {
    for (const write of this.writes) if (write.upTo > upTo) write.upTo = upTo;
  }

  /**
   * Completes all writes up to `token` and appends their held messages to `out`. Returns the highest log index that
   * they made durable, or 0 if no write was pending.
   */
  complete(token: number, out: RaftMessage[], now: number): Index {
    let upTo = 0 as Index;
    while (this.writes.length > 0) {
      const write = this.writes[0] as Write;
      if (write.token > token) break;
      this.writes.shift();
      this.term = write.term;
      this.votedFor = write.votedFor;
      this.recovering = write.recovering;
      upTo = write.upTo;
      this.lastWriteTicks = Math.max(0, now - write.began - 1);
      for (const message of write.messages) out.push(message);
    }
    return upTo;
  }
}
