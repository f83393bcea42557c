/**
 * Fair queuing and load shedding for the commands that wait to be sent to the leader, with one queue per connection.
 * Users take turns by cost, and so do the connections of each user, so opening more connections gains nothing. One that
 * was idle goes before those with a backlog. A queue whose wait time stays high rejects new commands (CoDel's
 * criterion, RFC 8289, applied on enqueue, where rejecting is cheapest). A long queue with short waits is not shed.
 */
import { QuorateError } from '../../base/errors.js';
import type { Principal } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { type CommandQueue, type PendingWrite, UserShare } from './command-queue.js';
import { RoundRobin } from './round-robin.js';

export interface QueueBounds {
  /** Maximum number and size of queued commands, in total and per connection. */
  readonly pendingCommands: number;
  readonly pendingBytes: number;
  readonly queueCommands: number;
  readonly queueBytes: number;
  /**
   * A connection is slow while its commands wait longer than `slowWaitMs`. After `slowGraceMs` of that, its new
   * commands are rejected.
   */
  readonly slowWaitMs: number;
  readonly slowGraceMs: number;
}

/**
 * Why a write was shed:
 * - wait: its connection's commands wait too long.
 * - connection: its connection has too many queued commands.
 * - member: the member has too many queued commands.
 * - displaced: it was evicted to make room for another connection's commands.
 */
export type ShedCause = 'wait' | 'connection' | 'member' | 'displaced';
export type ShedCalls = Readonly<Record<ShedCause, number>>;

/** At this many user shares, the idle ones are forgotten. */
const maxIdleShares = 1_024;
/** The granularity and the maximum of the retry delay suggested to clients, in milliseconds. */
const retryGrainMs = 100;
const maxRetryMs = 5_000;

const messages: Readonly<Record<ShedCause, string>> = {
  wait: 'writes on this connection are waiting too long; try again later',
  connection: 'this connection has too many writes waiting; try again later',
  member: 'this member has too many writes waiting; try again later',
  displaced: 'this write was dropped to make room for writes from other connections; try again later',
};

export class FairQueue {
  size = 0;
  bytes = 0;
  private readonly counts = { wait: 0, connection: 0, member: 0, displaced: 0 };
  private readonly urgent = new RoundRobin<CommandQueue>();
  private readonly users = new RoundRobin<UserShare>();
  private readonly shares = new Map<Principal, UserShare>();
  /** The user with the highest total command cost, as of the last push. */
  private heaviest = new UserShare();
  private cachedError: QuorateError | undefined;
  private cachedCause: ShedCause | undefined;
  private retryMs = 0;

  constructor(private readonly bounds: QueueBounds) {}

  get shedCalls(): ShedCalls {
    return this.counts;
  }

  /** Returns the error for a command that the queue cannot accept now, or undefined if it can. */
  checkAdmission(queue: CommandQueue, bytes: number): QuorateError | undefined {
    if (queue.urgent) return undefined;
    const { queueCommands, queueBytes } = this.bounds;
    if (queue.shedding) return this.shed('wait', queue);
    if (queue.size >= queueCommands) return this.shed('connection', queue);
    if (queue.size > 0 && queue.cost + bytes > queueBytes) {
      processMemory.onRejected('queueBytes');
      return this.shed('connection', queue);
    }
    while (this.isFull(bytes)) {
      if (this.size < this.bounds.pendingCommands) processMemory.onRejected('pendingBytes');
      const victim = this.victimFor(queue);
      if (!victim) return this.shed('member', queue);
      this.displace(victim);
    }
    return undefined;
  }

  push(queue: CommandQueue, pending: PendingWrite): void {
    queue.push(pending);
    this.size++;
    this.bytes += pending.bytes.length;
    if (queue.urgent) {
      this.urgent.add(queue);
      return;
    }
    const share = this.shareOf(queue);
    queue.share = share;
    share.onPushed(queue, pending.cost);
    if (share.cost > this.heaviest.cost) this.heaviest = share;
    share.queues.add(queue);
    this.users.add(share);
  }

