/**
 * Lets streams that can wait, such as a watch's snapshot, share the budget for stream messages. If each filled its own
 * queue, they would exceed the budget together and evict each other, and none would ever finish.
 */
import type { BufferBudget } from '../../base/collections/buffer-budget.js';
import { FairShare, type OwnerPath } from '../../base/collections/fair-share.js';
import type { RequestHandle } from '../../replica/types.js';

/** Shares of the budget. Above the first, a stream should queue only one small message at a time. */
const tightShare = 0.25;
/**
 * Streams that have started may exceed the budget, so that stalled newcomers cannot hold them up. Exceeding it is also
 * what evicts the stalled ones. The rest, up to the budget's ceiling, is for messages that cannot wait.
 */
const startedShare = 1.5;
/** Streams that can wait may always queue this much, because slow readers of changes can keep the budget full for good. */
const reservedShare = 0.25;
/** Slow readers of snapshots may use that up too, so one step is let through whenever none has run for this long. */
const trickle = { ms: 250, share: 1.75 };
const pollMs = 5;
const stepsPerPoll = 16;

export class StreamRoom {
  /** The size of the admitted messages that wait for their clients. The streams keep it up to date. */
  partBytes = 0;
  private readonly started = new FairShare<() => void>();
  private readonly starting = new FairShare<() => void>();
  private timer: NodeJS.Timeout | undefined;
  private idlePolls = 0;

  constructor(private readonly budget: Pick<BufferBudget, 'bytes' | 'maxBytes'>) {}

  get isTight(): boolean {
    return this.budget.bytes > tightShare * this.budget.maxBytes;
  }

  /** Whether a stream may send a message now. Otherwise it must wait. */
  has(hasStarted: boolean): boolean {
    return this.queueOf(hasStarted).size === 0 && this.fits(hasStarted);
  }

  /** Calls `step`, which must not throw, when it may send one message. */
  wait(hasStarted: boolean, owner: OwnerPath, step: () => void): RequestHandle {
    const queue = this.queueOf(hasStarted);
    queue.push(owner, step);
    this.timer ??= setInterval(() => this.poll(), pollMs).unref();
    return { cancel: () => queue.delete(step) };
  }

  private poll(): void {
    this.idlePolls++;
    for (const hasStarted of [true, false]) {
      const queue = this.queueOf(hasStarted);
      for (let steps = 0; steps < stepsPerPoll && queue.size > 0 && this.fits(hasStarted); steps++) this.runNext(queue);
    }
    if (this.idlePolls * pollMs >= trickle.ms && this.budget.bytes <= trickle.share * this.budget.maxBytes)
      this.runNext(this.queueOf(this.started.size > 0));
    if (this.started.size + this.starting.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private runNext(queue: FairShare<() => void>): void {
    this.idlePolls = 0;
    queue.shift()?.();
  }

  private fits(hasStarted: boolean): boolean {
    const { bytes, maxBytes } = this.budget;
    return bytes <= (hasStarted ? startedShare : 1) * maxBytes || this.partBytes < reservedShare * maxBytes;
  }

  private queueOf(hasStarted: boolean): FairShare<() => void> {
    return hasStarted ? this.started : this.starting;
  }
}
