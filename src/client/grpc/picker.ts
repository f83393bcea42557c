/** A grpc-js picker that delegates to a Balancer. */
import { experimental } from '@grpc/grpc-js';
import type { Balancer } from '../balancing/balancer.js';
import type { Slot } from '../balancing/slot.js';

/** The grpc-js child balancer that manages the connection to one instance. */
export interface Leaf {
  getPicker(): experimental.Picker;
}

/** The metadata key in which grpc-js sets the number of previous attempts when it retries a call. */
const attemptsKey = 'grpc-previous-rpc-attempts';

/** Counts in-flight calls for the policies that need them. */
export class CallCounts {
  private readonly unstarted: Call[] = [];

  /** Counts a call as soon as it is picked, so that other picks in the same tick see it. */
  begin(slot: Slot<Leaf>): Call {
    const call = new Call(slot);
    if (this.unstarted.push(call) === 1) setImmediate(() => this.sweep());
    return call;
  }

  /**
   * Uncounts picks that never started. grpc-js silently drops a pick if the call is canceled or the connection is lost.
   */
  private sweep(): void {
    for (const call of this.unstarted.splice(0)) call.sweep();
  }
}

class Call {
  private started = false;
  private counted = true;

  constructor(private readonly slot: Slot<Leaf>) {
    slot.inFlight++;
  }

  start(): void {
    this.started = true;
    // Count the call again if it was presumed dropped, which happens if its credentials take more than one event loop
    // turn.
    if (!this.counted) this.slot.inFlight++;
    this.counted = true;
  }

  sweep(): void {
    if (!this.started) this.end();
  }

  end(): void {
    if (this.counted) this.slot.inFlight--;
    this.counted = false;
  }
}

export class ChannelPicker implements experimental.Picker {
  /** @param counts Undefined if the policy ignores in-flight calls. */
  constructor(
    private readonly balancer: Balancer<Leaf>,
    private readonly hashKey: string | undefined,
    private readonly counts: CallCounts | undefined,
  ) {}

  pick(args: experimental.PickArgs): experimental.PickResult {
    const slot = this.counts
      ? this.balancer.pick(this.keyOf(args), Number(args.metadata.get(attemptsKey)[0] ?? 0))
      : this.balancer.pick();
    // Not expected: the balancer installs a different picker while no instance is connected.
    if (!slot) return queue;
    const result = slot.target.getPicker().pick(args);
    if (!this.counts || result.pickResultType !== experimental.PickResultType.COMPLETE) return result;
    const call = this.counts.begin(slot);
    return {
      ...result,
      onCallStarted: () => {
        call.start();
        result.onCallStarted?.();
      },
      onCallEnded: (code, details, metadata) => {
        call.end();
        result.onCallEnded?.(code, details, metadata);
      },
    };
  }

  private keyOf(args: experimental.PickArgs): string | undefined {
    return this.hashKey === undefined ? undefined : args.metadata.get(this.hashKey)[0]?.toString();
  }
}

const queue: experimental.PickResult = {
  pickResultType: experimental.PickResultType.QUEUE,
  subchannel: null,
  status: null,
  onCallStarted: null,
  onCallEnded: null,
};
