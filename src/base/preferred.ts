/** With fewer passing ones than this part of those that are up, the health checks are not believed. */
const panicBelow = 0.5;

/**
 * The instances to call: those that are up and pass their checks. When these are fewer than half of those that are up, all that are up: that so
 * many should have failed is less likely than that the checks err, and the few could not carry the load. Never one that drains, starts or is down.
 */
export function preferred<Instance extends { readonly status: string; readonly health: string }>(
  instances: Iterable<Instance>,
): {
  readonly chosen: readonly Instance[];
  readonly panic: boolean;
} {
  const up: Instance[] = [];
  for (const instance of instances) if (instance.status === 'UP') up.push(instance);
  const passing = up.filter(({ health }) => health === 'PASSING');
  const panic = passing.length < up.length * panicBelow;
  return { chosen: panic ? up : passing, panic };
}
