/** Panic threshold: health checks are ignored if less than this fraction of the UP instances is passing. */
const panicThreshold = 0.5;

/**
 * Selects the instances that should receive traffic: those that are UP and pass their health checks. If fewer than half
 * of the UP instances pass, all UP instances are selected (panic mode), because the checks are probably wrong and the
 * remaining few could not carry the load. Draining, starting and down instances are never selected.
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
  const panic = passing.length < up.length * panicThreshold;
  return { chosen: panic ? up : passing, panic };
}
