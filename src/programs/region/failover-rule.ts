/**
 * Decides when a service fails over and back, and to which instances. The functions are pure, so that a simulator can
 * drive them. See docs/reference/region-sync.md.
 */
import { type Capacity, capacityOf } from '../../base/registry/capacity.js';
import { conditionOf, type Vitals } from '../../base/registry/condition.js';
import { type HasOrigin, isRemote } from '../../base/registry/origin.js';
import { hasRecovered, type SelfPreservationSettings } from '../../base/registry/self-preservation.js';
import { type Destination, preferred, splitByVersion, type VersionShare } from '../../base/registry/traffic.js';

const never = Number.POSITIVE_INFINITY;
const maxWeight = 10_000;

export interface Observation {
  /** The service's instances in the local cluster, including the copies. */
  readonly instances: Iterable<Vitals & HasOrigin>;
  readonly guard: SelfPreservationSettings;
  readonly nowMs: number;
  readonly failbackMs: number;
}

export interface FailoverState {
  /**
   * - `down`: no local instance is healthy.
   * - `degraded`: too few are.
   * - `recovering`: enough are, but the copies stay until that has lasted.
   */
  readonly phase: 'normal' | 'down' | 'degraded' | 'recovering';
  readonly healthy: number;
  readonly hasCopies: boolean;
  /** The number of instances before the failure. The registry cannot tell, because a failover ends self-preservation. */
  readonly size: number;
  /** The number of healthy instances before the latest series of losses, and the time of the last loss. */
  readonly peak: number;
  readonly fellAtMs: number;
  /** Since when the listed instances have shown no failure, however few they are. */
  readonly stableSinceMs: number;
  readonly recoveredSinceMs: number;
  /** When time alone may change the phase. */
  readonly dueAtMs: number;
}

export const initialState: FailoverState = {
  phase: 'normal',
  healthy: 0,
  hasCopies: false,
  size: 0,
  peak: 0,
  fellAtMs: Number.NEGATIVE_INFINITY,
  stableSinceMs: never,
  recoveredSinceMs: never,
  dueAtMs: never,
};

/** Call this for every change, so that even a short failure restarts the wait for failback, and at `dueAtMs`. */
export function observe(last: FailoverState, { instances, guard, nowMs, failbackMs }: Observation): FailoverState {
  const capacity = capacityOf(instances);
  const { healthy, remote } = capacity;
  const hasCopies = remote > 0;
  const wasFailing = last.phase === 'down' || last.phase === 'degraded';
  const isInFailover = wasFailing || hasCopies;
  const isFailing = showsFailure(capacity, guard);

  const peak = Math.max(healthy, nowMs - last.fellAtMs < guard.windowMs ? last.peak : last.healthy);
  const fellAtMs = healthy < last.healthy ? nowMs : last.fellAtMs;
  // Only the first count is kept, because a crash loop adds a dead instance with every restart.
  const size = Math.max(peak, capacity.replaced, isInFailover && last.size > 0 ? last.size : capacity.established);

  const stableSinceMs = isFailing ? never : Math.min(last.stableSinceMs, nowMs);
  // The service may be smaller for good. If it already has most of the instances, a failback at most doubles their load.
  const acceptedAtMs = healthy > remote ? stableSinceMs + guard.holdMs : never;
  const isShort = isInFailover && !hasRecovered(guard, healthy, size) && nowMs < acceptedAtMs;
  const recoveredSinceMs = isFailing || isShort ? never : Math.min(last.recoveredSinceMs, nowMs);

  const state = { healthy, hasCopies, size, peak, fellAtMs, stableSinceMs, recoveredSinceMs };
  if (healthy === 0) return { ...state, phase: 'down', dueAtMs: never };
  if (isFailing || isShort) return { ...state, phase: 'degraded', dueAtMs: acceptedAtMs };
  const dueAtMs = recoveredSinceMs + failbackMs;
  if (hasCopies && nowMs < dueAtMs) return { ...state, phase: 'recovering', dueAtMs };
  return { ...state, phase: 'normal', dueAtMs: never };
}

/** Returns true if no local instance is healthy, or the local ones alone are in panic mode or self-preservation. */
function showsFailure({ healthy, preserved, established, panic }: Capacity, guard: SelfPreservationSettings): boolean {
  return healthy === 0 || panic || (preserved > 0 && !hasRecovered(guard, healthy, established));
}

export interface SourceSettings {
  readonly guard: SelfPreservationSettings;
  readonly split: readonly VersionShare[];
}

export interface Offer<Instance> {
  /** The instances to copy, each with the weight of its copy. */
  readonly weights: ReadonlyMap<Instance, number>;
  /** The instances that only self-preservation keeps in service. They keep their copies, but get no new ones. */
  readonly preserved: readonly Instance[];
  /** Why the source cannot take another region's traffic. */
  readonly obstacle: string | undefined;
}

/** Selects the source's own instances that get traffic there. Copying its copies would make a two-way sync loop. */
export function offerOf<Instance extends Vitals & HasOrigin & Pick<Destination, 'weight' | 'version'>>(
  instances: Iterable<Instance>,
  { guard, split }: SourceSettings,
): Offer<Instance> {
  const all = [...instances];
  const groups = splitByVersion(preferred(all).chosen, split);
  const total = totalWeight(groups.flatMap((group) => group.instances));
  const weights = new Map<Instance, number>();
  const preserved: Instance[] = [];
  for (const group of groups) {
    // The split is not copied, so the weights carry it.
    const scale = (group.share * total) / totalWeight(group.instances);
    for (const each of group.instances.filter((instance) => !isRemote(instance))) {
      const condition = conditionOf(each);
      if (condition === 'serving') weights.set(each, Math.min(maxWeight, Math.round(each.weight * scale) || 1));
      else if (condition === 'preserved') preserved.push(each);
    }
  }
  const hasShare = ({ version }: Instance) => split.find((each) => each.version === version)?.percent !== 0;
  const splitObstacle = [...weights.keys()].some(hasShare) ? undefined : 'its healthy versions have a split of 0%';
  return { weights, preserved, obstacle: obstacleOf(capacityOf(all), guard) ?? splitObstacle };
}

function obstacleOf(capacity: Capacity, guard: SelfPreservationSettings): string | undefined {
  const { healthy, established, replaced } = capacity;
  if (healthy === 0) return 'it has no healthy instance';
  if (!showsFailure(capacity, guard) && hasRecovered(guard, healthy, replaced)) return undefined;
  return `it has only ${healthy} of ${Math.max(established, replaced)} instances healthy`;
}

function totalWeight(instances: readonly Pick<Destination, 'weight'>[]): number {
  return instances.reduce((sum, { weight }) => sum + weight, 0);
}

/**
 * Returns true if callers should get the offered instances. A degraded service does not start to load a source that is
 * degraded too. Without any healthy local instance, the source's are the best that exist.
 */
export function shouldList({ phase, hasCopies }: FailoverState, { obstacle }: Offer<unknown>): boolean {
  return phase === 'degraded' ? hasCopies || obstacle === undefined : phase !== 'normal';
}
