/**
 * Consul is stricter about files than about API requests, and so is the agent. A misspelled `check` would otherwise
 * register a service that is always healthy.
 */
import type { JsonObject } from '../../base/json-object.js';
import { agentCheckFields, serviceFields } from '../../protocols/consul/definitions.js';
import { duration, folded } from '../../protocols/consul/json-body.js';

const scopeKeys = ['token', 'namespace', 'partition'];
/** Consul accepts these keys, and members ignore them with a warning. */
const unusedServiceKeys = ['connect', 'proxy', 'socket_path', 'ports', 'locality'];
const unusedCheckKeys = ['shell', 'os_service', 'output_max_size'];

const knownKeys = {
  service: new Set([...Object.keys(serviceFields), 'check', 'checks', ...scopeKeys, ...unusedServiceKeys].map(folded)),
  check: new Set([...Object.keys(agentCheckFields), ...scopeKeys, ...unusedCheckKeys].map(folded)),
};
const durationKeys = new Set(
  Object.entries(agentCheckFields).flatMap(([key, schema]) => (schema === duration ? [folded(key)] : [])),
);

/** @throws Error for an unknown key, or for a duration without a unit, which the API would read as nanoseconds */
export function validateKeys(kind: keyof typeof knownKeys, definition: JsonObject): void {
  for (const [key, value] of Object.entries(definition)) {
    const name = JSON.stringify(key);
    if (!knownKeys[kind].has(folded(key))) throw new Error(`unknown key ${name} in a ${kind}: correct or remove it`);
    if (durationKeys.has(folded(key)) && typeof value === 'number')
      throw new Error(`${name} must be a string with a unit, such as "${value}s"`);
  }
}
