import { setTimeout as pause } from 'node:timers/promises';
import { limits } from '../../base/limits.js';

/**
 * Lets heartbeats and polls for deltas go on together while many come. They then share a round through the cluster, which costs more than all else that they do,
 * and nobody is in a hurry who asks twice a minute.
 */
export class Pace {
  private lastMs = Number.NEGATIVE_INFINITY;
  private gathering: Promise<void> | undefined;

  next(): Promise<void> {
    if (this.gathering !== undefined) return this.gathering;
    const waitMs = this.lastMs + limits.eurekaGatherMs - performance.now();
    this.gathering = (waitMs > 0 ? pause(waitMs) : Promise.resolve()).then(() => {
      this.lastMs = performance.now();
      this.gathering = undefined;
    });
    return this.gathering;
  }
}
