/** The number of usable instances of each service over time. */
import type { EntryStamp, InstanceCounts, UsablePoint } from '../../model/change-entry.js';
import type { Bounds } from '../bounds.js';
import type { Journal } from '../kv/journal.js';
import { isEvacuation, type ServiceTransition } from '../registry/instance-states.js';
import { FairLog } from './fair-log.js';
import { causeOf, type FallCause, isImpaired } from './falls.js';

/** Changes in one direction share a point for this long. A reversal always starts a new one, so no dip is lost. */
const POINT_MS = 5_000;

/**
 * The bits of a point's mark. The record does not say why instances left, so only a member that has applied the change
 * since it started knows that.
 */
const Mark = { observed: 1, lost: 2, impaired: 4 } as const;
/**
 * The bits above those hold the position in `causes` of the reason why the service has no instances. Only queries need
 * it, so a loaded point has none until a query first yields it.
 */
const CAUSE_SHIFT = 3;
const causes = [undefined, 'failure', 'unknown', 'planned'] as const;

/** Selects services by their newest point. `goneBy` is set if no instance is left, once the cause has been looked up. */
export type PointFilter = (atMs: number, isImpaired: boolean, goneBy: FallCause | undefined) => boolean;

/** The cause of a transition: no command, a command that reports a failure, or any other. */
export type TransitionTrigger = 'expiry' | 'failure' | 'request';

export class UsableSeries {
  readonly points: FairLog<UsablePoint>;

  /** @param wasDeregistered whether an entry of the log shows that a request removed the point's instances */
  constructor(
    journal: Journal,
    prefix: 'change/usable/',
    bounds: Bounds,
    private readonly wasDeregistered: (point: UsablePoint) => boolean,
  ) {
    this.points = new FairLog(journal, prefix, {
      capacity: () => bounds.usablePoints,
      bytesPerWeight: 100,
      weightOf: () => 1,
      sourceOf: ({ service }) => service,
      isCapped: () => true,
      markOf: impairedMarkOf,
    });
  }

  /** Yields the newest point of each service, newest first. The iteration stays valid while the log changes. */
  *current(filter: PointFilter, isWanted: (namespace: string) => boolean): Iterable<UsablePoint> {
    const newest = this.points.newestOfEach(
      (atMs, mark) => filter(atMs, (mark & Mark.impaired) !== 0, causes[mark >> CAUSE_SHIFT]),
      isWanted,
    );
    for (const point of newest) {
      const mark = this.points.markOf(point.id);
      if (point.instances === 0 && mark >> CAUSE_SHIFT === 0) this.mark(point, mark);
      yield point;
    }
  }

  /** @param points those of one service, newest first */
  causeOf(points: readonly UsablePoint[]): FallCause | undefined {
    return causeOf(points, (point) => {
      const mark = this.points.markOf(point.id);
      if (mark & Mark.lost) return 'failure';
      return mark & Mark.observed || (point.worse && this.wasDeregistered(point)) ? 'planned' : 'unknown';
    });
  }

  record(transition: ServiceTransition, { revision, atMs }: Omit<EntryStamp, 'id'>, trigger: TransitionTrigger): void {
    const { namespace, service, before, after } = transition;
    if (before.usable === after.usable && before.failing === after.failing && before.instances === after.instances)
      return;
    const hasFallen = after.usable < before.usable || after.failing > before.failing;
    const worse = (hasFallen && !isEvacuation(transition) && isWorse(before, after, trigger === 'expiry')) || undefined;
    const isLost =
      trigger !== 'request' &&
      transition.instances.some((each) => !each.after && each.before?.condition !== 'withdrawn');
    const lost = isLost ? Mark.lost : 0;
    const last = this.points.newestOf(namespace, service);
    if (last && hasFallen === (last.fellFrom !== undefined) && Math.abs(atMs - last.atMs) < POINT_MS) {
      const merged = { ...last, ...after, lastRevision: revision, worse: last.worse ?? worse };
      this.points.replace(merged);
      this.mark(merged, (this.points.markOf(last.id) & (Mark.observed | Mark.lost)) | lost);
      return;
    }
    const fellFrom = hasFallen ? before.usable : undefined;
    const point = { revision, atMs, namespace, service, ...after, fellFrom, lastRevision: revision, worse };
    this.mark(
      this.points.append((id) => ({ id, ...point })),
      Mark.observed | lost,
    );
  }

  /** Marks a service's newest point. */
  private mark(point: UsablePoint, removal: number): void {
    const { id, namespace, service, instances } = point;
    const mark = removal | impairedMarkOf(point);
    this.points.setMark(id, mark);
    if (instances > 0) return;
    const cause = this.causeOf([...this.points.allOf(namespace, service)]) ?? 'planned';
    this.points.setMark(id, mark | (causes.indexOf(cause) << CAUSE_SHIFT));
  }
}

function impairedMarkOf(point: UsablePoint): number {
  return isImpaired(point) ? Mark.impaired : 0;
}

/** A planned change is not a failure, unless it leaves fewer than half of the instances usable. */
function isWorse(before: InstanceCounts, { usable, failing, instances }: InstanceCounts, isExpiry: boolean): boolean {
  return isExpiry || failing > before.failing || usable === 0 || usable * 2 < instances;
}
