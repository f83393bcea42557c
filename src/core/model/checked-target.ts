import { fnv1a } from '../../base/hash.js';
import type { JsonObject } from '../../base/json/json-object.js';

/**
 * Identifies what an instance's probes test: its address, its port, and its own checks or else its service's. A result
 * carries this hash, which is never 0. The state machine compares it, so changing it needs a feature level.
 * @param serviceChecks the `checks` field of the service's stored settings
 */
export function checkedTargetOf({ address, port, checks }: JsonObject, serviceChecks: unknown): number {
  return fnv1a(JSON.stringify([address, port, checks ?? serviceChecks])) || 1;
}
