import { ANONYMOUS } from '../../base/ids.js';
import type { OutcomeCallback, RequestHandle } from '../types.js';
import { type Flow, RoundRobin } from './round-robin.js';

/** The fixed cost of a queued command, in addition to its size, so that small commands are not free. */
const costPerCommand = 1_024;

/** A pending write. */
export class PendingWrite implements RequestHandle {
  /** The bytes that this command has in flight to the leader. */
  inFlightBytes = 0;
  /**
   * The memory that the command may add to the state: an upper bound until the quota check, and the reserved amount
   * after it.
   */
  growth = 0;
  /** Links in the command's queue. */
  next: PendingWrite | undefined;
  previous: PendingWrite | undefined;

  constructor(
    private readonly owner: { forget(pending: PendingWrite): void },
    public bytes: Uint8Array,
    readonly deadline: number,
    /** The arrival time, by the queue's clock, which may lag slightly. */
    readonly at: number,
    public done: OutcomeCallback | undefined,
    /** The queue that holds the command. Undefined once it has been dequeued. */
    public queue: CommandQueue | undefined,
  ) {}

  get cost(): number {
    return this.bytes.length + costPerCommand;
  }

  /** Called when the client stops waiting. */
  cancel(): void {
    if (this.done !== undefined) this.owner.forget(this);
  }
}

/**
 * The queued commands of one connection. Queues are served in turn, so one connection cannot delay another. A queue
 * belongs to one replica's FairQueue at a time.
 */
export class CommandQueue implements Flow<CommandQueue> {
  /** The user who last wrote on the connection. */
  user = ANONYMOUS;
  /**
   * The share that the queue is served from. It follows `user` only when the queue has been idle, because a connection
   * that carries several users' writes must keep them in order.
   */
  share: UserShare | undefined;
  /** The number of queued commands and their total cost. */
  size = 0;
  cost = 0;
  credit = 0;
  listed = false;
  next: CommandQueue | undefined;
  /** How long the last dequeued command had waited, in milliseconds. */
  lastWaitMs = 0;
  /** True while new commands are rejected; see FairQueue. */
  shedding = false;
  private slowSince: number | undefined;
  private resumeSize = 0;
  private oldest: PendingWrite | undefined;
  private newest: PendingWrite | undefined;

  /**
   * @param urgent has priority over other queues and is never shed; for lease keep-alives and the member's own commands
   * @param selfLimiting is never shed for long waits, because the sender limits how much it has in flight
   */
  constructor(
    readonly urgent = false,
    private readonly selfLimiting = false,
  ) {}

  push(pending: PendingWrite): void {
    pending.previous = this.newest;
    if (this.newest) this.newest.next = pending;
    else this.oldest = pending;
    this.newest = pending;
    this.size++;
    this.cost += pending.cost;
  }

  /** Removes and returns the oldest command. */
  shift(): PendingWrite | undefined {
    const { oldest } = this;
    if (oldest) this.remove(oldest);
    return oldest;
  }

  remove(pending: PendingWrite): void {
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

  /** Iterates oldest first. */
  *[Symbol.iterator](): Iterator<PendingWrite> {
    for (let pending = this.oldest; pending; pending = pending.next) yield pending;
  }

  /**
   * Updates the load shedding state after a dequeue. Shedding starts once waits have exceeded `slowMs` continuously for
   * `intervalMs`. It stops when half of the backlog is gone or waits are short again; draining the whole queue first
   * would leave the member idle.
   */
  onDequeued(waitMs: number, now: number, slowMs: number, intervalMs: number): void {
    this.lastWaitMs = waitMs;
    if (waitMs < slowMs || this.size === 0 || this.selfLimiting) {
      this.slowSince = undefined;
      this.shedding = false;
      return;
    }
    this.slowSince ??= now;
    if (!this.shedding && now - this.slowSince >= intervalMs) {
      this.shedding = true;
      this.resumeSize = this.size / 2;
    } else if (this.shedding && this.size <= this.resumeSize) {
      this.shedding = false;
      this.slowSince = now;
    }
  }

  /** Resets the load shedding state when the queue becomes empty. */
  onEmpty(): void {
    this.slowSince = undefined;
    this.shedding = false;
  }
}

/** The connection queues of one user. All anonymous connections count as one user. */
export class UserShare implements Flow<UserShare> {
  readonly queues = new RoundRobin<CommandQueue>();
  /** The total cost of the queued commands. */
  cost = 0;
  credit = 0;
  listed = false;
  next: UserShare | undefined;
  private heaviest: CommandQueue | undefined;

  onPushed(queue: CommandQueue, cost: number): void {
    this.cost += cost;
    const { heaviest } = this;
    if (heaviest?.share !== this || queue.cost > heaviest.cost) this.heaviest = queue;
  }

  /** Returns the queue with the highest cost as of the last push, or any non-empty queue if that one has drained. */
  heaviestQueue(): CommandQueue | undefined {
    const { heaviest } = this;
    if (heaviest?.share === this && heaviest.size > 0) return heaviest;
    for (const queue of this.queues) if (queue.size > 0) return queue;
    return undefined;
  }
}
