/** The vocabulary of the usage report, shared by the members, the client and the console. */
import { amountsOf, type QuotaLimits, quotaResources } from './quotas.js';

export const usageMeasures = [
  'memoryBytes',
  'diskBytes',
  'historyBytes',
  'keys',
  'documents',
  'instances',
  'leases',
  'sessions',
  'proposals',
  'watches',
  'connections',
  'requestsPerSecond',
  'writesPerSecond',
] as const;
/** Something that the usage report measures. */
export type UsageMeasure = (typeof usageMeasures)[number];

/** An amount for each measure. A measure is absent if it is not tracked for the owner. */
export type UsageAmounts = { readonly [Measure in UsageMeasure]?: number | undefined };

/** One source's amounts for one owner. Members send these to each other. */
export interface UsageRow {
  readonly scope: string;
  readonly name: string;
  readonly amounts: UsageAmounts;
}

/** The resource usage of one namespace, key prefix or user. */
export interface OwnerUsage {
  /** `namespace`, `prefix`, `other` (raw keys without a listed prefix), `user` or `anonymous`. */
  readonly scope: string;
  readonly name: string;
  /** The totals for the cluster. */
  readonly totals: UsageAmounts;
  /** The limits that apply, including defaults. */
  readonly limits: QuotaLimits;
  /** The amounts that count toward those limits. For a limit that applies per member, that of the busiest member. */
  readonly used: QuotaLimits;
}

export const usageGroups = ['namespace', 'prefix', 'user'] as const;
/** A section of the usage report. */
export type UsageGroup = (typeof usageGroups)[number];

export function groupOf({ scope }: Pick<OwnerUsage, 'scope'>): UsageGroup {
  if (scope === 'namespace') return scope;
  return scope === 'prefix' || scope === 'other' ? 'prefix' : 'user';
}

/** Returns an owner's name for display. */
export function ownerLabel({ scope, name }: Pick<OwnerUsage, 'scope' | 'name'>): string {
  if (scope === 'other' || scope === 'anonymous') return `(${scope})`;
  return name === '' ? '(all keys)' : name;
}

/** Converts a decoded message to a plain object. */
export function ownerUsageOf(
  message: Pick<OwnerUsage, 'scope' | 'name'> & {
    readonly totals: UsageAmounts | null;
    readonly limits: QuotaLimits | null;
    readonly used: QuotaLimits | null;
  },
): OwnerUsage {
  const { scope, name, totals, limits, used } = message;
  return { scope, name, totals: measuresOf(totals), limits: amountsOf(limits), used: amountsOf(used) };
}

function measuresOf(source: UsageAmounts | null | undefined): UsageAmounts {
  return Object.fromEntries(
    usageMeasures.flatMap((each) => (source?.[each] === undefined ? [] : [[each, source[each]]])),
  );
}

/** The fraction of a limit from which its owner counts as near it. */
export const nearQuotaShare = 0.8;

/** Orders the owners that are near a quota before the others, the fullest first. */
export function nearQuotaFirst(a: OwnerUsage, b: OwnerUsage): number {
  return nearestShare(b) - nearestShare(a);
}

/** Returns the largest fraction of a limit that the owner uses, up to 1, or 0 if it is near none. */
function nearestShare({ limits, used }: OwnerUsage): number {
  const shares = quotaResources.map((resource) => {
    const [max, amount = 0] = [limits[resource], used[resource]];
    return max === undefined ? 0 : amount >= max ? 1 : amount / max;
  });
  const share = Math.max(...shares);
  return share >= nearQuotaShare ? share : 0;
}
