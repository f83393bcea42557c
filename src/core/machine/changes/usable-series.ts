/** The number of usable instances of each service over time. */
import type { InstanceCounts, Stamp, UsablePoint } from '../../model/change-entry.js';
import type { Bounds } from '../bounds.js';
import type { Journal } from '../kv/journal.js';
import { isEvacuation, type ServiceTransition } from '../registry/instance-states.js';
import { FairLog } from './fair-log.js';

/** Changes in one direction share a point for this long. A reversal always starts a new one, so no dip is lost. */
const POINT_MS = 5_000;

export class UsableSeries {
  readonly points: FairLog<UsablePoint>;

  constructor(journal: Journal, bounds: Bounds) {
    this.points = new FairLog(journal, 'change/usable/', {
      capacity: () => bounds.usablePoints,
      weightOf: () => 1,
      sourceOf: ({ service }) => service,
      isCapped: () => true,
    });
  }

  /** @param isExpiry true if no command caused the transition */
  record(transition: ServiceTransition, { revision, atMs }: Omit<Stamp, 'id'>, isExpiry: boolean): void {
    const { namespace, service, before, after } = transition;
    if (before.usable === after.usable && before.failing === after.failing && before.instances === after.instances)
      return;
    const hasFallen = after.usable < before.usable || after.failing > before.failing;
    const worse = (hasFallen && !isEvacuation(transition) && isWorse(before, after, isExpiry)) || undefined;
    const last = this.points.newestOf(namespace, service);
    if (last && hasFallen === (last.fellFrom !== undefined) && Math.abs(atMs - last.atMs) < POINT_MS) {
      this.points.replace({ ...last, ...after, lastRevision: revision, worse: last.worse ?? worse });
      return;
    }
    const fellFrom = hasFallen ? before.usable : undefined;
    const point = { revision, atMs, namespace, service, ...after, fellFrom, lastRevision: revision, worse };
    this.points.append((id) => ({ id, ...point }));
  }
}

/** A planned change is not a failure, unless it leaves fewer than half of the instances usable. */
function isWorse(before: InstanceCounts, { usable, failing, instances }: InstanceCounts, isExpiry: boolean): boolean {
  return isExpiry || failing > before.failing || usable === 0 || usable * 2 < instances;
}
