import { limits } from '../../base/limits.js';

interface Gathering {
  readonly over: Promise<void>;
  readonly timer: NodeJS.Timeout;
  readonly sinceMs: number;
}

/**
 * Lets heartbeats and polls for deltas go on together. They then share a round through the cluster, which costs more than all else that they do, and nobody is in
 * a hurry who asks twice a minute. A lull ends the wait early, since those who are yet to come may stand behind these on the few connections of a proxy.
 */
export class Pace {
  private gathering: Gathering | undefined;

  next(): Promise<void> {
    this.gathering ??= this.gather();
    const { over, timer, sinceMs } = this.gathering;
    if (performance.now() + limits.eurekaLullMs < sinceMs + limits.eurekaGatherMs) timer.refresh();
    return over;
  }

  private gather(): Gathering {
    let end: () => void;
    const over = new Promise<void>((resolve) => {
      end = resolve;
    });
    const timer = setTimeout(() => {
      this.gathering = undefined;
      end();
    }, limits.eurekaLullMs);
    return { over, timer, sinceMs: performance.now() };
  }
}
