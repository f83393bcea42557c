/**
 * The registry's one health rule. Every reader of instances derives its view from the condition.
 *
 * The state machine uses it too, so changing a result requires a feature level (src/base/levels.ts).
 */

/**
 * - `serving`: the instance is UP, its lease is alive, and any checks pass.
 * - `preserved`: its lease has expired, but self-preservation keeps it in service.
 * - `starting`: it is not ready yet, or its checks have no result yet.
 * - `failed`: a check fails, or the instance reports that it is DOWN.
 * - `withdrawn`: it is out of service on purpose, through a drain or an operator's override.
 */
export type InstanceCondition = 'serving' | 'preserved' | 'starting' | 'failed' | 'withdrawn';

/** The fields of an instance that determine its condition, with enum values by name. */
export interface Vitals {
  /** The effective status, which is the worse of the instance's own and any override. */
  readonly status: string;
  readonly health: string;
  /** Truthy if an operator has overridden the status. */
  readonly mark?: unknown;
  /** True if the checks fail and have never passed, as when the program is not listening yet. */
  readonly neverPassed?: boolean | undefined;
}

/** An unknown status or health counts as failed. */
export function conditionOf({ status, health, mark: override }: Vitals): InstanceCondition {
  if (status !== 'UP') {
    if (override || status === 'DRAINING') return 'withdrawn';
    return status === 'STARTING' ? 'starting' : 'failed';
  }
  if (health === 'PASSING') return 'serving';
  if (health === 'SUSPECT') return 'preserved';
  return health === 'UNCHECKED' ? 'starting' : 'failed';
}

/** Whether an instance in this condition should receive requests. */
export function isInService(condition: InstanceCondition): boolean {
  switch (condition) {
    case 'serving':
    case 'preserved':
      return true;
    case 'starting':
    case 'failed':
    case 'withdrawn':
      return false;
  }
}
