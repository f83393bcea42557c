/**
 * Consul is stricter about files than about API requests, and so is the agent. A misspelled `check` would otherwise
 * register a service that is always healthy.
 */
import { isObject, type JsonObject } from '../../base/json/json-object.js';
import { agentCheckFields, serviceFields } from '../../foreign/consul/definitions.js';
import { ignoredFields } from '../../foreign/consul/ignored-fields.js';
import { duration, folded } from '../../foreign/consul/json-body.js';
import type { Ignore } from './agent-settings.js';

const scopeKeys = ['token', 'namespace', 'partition'];
/** Consul accepts these keys, but they have no effect here. */
const unusedServiceKeys = ['connect', 'proxy', 'socket_path', 'locality'];
const unusedCheckKeys = ['shell', 'os_service', 'output_max_size'];
const inheritedKeys = ['token', 'namespace', 'serviceid'];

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

/**
 * Reports the keys of a valid definition that have no effect. Members log some of them too, but the author of a file
 * reads the agent's log.
 * @param body the request that registers the definition
 * @param checks the checks inside a service
 */
export function reportUnusedKeys(
  kind: keyof typeof knownKeys,
  body: string,
  definition: JsonObject,
  checks: readonly JsonObject[],
  ignore: Ignore,
): void {
  for (const { field, sentAs, reason } of ignoredFields(`agent/${kind}/register`, JSON.parse(body)))
    ignore(`${kind}.${field.replace(/\w+$/, '').replace('Checks.', 'check.').toLowerCase()}${sentAs}`, reason);
  const report = (path: string, object: unknown, isUnused: (key: string) => boolean, reason: string): void => {
    for (const [key, value] of Object.entries(isObject(object) ? object : {}))
      if (value && isUnused(folded(key))) ignore(`${path}.${key}`, reason);
  };
  const reportUnknown = (path: string, object: unknown, ...known: string[]) =>
    report(path, object, (key) => !known.includes(key), 'unknown key');
  for (const check of checks)
    report(
      'service.check',
      check,
      (key) => inheritedKeys.includes(key),
      'a check inside a service takes it from there',
    );
  for (const check of kind === 'check' ? [definition] : checks)
    report('check', check, (key) => key === 'localscript', 'specify the command in "args"');
  if (kind === 'check' && !valueAt(definition, 'serviceid'))
    report(kind, definition, (key) => key === 'deregistercriticalserviceafter', 'the check has no service_id');
  reportUnknown('service.weights', valueAt(definition, 'weights'), 'passing', 'warning');
  for (const port of [valueAt(definition, 'ports')].flat())
    reportUnknown('service.ports', port, 'name', 'port', 'default');
  for (const [tag, address] of Object.entries(valueAt(definition, 'taggedaddresses') ?? {}))
    reportUnknown(`service.tagged_addresses.${tag}`, address, 'address', 'port');
}

function valueAt(object: JsonObject, foldedKey: string): unknown {
  return Object.entries(object).find(([key]) => folded(key) === foldedKey)?.[1];
}
