/**
 * Checks that every member's usage counters match a recount of the records, after each restart or snapshot and
 * periodically, and that no tenant grows beyond its quota.
 */
import type { Batch } from '../../../src/core/machine/batch.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { ApplyResult, Write } from '../../../src/core/machine/types.js';
import { MemoryReader } from '../../core/machine/memory-reader.js';
import { miscounts } from '../../core/machine/quotas/recount.js';
import type { World } from '../world.js';

const recountEvery = 250;

export class UsageChecker {
  /** The number of requests that exceeded a quota. */
  rejections = 0;
  /** The writes of each log entry, by index. */
  private readonly writes: (readonly Write[])[] = [];
  private before = new Map<string, number>();

  constructor(private readonly world: World) {}

  /** Called when an entry is applied for the first time, on any member. */
  onCommitted(machine: StateMachine, batch: Batch, { writes }: ApplyResult): void {
    this.writes[batch.index] = writes;
    const now = new Map<string, number>();
    const hasNewLimits = writes.some((write) => write.kind === 'named' && !/^(floor|grave)/.test(write.name));
    for (const { scope, name, limits, usage } of machine.quotas.storageAccounts()) {
      const { documents, instances } = usage;
      // In a namespace, releases and registrations that are never rejected also add bytes.
      const amounts = { documents, instances, bytes: usage.keys > 0 ? usage.liveBytes : 0 };
      for (const resource of ['documents', 'instances', 'bytes'] as const) {
        const [id, amount] = [`${resource} of ${scope} ${name}`, amounts[resource]];
        now.set(id, amount);
        if (!hasNewLimits && amount > Math.max(this.before.get(id) ?? 0, limits[resource] ?? amount))
          this.world.violated('usage', `the ${id} grew to ${amount} at index ${batch.index}, beyond their quota`);
      }
    }
    this.before = now;
  }

  /** Called on each member after each entry. */
  onApplied(machine: StateMachine, { outcomes }: ApplyResult, isLevelRaised: boolean): void {
    for (const { outcome } of outcomes)
      if (outcome.result.kind === 'error' && outcome.result.reason === 'QUOTA_EXCEEDED') this.rejections++;
    if (isLevelRaised || machine.appliedIndex % recountEvery === 0) this.recount(machine);
  }

  recount(machine: StateMachine): void {
    const stored = new MemoryReader();
    for (const writes of this.writes.slice(0, machine.appliedIndex + 1)) stored.feed(writes ?? []);
    const [first] = miscounts(machine, stored);
    if (first) this.world.violated('usage', `at index ${machine.appliedIndex}, ${first}`);
  }
}
