/**
 * Fair queuing and load shedding for the commands that wait to be sent to the leader, with one queue per connection.
 * Queues are served by cost, and a previously idle queue goes before those with a backlog (deficit round robin with new
 * flows first, RFC 8290). A queue whose wait time stays high rejects new commands (CoDel's criterion, RFC 8289, applied
 * on enqueue, where rejecting is cheapest). A long queue with short waits is not shed.
 */
import { QuorateError } from '../../base/errors.js';
import { CommandQueue, type PendingWrite, QueueList } from './command-queue.js';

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

/** The cost that a queue may dequeue per turn. */
const quantum = 4_096;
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
  private readonly urgent = new QueueList();
  private readonly fresh = new QueueList();
  private readonly old = new QueueList();
  /** The connection queue with the highest total command cost, as of the last push. */
  private heaviest = new CommandQueue();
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
    if (queue.size >= queueCommands || (queue.size > 0 && queue.cost + bytes > queueBytes))
      return this.shed('connection', queue);
    while (this.isFull(bytes)) {
      const { heaviest } = this;
      if (heaviest === queue || heaviest.cost <= queue.cost) return this.shed('member', queue);
      this.displace(heaviest);
    }
    return undefined;
  }

  push(queue: CommandQueue, pending: PendingWrite): void {
    queue.push(pending);
    this.size++;
    this.bytes += pending.bytes.length;
    if (!queue.urgent && queue.cost > this.heaviest.cost) this.heaviest = queue;
    if (queue.listed) return;
    queue.listed = true;
    queue.credit = quantum;
    if (queue.urgent) this.urgent.push(queue);
    else this.fresh.push(queue);
  }

  /**
   * Dequeues the next command.
   * @param since the earliest time from which waiting counts, because no leader was available before it
   */
  shift(now: number, since: number): PendingWrite | undefined {
    for (;;) {
      const list = this.urgent.first ? this.urgent : this.fresh.first ? this.fresh : this.old;
      const queue = list.first;
      if (!queue) return undefined;
      if (queue.credit <= 0 && !queue.urgent) {
        queue.credit += quantum;
        list.shift();
        this.old.push(queue);
        continue;
      }
      const pending = queue.shift();
      if (pending) {
        this.size--;
        this.bytes -= pending.bytes.length;
        queue.credit -= pending.cost;
        const { slowWaitMs, slowGraceMs } = this.bounds;
        if (!queue.urgent) queue.onDequeued(now - Math.max(pending.at, since), now, slowWaitMs, slowGraceMs);
        return pending;
      }
      queue.onEmpty();
      list.shift();
      // An emptied queue moves from the list of new queues to the list of old ones. Otherwise a connection that sends a
      // trickle would always count as new and starve the others.
      if (list === this.fresh) this.old.push(queue);
      else queue.listed = false;
    }
  }

  /** Removes a canceled command. */
  remove(pending: PendingWrite, queue: CommandQueue): void {
    this.size--;
    this.bytes -= pending.bytes.length;
    queue.remove(pending);
    if (queue.size === 0) queue.onEmpty();
  }

  /** Iterates over all queued commands. */
  *[Symbol.iterator](): Iterator<PendingWrite> {
    for (const list of [this.urgent, this.fresh, this.old]) for (const queue of list) yield* queue;
  }

  private isFull(bytes: number): boolean {
    const { pendingCommands, pendingBytes } = this.bounds;
    return this.size >= pendingCommands || (this.size > 0 && this.bytes + bytes > pendingBytes);
  }

  /** Evicts the oldest command of the most expensive queue, whose turn is the furthest away. */
  private displace(queue: CommandQueue): void {
    const pending = queue.shift();
    if (!pending) return;
    this.size--;
    this.bytes -= pending.bytes.length;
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
