import type { StateMachine } from '../../core/machine/state-machine.js';
import type { RequestHandle } from '../../replica/types.js';
import { type Call, staleRead } from '../call/call.js';
import type { Waiter } from '../call/wake-queue.js';
import type { HttpCall } from './http-call.js';

type Waitable = Pick<Call<never>, 'over' | 'readAt' | 'endsAtStop' | 'stopWaiting' | 'wait'>;

/**
 * The loop of a long poll: read, then respond or wait, and read again when woken. A protocol supplies the read and the
 * subscription, and starts the first read itself, with the consistency that the request asks for.
 */
export abstract class LongPoll<Request extends Waitable = HttpCall> implements Waiter, RequestHandle {
  private timer: NodeJS.Timeout | undefined;

  constructor(readonly call: Request) {}

  /** Responds, or subscribes to changes and calls `wait`. An exception becomes the error response. */
  protected abstract read(machine: StateMachine): void;

  /** Ends the subscription, if there is one. */
  protected abstract unsubscribe(): void;

  /** Responds as if the time were up. */
  protected abstract stopWaiting(): void;

  /** Reads local state again. Do not call this while watch events are being dispatched. */
  wake(): void {
    this.cancel();
    if (!this.call.over) this.call.readAt(staleRead, (machine) => this.read(machine));
  }

  cancel(): void {
    clearTimeout(this.timer);
    this.call.stopWaiting = undefined;
    this.unsubscribe();
  }

  /** Keeps the request open until it is woken, the timeout passes, the client disconnects or the member stops. */
  protected wait(timeoutMs?: number): void {
    if (timeoutMs !== undefined) this.timer = setTimeout(() => this.wake(), Math.max(0, timeoutMs));
    this.call.endsAtStop = true;
    this.call.stopWaiting = () => this.stopWaiting();
    this.call.wait(this);
  }
}
