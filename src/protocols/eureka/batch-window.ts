import { limits } from '../../base/limits.js';

interface Batch {
  readonly closed: Promise<void>;
  readonly timer: NodeJS.Timeout;
  readonly sinceMs: number;
}

/**
 * Batches heartbeats and delta polls so that they share one round trip through the cluster, which is their main cost.
 * Clients send these about twice a minute, so a short delay is harmless. A batch closes early when requests stop
 * arriving, because later ones may be queued behind these on a proxy's few connections.
 */
export class BatchWindow {
  private batch: Batch | undefined;

  next(): Promise<void> {
    this.batch ??= this.startBatch();
    const { closed, timer, sinceMs } = this.batch;
    if (performance.now() + limits.eurekaBatchIdleMs < sinceMs + limits.eurekaBatchWindowMs) timer.refresh();
    return closed;
  }

  private startBatch(): Batch {
    let end: () => void;
    const closed = new Promise<void>((resolve) => {
      end = resolve;
    });
    const timer = setTimeout(() => {
      this.batch = undefined;
      end();
    }, limits.eurekaBatchIdleMs);
    return { closed, timer, sinceMs: performance.now() };
  }
}
