import { fnv1a } from '../../base/hash.js';
import { parseObject } from '../../base/json/json-object.js';

/**
 * Identifies what an instance's probes test: its address, its port, and its own checks or else its service's. A result
 * carries this hash, which is never 0. The state machine compares it, so changing it needs a feature level.
 * @param instance the instance's stored record
 * @param serviceChecks see serviceChecksOf
 */
export function checkedTargetOf(instance: Uint8Array, serviceChecks: unknown): number {
  const { address, port, checks } = parseObject(instance) ?? {};
  return fnv1a(JSON.stringify([address, port, checks ?? serviceChecks])) || 1;
}

/** Returns the checks in a service's stored settings, in the form that checkedTargetOf hashes. */
export function serviceChecksOf(settings: Uint8Array): unknown {
  return parseObject(settings)?.checks;
}
