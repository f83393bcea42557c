/** The load balancer's state for one instance. */
import { hashText } from '../../base/hash.js';

export class Slot<T> {
  /** The number of requests in flight. The sender of each request updates it. */
  inFlight = 0;
  /** The effective weight: the configured weight, scaled down during slow start. */
  weight = 0;
  /** For round robin, when this instance's next turn is due, in the scheduler's virtual time. */
  due = 0;
  /** For round robin, the virtual time between two turns. */
  period = 0;
  /** For round robin, the number of the last update that listed this instance. Shows whether it has been absent. */
  update = 0;
  /** The weight after slow start has finished. */
  fullWeight = 1;
  /** When slow start began, in milliseconds on the balancer's clock. -Infinity skips slow start. */
  sinceMs = Number.NEGATIVE_INFINITY;
  readonly hash: number;

  constructor(
    /** A name that is unique within the service. */
    readonly name: string,
    public target: T,
  ) {
    this.hash = hashText(name);
  }
}

/**
 * A load balancing policy: chooses one instance per request. Lists are short, so a linear scan is cheaper than an
 * index.
 */
export interface Picker<T> {
  /** Called when the instances or their weights change. */
  update(slots: readonly Slot<T>[]): void;
  /**
   * Picks the instance for one request.
   * @param key A 32-bit hash of the caller's key.
   * @param attempt 0 for the first attempt. Deterministic policies use it to send a retry to a different instance.
   * @param avoid Returns true for instances that must not be picked.
   */
  pick(key: number, attempt: number, avoid: Avoid<T> | undefined): Slot<T> | undefined;
}

export type Avoid<T> = (slot: Slot<T>) => boolean;
