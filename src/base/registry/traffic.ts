/**
 * Decides which instances of a service receive traffic, and how much. The client library and the xDS server both use
 * it, so that all clients behave alike. The steps are:
 *
 * 1. `preferred` selects instances by status and health.
 * 2. `newestPerAddress` removes duplicates.
 * 3. `splitByVersion` divides the traffic between versions.
 * 4. `splitByZone` divides each version's traffic between the caller's zone and the others.
 *
 * `trafficShares` combines steps 3 and 4 for clients that only take a weight per instance. `trafficPlan` runs all steps,
 * for the console and the CLI.
 */
import { defaultBalancingPolicy, isBalancingPolicyName, type PolicyName } from './balancing-policy.js';
import { conditionOf, isInService, type Vitals } from './condition.js';
import { type HasOrigin, isRemote } from './origin.js';

/** Panic threshold: health checks are ignored if less than this fraction of the instances is still in service. */
const panicThreshold = 0.5;

/** The overprovisioning factor. Traffic spills over once a zone's capacity is below an even share divided by this. */
const headroom = 1.4;

/** Outlier detection ejects instances that fail nearly all calls, until a third of the instances are ejected. */
export const outlierDetection = {
  intervalMs: 5_000,
  baseEjectionMs: 10_000,
  maxEjectionPercent: 33,
  failurePercent: 85,
  minInstances: 3,
  minRequests: 20,
} as const;

/** A gRPC status code that a service's retry policy may list. gRPC's xDS clients support no others (gRFC A44). */
export type RetryCode = 'UNAVAILABLE' | 'RESOURCE_EXHAUSTED' | 'INTERNAL' | 'DEADLINE_EXCEEDED' | 'CANCELLED';
export const retryCodes: readonly RetryCode[] = [
  'UNAVAILABLE',
  'RESOURCE_EXHAUSTED',
  'INTERNAL',
  'DEADLINE_EXCEEDED',
  'CANCELLED',
];

/** The backoff between attempts. These are the defaults of xDS, which has no setting for the multiplier. */
export const retryBackoff = { initialMs: 25, maxMs: 250, multiplier: 2 } as const;

/** One entry of a traffic split. */
export interface VersionShare {
  /** The `version` of the instances that receive this share. */
  readonly version: string;
  /** The percentage of all requests: 0 to 100, with at most two decimal places. */
  readonly percent: number;
}

/** The properties of an instance that determine its traffic. */
export interface Destination {
  readonly weight: number;
  readonly zone: string;
  readonly version: string;
}

/** The instances that receive one share of a split. */
export interface VersionGroup<T> {
  /** The version, or '' for the instances whose versions the split does not list. */
  readonly version: string;
  /** The fraction of all requests. It is above 0, and the shares of all groups add up to 1. */
  readonly share: number;
  /** Never empty. */
  readonly instances: readonly T[];
}

/**
 * Selects the instances that should receive traffic: those that are in service. If health checks have taken more than
 * half of them out, those are selected too (panic mode), because the checks are probably wrong and the remaining few
 * could not carry the load. An instance that has never passed carried no load, so it is selected only if none is in
 * service. Instances whose status is not UP are never selected.
 *
 * While a remote instance is healthy, there is a better choice than a doubtful instance, so only healthy ones are selected.
 * A SUSPECT remote instance may be alive, so it still keeps the failing ones out.
 */
export function preferred<Instance extends Vitals & HasOrigin>(
  instances: Iterable<Instance>,
): {
  readonly chosen: readonly Instance[];
  readonly panic: boolean;
} {
  const up: Instance[] = [];
  for (const instance of instances) if (instance.status === 'UP') up.push(instance);
  const isHealthy = (instance: Instance) => conditionOf(instance) === 'serving';
  if (up.some((instance) => isRemote(instance) && isHealthy(instance)))
    return { chosen: up.filter(isHealthy), panic: false };
  const inService = up.filter((instance) => isInService(conditionOf(instance)));
  if (inService.length === 0) return { chosen: up, panic: up.length > 0 };
  if (inService.some(isRemote)) return { chosen: inService, panic: false };
  const established = up.filter((instance) => conditionOf(instance) !== 'starting' && !instance.neverPassed);
  const panic = inService.length < established.length * panicThreshold;
  return { chosen: panic ? established : inService, panic };
}

