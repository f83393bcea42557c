/** Load balancing policies. */

/**
 * The load balancing policies:
 * - `pick_first` uses one instance while it is reachable.
 * - `round_robin` uses each instance in turn.
 * - `weighted_round_robin` uses each instance in proportion to its weight.
 * - `least_request` draws two instances by weight and picks the one with fewer in-flight requests relative to its
 * weight (Mitzenmacher, "The Power of Two Choices", 2001).
 * - `consistent_hash` sends all requests with the same key to one instance, unless that instance is overloaded
 * (Mirrokni, Thorup and Zadimoghaddam, "Consistent Hashing with Bounded Loads", 2018).
 */
export const balancingPolicyNames = [
  'pick_first',
  'round_robin',
  'weighted_round_robin',
  'least_request',
  'consistent_hash',
] as const;
/** The name of a load balancing policy. */
export type PolicyName = (typeof balancingPolicyNames)[number];

/** The policy for services whose settings do not specify one. */
export const defaultBalancingPolicy: PolicyName = 'weighted_round_robin';

const names: ReadonlySet<string> = new Set(balancingPolicyNames);

export function isBalancingPolicyName(name: string): name is PolicyName {
  return names.has(name);
}
