/** One direction of a link that loses nothing and keeps the order, but has little bandwidth or a long latency. */
import { encodedSize } from '../../../src/replica/transport/messages.js';
import type { Delivery } from '../../support/memory-transport.js';
import { type MemoryCluster, type TestMember, tickMs } from '../harness.js';

export interface LinkQuality {
  readonly bytesPerSecond?: number;
  readonly latencyMs?: number;
}

export class SlowLink {
  private readonly queue: { readonly delivery: Delivery; readonly dueAt: number; bytesLeft: number }[] = [];

  /** Adds itself to the cluster's current filter. */
  constructor(
    private readonly cluster: MemoryCluster,
    readonly from: TestMember,
    readonly to: TestMember,
    public quality: LinkQuality,
  ) {
    const { passes } = cluster;
    cluster.passes = (delivery) => {
      if (!passes(delivery)) return false;
      const { message } = delivery;
      if (!message || delivery.from !== from.id || delivery.to !== to.id) return true;
      const dueAt = cluster.now + (this.quality.latencyMs ?? 0);
      this.queue.push({ delivery, dueAt, bytesLeft: encodedSize(message) });
      return false;
    };
  }

  /** Delivers what the link carries in one tick. */
  tick(): void {
    const { cluster, queue, from, to } = this;
    let budget = ((this.quality.bytesPerSecond ?? Infinity) * tickMs) / 1_000;
    for (let [next] = queue; next && next.dueAt <= cluster.now && budget > 0; [next] = queue) {
      const { delivery, bytesLeft } = next;
      next.bytesLeft -= budget;
      budget -= bytesLeft;
      const isComplete = next.bytesLeft <= 0;
      if (isComplete) queue.shift();
      cluster.later(() => to.whenAwake(() => (isComplete ? delivery.run() : to.transport?.noteSending(from.id))));
    }
  }
}
