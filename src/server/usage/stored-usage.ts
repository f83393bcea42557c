/** The part of the usage report that comes from the replicated state, and so is the same on every member. */
import { ANONYMOUS, type Principal } from '../../base/ids.js';
import type { UsageAmounts, UsageRow } from '../../base/quotas/usage.js';
import { LEASE_BYTES } from '../../core/machine/footprint.js';
import { type UsageArea, UsageAreas } from '../../core/machine/quotas/consumers.js';
import type { StorageUsageView } from '../../core/machine/quotas/storage-usage.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { REGISTRY_ROOT } from '../../core/model/registry-keys.js';

/** Counting visits every leased key. If that is slow, the result is reused for this many times as long as it took. */
const reuseFactor = 50;
const slowMs = 10;

export class StoredUsage {
  private rows: readonly UsageRow[] = [];
  private validUntilMs = 0;

  read(machine: StateMachine): readonly UsageRow[] {
    const startedAtMs = performance.now();
    if (startedAtMs < this.validUntilMs) return this.rows;
    this.rows = count(machine);
    const tookMs = performance.now() - startedAtMs;
    if (tookMs > slowMs && machine.status().leases > 1_000) this.validUntilMs = startedAtMs + reuseFactor * tookMs;
    return this.rows;
  }

  /** The rows take about 500 bytes per namespace, which no quota counts. */
  dropIfExpired(nowMs: number): void {
    if (nowMs >= this.validUntilMs) this.rows = [];
  }
}

export function storageAmounts(scope: string, usage: StorageUsageView): UsageAmounts {
  const { memoryBytes, bytes: diskBytes, historyBytes, keys, documents, instances } = usage;
  return { memoryBytes, diskBytes, historyBytes, ...(scope === 'namespace' ? { documents, instances } : { keys }) };
}

function count(machine: StateMachine): UsageRow[] {
  const areas = new UsageAreas(machine);
  const leases = new Map<UsageArea, number>();
  const instances = new Map<Principal, number>();
  for (const { keys, owner, creator, ofMachine } of machine.allLeases) {
    if (ofMachine) continue;
    const user = owner ?? creator ?? ANONYMOUS;
    const seen = new Set<UsageArea>();
    for (const key of keys) {
      seen.add(areas.of(key));
      if (key.startsWith(REGISTRY_ROOT)) instances.set(user, (instances.get(user) ?? 0) + 1);
    }
    for (const area of seen) leases.set(area, (leases.get(area) ?? 0) + 1);
  }
  const ofAreas = areas.all.flatMap((area) => {
    const { scope, name, usage, memoryBytes } = area;
    const amounts = { ...storageAmounts(scope, usage), memoryBytes, leases: leases.get(area) ?? 0 };
    return usage.bytes > 0 ? { scope, name, amounts } : [];
  });
  const ofUsers = [...machine.auth.users.all(), { id: ANONYMOUS, name: '' }].map(({ id, name }) => {
    const held = machine.quotas.usageOfUser(id);
    const amounts = { ...held, memoryBytes: held.leases * LEASE_BYTES, instances: instances.get(id) ?? 0 };
    return { scope: id === ANONYMOUS ? 'anonymous' : 'user', name, amounts };
  });
  return [...ofAreas, ...ofUsers];
}
