import { limits } from '../../base/limits.js';

interface Gathering {
  readonly over: Promise<void>;
  readonly timer: NodeJS.Timeout;
  readonly sinceMs: number;
}

/**
 * Batches heartbeats and delta polls so that they share one round trip through the cluster, which is their main cost.
 * Clients send these about twice a minute, so a short delay is harmless. A batch closes early when requests stop
 * arriving, because later ones may be queued behind these on a proxy's few connections.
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