  /**
   * Dequeues the next command.
   * @param since the earliest time from which waiting counts, because no leader was available before it
   */
  shift(now: number, since: number): PendingWrite | undefined {
    const queue = this.urgent.current() ?? this.users.current()?.queues.current();
    const pending = queue?.shift();
    if (!queue || !pending) return undefined;
    this.onRemoved(pending, queue);
    queue.credit -= pending.cost;
    if (!queue.share) return pending;
    queue.share.credit -= pending.cost;
    queue.onDequeued(now - Math.max(pending.at, since), now, this.bounds.slowWaitMs, this.bounds.slowGraceMs);
    return pending;
  }

  /** Removes a canceled command. */
  remove(pending: PendingWrite, queue: CommandQueue): void {
    queue.remove(pending);
    this.onRemoved(pending, queue);
  }

  /** Iterates over all queued commands. */
  *[Symbol.iterator](): Iterator<PendingWrite> {
    for (const queue of this.urgent) yield* queue;
    for (const { queues } of this.users) for (const queue of queues) yield* queue;
  }

  private shareOf(queue: CommandQueue): UserShare {
    const known = queue.listed ? queue.share : this.shares.get(queue.user);
    if (known) return known;
    if (this.shares.size >= maxIdleShares)
      for (const [user, { listed }] of this.shares) if (!listed) this.shares.delete(user);
    const share = new UserShare();
    this.shares.set(queue.user, share);
    return share;
  }

  private onRemoved(pending: PendingWrite, queue: CommandQueue): void {
    this.size--;
    this.bytes -= pending.bytes.length;
    if (queue.size === 0) queue.onEmpty();
    const { share } = queue;
    if (!share) return;
    share.cost -= pending.cost;
    // Unlist the user's drained queues now. The user gets no further turn that would do it.
    if (share.cost === 0) share.queues.current();
  }

  /**
   * Returns the queue that must make room for a command: the largest of the user who has the most queued. Returns
   * undefined if that is the command's own queue.
   */
  private victimFor(queue: CommandQueue): CommandQueue | undefined {
    const own = this.shareOf(queue);
    if (this.heaviest.cost <= own.cost && this.heaviest !== own)
      for (const share of this.users) if (share.cost > this.heaviest.cost) this.heaviest = share;
    if (this.heaviest.cost > own.cost) return this.heaviest.heaviestQueue();
    const victim = own.heaviestQueue();
    return victim && victim.cost > queue.cost ? victim : undefined;
  }

  private isFull(bytes: number): boolean {
    const { pendingCommands, pendingBytes } = this.bounds;
    return this.size >= pendingCommands || (this.size > 0 && this.bytes + bytes > pendingBytes);
  }

  /** Evicts the oldest command of the most expensive queue, whose turn is the furthest away. */
  private displace(queue: CommandQueue): void {
    const pending = queue.shift();
    if (!pending) return;
    this.onRemoved(pending, queue);
    const { done } = pending;
    pending.done = undefined;
    done?.(this.shed('displaced', queue), undefined);
  }

  private shed(cause: ShedCause, queue: CommandQueue): QuorateError {
    this.counts[cause]++;
    const wait = Math.max(queue.lastWaitMs, this.bounds.slowWaitMs / 2);
    const retryMs = Math.min(Math.ceil(wait / retryGrainMs) * retryGrainMs, maxRetryMs);
    // Reuse the error object, because creating one costs more than the rest of a rejection.
    if (this.cachedError && this.cachedCause === cause && this.retryMs === retryMs) return this.cachedError;
    this.cachedCause = cause;
    this.retryMs = retryMs;
    this.cachedError = new QuorateError('OVERLOADED', messages[cause], { retryAfterMs: String(retryMs) });
    return this.cachedError;
  }
}
