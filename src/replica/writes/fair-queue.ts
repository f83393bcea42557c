/**
 * Commands that wait to be handed to the leader, in a queue for each connection. Queues take turns by cost, a queue that was idle comes before those that have
 * a backlog (deficit round robin with new flows first, RFC 8290), and a queue in which commands have waited for too long, for too long, takes no more
 * (CoDel's measure, RFC 8289, where the queue begins: what is refused has cost little yet). Nothing is refused while waits are short, however many wait.
 */
import { QuorateError } from '../../base/errors.js';
import { CommandQueue, type Pending, QueueList } from './command-queue.js';

export interface QueueBounds {
  /** Most commands and bytes of them that wait in all, and of one connection. */
  readonly pendingCommands: number;
  readonly pendingBytes: number;
  readonly queueCommands: number;
  readonly queueBytes: number;
  /** Above this wait a connection is slow, and after being slow for so long it takes no more until it is not; milliseconds. */
  readonly slowWaitMs: number;
  readonly slowPatienceMs: number;
}

/** Why callers were refused: their connection's commands wait too long, or are too many; the member has too many; these had to make room for those of others. */
export type ShedCause = 'wait' | 'connection' | 'member' | 'displaced';
export type ShedCalls = Readonly<Record<ShedCause, number>>;

/** Cost that a queue may take out before it is the next one's turn. */
const quantum = 4_096;
/** Callers are told to come back after whole multiples of this, ms; and after no longer than that. */
const retryGrainMs = 100;
const longestRetryMs = 5_000;

const sentences: Readonly<Record<ShedCause, string>> = {
  wait: 'the writes of this connection wait for too long already; try again later',
  connection: 'this connection has too many writes waiting; try again later',
  member: 'this member has too many writes waiting; try again later',
  displaced: 'this write had to make room for those of other connections; try again later',
};

export class FairQueue {
  size = 0;
  bytes = 0;
  private readonly counts = { wait: 0, connection: 0, member: 0, displaced: 0 };
  private readonly urgent = new QueueList();
  private readonly fresh = new QueueList();
  private readonly old = new QueueList();
  /** The one that cost most when something was added last. */
  private heaviest = new CommandQueue();
  private refusal: QuorateError | undefined;
  private refusedFor: ShedCause | undefined;
  private retryMs = 0;

  constructor(private readonly bounds: QueueBounds) {}

  get shedCalls(): ShedCalls {
    return this.counts;
  }

  /** What to tell a caller whose command this queue cannot take now; undefined: it can. */
  refuse(queue: CommandQueue, bytes: number): QuorateError | undefined {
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

  push(queue: CommandQueue, pending: Pending): void {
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
   * The next command, which is no longer here then.
   * @param since how long it waited counts from this time at the earliest: nobody could take it before
   */
  shift(now: number, since: number): Pending | undefined {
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
        const { slowWaitMs, slowPatienceMs } = this.bounds;
        if (!queue.urgent) queue.onTaken(now - Math.max(pending.at, since), now, slowWaitMs, slowPatienceMs);
        return pending;
      }
      queue.onEmpty();
      list.shift();
      // One that sends a little at a time must not be new each time, or those with a backlog would never get their turn.
      if (list === this.fresh) this.old.push(queue);
      else queue.listed = false;
    }
  }

  /** Its caller is gone. */
  remove(pending: Pending, queue: CommandQueue): void {
    this.size--;
    this.bytes -= pending.bytes.length;
    queue.remove(pending);
    if (queue.size === 0) queue.onEmpty();
  }

  /** All that wait. */
  *[Symbol.iterator](): Iterator<Pending> {
    for (const list of [this.urgent, this.fresh, this.old]) for (const queue of list) yield* queue;
  }

  private isFull(bytes: number): boolean {
    const { pendingCommands, pendingBytes } = this.bounds;
    return this.size >= pendingCommands || (this.size > 0 && this.bytes + bytes > pendingBytes);
  }

  /** The oldest of the queue that costs most has waited longest for nothing: its turn is far away. */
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
    const retryMs = Math.min(Math.ceil(wait / retryGrainMs) * retryGrainMs, longestRetryMs);
    // One error for many callers: making it costs more than all the rest of a refusal.
    if (this.refusal && this.refusedFor === cause && this.retryMs === retryMs) return this.refusal;
    this.refusedFor = cause;
    this.retryMs = retryMs;
    this.refusal = new QuorateError('OVERLOADED', sentences[cause], { retryAfterMs: String(retryMs) });
    return this.refusal;
  }
}