/**
 * Returns the newest registration for each address. A restarted process is registered twice until its previous lease
 * expires.
 * @param addressOf Returns `host:port`, or undefined to skip the instance.
 */
export function newestPerAddress<T extends { readonly createRevision: number }>(
  instances: Iterable<T>,
  addressOf: (instance: T) => string | undefined,
): Map<string, T> {
  const newest = new Map<string, T>();
  for (const instance of instances) {
    const address = addressOf(instance);
    if (address === undefined) continue;
    if (instance.createRevision >= (newest.get(address)?.createRevision ?? 0)) newest.set(address, instance);
  }
  return newest;
}

/** Returns the percentage that a split leaves for the versions that it does not list. Negative if it exceeds 100. */
export function remainingPercent(split: readonly VersionShare[]): number {
  // Count hundredths of a percent, because sums such as 33.3 + 33.3 + 33.4 are inexact in floating point.
  return split.reduce((rest, { percent }) => rest - Math.round(percent * 100), 10_000) / 100;
}

/**
 * Groups instances by the share of the split that they receive, in the split's order, with unlisted versions last.
 * Instances that receive no traffic are omitted. A split never makes a service unavailable:
 * - The share of a version without instances goes to the unlisted versions, so that other canaries do not get more.
 * - If those have no instances or no share, the listed versions are scaled up in proportion.
 * - If no version with a share has instances, the unlisted versions get everything, or else the versions at 0%.
 */
export function splitByVersion<T extends Pick<Destination, 'version'>>(
  instances: readonly T[],
  split: readonly VersionShare[],
): VersionGroup<T>[] {
  if (instances.length === 0) return [];
  const listed = new Map(split.map(({ version }): [string, T[]] => [version, []]));
  const unlisted: T[] = [];
  for (const instance of instances) (listed.get(instance.version) ?? unlisted).push(instance);
  const groups = split
    .map(({ version, percent }) => ({ version, percent, instances: listed.get(version) ?? [] }))
    .filter((group) => group.percent > 0 && group.instances.length > 0);
  if (groups.length === 0) return [{ version: '', share: 1, instances: unlisted.length > 0 ? unlisted : instances }];
  if (unlisted.length > 0 && remainingPercent(split) > 0)
    groups.push({ version: '', percent: remainingPercent(groups), instances: unlisted });
  const total = groups.reduce((sum, { percent }) => sum + percent, 0);
  return groups.map(({ percent, ...group }) => ({ ...group, share: percent / total }));
}

/**
 * Returns the group that covers a point from 0 to 1. With a hash as the point, a key or a client keeps its version, and
 * raising the first version's share moves none away from that version. pick_first applies a split this way, per client.
 */
export function groupAt<Group extends { readonly share: number }>(
  groups: readonly Group[],
  point: number,
): Group | undefined {
  let end = 0;
  for (const group of groups) {
    end += group.share;
    if (point < end) return group;
  }
  return groups.at(-1);
}

/** Returns the weight that a policy gives an instance. */
export function weightUnder(policy: PolicyName, weight: number): number {
  return policy === 'round_robin' ? 1 : weight;
}

/** Returns the zone to balance by. A remote instance is never in the caller's zone, even if both regions use its name. */
export function balancingZoneOf(instance: HasOrigin & Pick<Destination, 'zone'>): string {
  return isRemote(instance) ? `${instance.origin?.name}/${instance.zone}` : instance.zone;
}

/**
 * Separates the instances in the caller's zone from the others. `localShare` is the fraction of requests (0 to 1) that
 * stay in the zone. Assuming that all zones generate similar load, a zone with at least 1/1.4 of an even share of the
 * capacity keeps all its traffic. Below that, requests spill over in proportion, except with pick_first.
 * @param zone The caller's zone. If it is empty, all instances count as local.
 */
export function splitByZone<T extends Pick<Destination, 'weight' | 'zone'>>(
  instances: readonly T[],
  zone: string,
  policy: PolicyName,
): { readonly local: readonly T[]; readonly remote: readonly T[]; readonly localShare: number } {
  if (zone === '') return { local: instances, remote: [], localShare: 1 };
  const local = instances.filter((instance) => instance.zone === zone);
  const remote = instances.filter((instance) => instance.zone !== zone);
  if (local.length === 0) return { local, remote, localShare: 0 };
  if (policy === 'pick_first') return { local, remote, localShare: 1 };
  const zones = new Set(instances.map((instance) => instance.zone)).size;
  const localShare = Math.min(1, (headroom * totalWeight(local, policy) * zones) / totalWeight(instances, policy));
  return { local, remote, localShare };
}

