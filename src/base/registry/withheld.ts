/**
 * Applies a traffic split to the consumers that get only a list: DNS, Consul, Eureka, Nacos and Kubernetes. They cannot
 * follow percentages, so their lists omit the instances that the split gives no traffic at all. These are *withheld*.
 */
import type { Vitals } from './condition.js';
import type { HasOrigin } from './origin.js';
import { type Destination, preferred, remainingPercent, splitByVersion, type VersionShare } from './traffic.js';

const none: ReadonlySet<string> = new Set();

/**
 * Returns the versions that have no share, and get no traffic as a fallback either.
 * @param instances all instances of one service
 */
export function withheldVersions(
  instances: Iterable<Vitals & HasOrigin & Pick<Destination, 'version'>>,
  split: readonly VersionShare[],
): ReadonlySet<string> {
  if (split.length === 0) return none;
  const all = [...instances];
  const { chosen } = preferred(all);
  const versions = new Set(all.map(({ version }) => version));
  for (const group of splitByVersion(chosen.length > 0 ? chosen : all, split))
    for (const { version } of group.instances) versions.delete(version);
  // A version that has a share stays listed while it is unhealthy, as it does without a split.
  const percents = new Map(split.map(({ version, percent }) => [version, percent]));
  const rest = remainingPercent(split);
  return new Set([...versions].filter((version) => (percents.get(version) ?? rest) <= 0));
}

/**
 * Removes the withheld instances from the result of a query, unless they are its only instances or its only usable ones.
 * So a query can ask for them, as by a tag, and a split never makes a service unavailable.
 */
export function omitWithheld<T>(
  matches: readonly T[],
  isWithheld: (match: T) => boolean,
  isUsable: (match: T) => boolean,
): readonly T[] {
  if (!matches.some(isWithheld)) return matches;
  const others = matches.filter((match) => !isWithheld(match));
  return others.length === 0 || (!others.some(isUsable) && matches.some(isUsable)) ? matches : others;
}
