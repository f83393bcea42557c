import type { OutcomeCallback, Waiting } from '../types.js';

/** What a command costs in the queue beyond its bytes: small ones are not free. */
const costPerCommand = 1_024;

/** One caller's command. */
export class Pending implements Waiting {
  /** Its share of what is on its way to the leader. */
  underWay = 0;
  /** The memory that it may add to the state: an upper bound until it has passed the quota gate, then what is reserved for it. */
  growth = 0;
  /** Behind and before it in its queue. */
  next: Pending | undefined;
  previous: Pending | undefined;

  constructor(
    private readonly keeper: { forget(pending: Pending): void },
    public bytes: Uint8Array,
    readonly deadline: number,
    /** When it came, in the queue's clock, which may be a little slow. */
    readonly at: number,
    public done: OutcomeCallback | undefined,
    /** Where it waits; undefined from when it has its sequence. */
    public queue: CommandQueue | undefined,
  ) {}

  get cost(): number {
    return this.bytes.length + costPerCommand;
  }

  /** The caller no longer waits. */
  cancel(): void {
    if (this.done !== undefined) this.keeper.forget(this);
  }
}

/**
 * The commands of one connection that wait for their turn; part of the queue of one replica at a time. Queues take turns, so what one connection
 * sends does not delay another one.
 */
export class CommandQueue {
  /** Commands that wait, and their cost. */
  size = 0;
  cost = 0;
  /** What it may still take out in this turn. */
  credit = 0;
  /** In one of the lists of the queue, before this one. */
  listed = false;
  next: CommandQueue | undefined;
  /** How long the command that was taken last had waited, ms. */
  lastWaitMs = 0;
  /** New commands are refused: see FairQueue. */
  shedding = false;
  private slowSince: number | undefined;
  private goal = 0;
  private oldest: Pending | undefined;
  private newest: Pending | undefined;

  /**
   * @param urgent goes before all others and is never refused: what keeps leases alive, and the member's own
   * @param patient is not refused for waiting: it sends no more than a little before it is answered, however long that takes
   */
  constructor(
    readonly urgent = false,
    private readonly patient = false,
  ) {}

  push(pending: Pending): void {
    pending.previous = this.newest;
    if (this.newest) this.newest.next = pending;
    else this.oldest = pending;
    this.newest = pending;
    this.size++;
    this.cost += pending.cost;
  }

  /** Takes the oldest one out. */
  shift(): Pending | undefined {
    const { oldest } = this;
    if (oldest) this.remove(oldest);
    return oldest;
  }

  remove(pending: Pending): void {
    const { previous, next } = pending;
    if (previous) previous.next = next;
    else this.oldest = next;
    if (next) next.previous = previous;
    else this.newest = previous;
    pending.previous = undefined;
    pending.next = undefined;
    pending.queue = undefined;
    this.size--;
    this.cost -= pending.cost;
  }

  /** Oldest first. */
  *[Symbol.iterator](): Iterator<Pending> {
    for (let pending = this.oldest; pending; pending = pending.next) yield pending;
  }

  /**
   * One was taken out that had waited so long. Longer than slowMs for patienceMs without a break is too long: then nothing is added until half of what waits
   * is gone, or waits are short. Until all is gone would be too late: meanwhile there would be nothing to do.
   */
  onTaken(waitMs: number, now: number, slowMs: number, patienceMs: number): void {
    this.lastWaitMs = waitMs;
    if (waitMs < slowMs || this.size === 0 || this.patient) {
      this.slowSince = undefined;
      this.shedding = false;
      return;
    }
    this.slowSince ??= now;
    if (!this.shedding && now - this.slowSince >= patienceMs) {
      this.shedding = true;
      this.goal = this.size / 2;
    } else if (this.shedding && this.size <= this.goal) {
      this.shedding = false;
      this.slowSince = now;
    }
  }

  /** Nothing waits. */
  onEmpty(): void {
    this.slowSince = undefined;
    this.shedding = false;
  }
}

/** Queues one behind the other; each is in one such list at most. */
export class QueueList {
  first: CommandQueue | undefined;
  private last: CommandQueue | undefined;

  push(queue: CommandQueue): void {
    queue.next = undefined;
    if (this.last) this.last.next = queue;
    else this.first = queue;
    this.last = queue;
  }

  shift(): void {
    const { first } = this;
    if (!first) return;
    this.first = first.next;
    first.next = undefined;
    if (!this.first) this.last = undefined;
  }

  *[Symbol.iterator](): Iterator<CommandQueue> {
    for (let queue = this.first; queue; queue = queue.next) yield queue;
  }
}