/** An instance's part of one caller's traffic. */
export interface TrafficShare<T> {
  readonly instance: T;
  /** The `version` of the instance's group. */
  readonly group: string;
  /** True if the instance is in the caller's zone, or the caller has no zone. */
  readonly local: boolean;
  /** True if the instance is in another zone and only receives requests while the local instances are unreachable. */
  readonly standby: boolean;
  /** The fraction of all requests. For a standby instance, its fraction after a failover. Always above 0. */
  readonly share: number;
}

/**
 * Returns each instance's part of the traffic of a caller in `zone`.
 * @param groups The result of `splitByVersion`.
 */
export function trafficShares<T extends Destination>(
  groups: readonly VersionGroup<T>[],
  zone: string,
  policy: PolicyName,
): TrafficShare<T>[] {
  return groups.flatMap(({ version: group, share, instances }) => {
    const divide = (among: readonly T[], part: number, local: boolean, standby: boolean) => {
      const perWeight = (share * part) / totalWeight(among, policy);
      return among.map((instance) => {
        return { instance, group, local, standby, share: perWeight * weightUnder(policy, instance.weight) };
      });
    };
    const { local, remote, localShare } = splitByZone(instances, zone, policy);
    const standby = localShare === 1;
    return [...divide(local, localShare, true, false), ...divide(remote, standby ? 1 : 1 - localShare, false, standby)];
  });
}

/** The properties of an instance that a traffic plan needs. */
export interface Candidate extends Vitals, HasOrigin, Destination {
  readonly address: string;
  readonly port: number;
  readonly createRevision: number;
}

/** Why an eligible instance has no share. */
export const exclusionTexts = {
  split: 'the traffic split gives its version no share',
  port: 'it has no main port',
} as const;

/** An instance's part of the traffic. An instance with no share and no reason is left out by its status or health. */
export interface Allotment<T> {
  readonly share: number;
  /** The newer instance that has this one's address. */
  readonly replacedBy?: T;
  readonly excludedBy?: keyof typeof exclusionTexts;
}

export interface TrafficPlan<T> {
  readonly panic: boolean;
  of(instance: T): Allotment<T>;
}

/** Returns each instance's part of the traffic of a caller without a zone. */
export function trafficPlan<T extends Candidate>(
  instances: Iterable<T>,
  { policy, routing }: { readonly policy: string; readonly routing?: { readonly split: readonly VersionShare[] } },
): TrafficPlan<T> {
  const { chosen, panic } = preferred(instances);
  const newest = newestPerAddress<T>(chosen, mainAddressOf);
  // If no instance has a main port, consumers must be using named ports.
  const groups = splitByVersion(newest.size > 0 ? [...newest.values()] : chosen, routing?.split ?? []);
  const allotments = new Map<T, Allotment<T>>();
  for (const { instance, share } of trafficShares(
    groups,
    '',
    isBalancingPolicyName(policy) ? policy : defaultBalancingPolicy,
  ))
    allotments.set(instance, { share });
  for (const instance of chosen) {
    if (allotments.has(instance)) continue;
    const holder = newest.get(mainAddressOf(instance) ?? '');
    if (holder && holder !== instance) allotments.set(instance, { share: 0, replacedBy: holder });
    else allotments.set(instance, { share: 0, excludedBy: holder || newest.size === 0 ? 'split' : 'port' });
  }
  return { panic, of: (instance) => allotments.get(instance) ?? { share: 0 } };
}

export function mainAddressOf({ address, port }: Pick<Candidate, 'address' | 'port'>): string | undefined {
  return port === 0 ? undefined : `${address}:${port}`;
}

/** Formats a fraction as a percentage. Only none and all are shown as 0% and 100%. */
export function formatShare(share: number): string {
  const percent = Number((share * 100).toFixed(1));
  if (percent === 0 && share > 0) return '<0.1%';
  return percent === 100 && share < 1 - 1e-9 ? '>99.9%' : `${percent}%`;
}

function totalWeight(instances: readonly Pick<Destination, 'weight'>[], policy: PolicyName): number {
  return instances.reduce((sum, { weight }) => sum + weightUnder(policy, weight), 0);
}
