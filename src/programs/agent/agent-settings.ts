/** Reads the settings of Consul's own agent from definition files. Each is obeyed, or reported as ignored by name. */

import { isObject, type JsonObject } from '../../base/json/json-object.js';
import type { Address } from '../../base/settings/address.js';
import { parseGoDuration } from '../../foreign/consul/duration.js';
import { parseRecursor } from './recursor-address.js';

export interface AgentSettings {
  leavesOnTerminate?: boolean;
  /** The lists of all files, in order. */
  recursors?: readonly Address[];
  recursorTimeoutMs?: number;
  isRecursorOrderRandom?: boolean;
}

/** Reports a key that has no effect. */
export type Ignore = (key: string, reason: string) => void;

const maxRecursorTimeoutMs = 60_000;
const unsupported = 'the agent has no such setting';

/** The settings that have an equivalent, each with advice. */
const equivalents = new Map(
  Object.entries({
    'use --node': ['node_name'],
    'use --node-meta': ['node_meta'],
    'use --address': ['advertise_addr', 'bind_addr'],
    'use --http and --dns': ['client_addr', 'addresses', 'ports'],
    'use --endpoints': ['retry_join', 'start_join'],
    'use --enable-local-script-checks': ['enable_local_script_checks', 'enable_script_checks'],
    'use --log-level': ['log_level'],
    'use --token-file': ['acl'],
    'use --cacert and --cert': ['tls', 'ca_file', 'cert_file', 'key_file'],
    'set consul.datacenter on the members': ['datacenter'],
    'run "consul watch" against the agent instead': ['watches'],
  }).flatMap(([advice, keys]) => keys.map((key) => [key, advice] as const)),
);

/**
 * Adds a file's top-level keys, other than its definitions, to `settings`. An unusable DNS setting is no error, so that
 * existing files keep working.
 */
export function readSettings(file: JsonObject, settings: AgentSettings, ignore: Ignore): void {
  for (const [key, value] of Object.entries(file)) {
    if (key === 'leave_on_terminate') {
      if (typeof value !== 'boolean') throw new Error('"leave_on_terminate" must be true or false');
      settings.leavesOnTerminate = value;
    } else if (key === 'recursors') readRecursors([value ?? []].flat(), settings, ignore);
    else if (key === 'dns_config' && isObject(value)) readDnsConfig(value, settings, ignore);
    else ignore(key, equivalents.get(key) ?? unsupported);
  }
}

function readRecursors(entries: readonly unknown[], settings: AgentSettings, ignore: Ignore): void {
  const recursors = entries.flatMap((entry, at) => {
    const address = typeof entry === 'string' ? parseRecursor(entry) : undefined;
    if (!address) ignore(`recursors[${at}]`, 'expected a host or host:port; templates are not supported');
    return address ?? [];
  });
  settings.recursors = [...(settings.recursors ?? []), ...recursors];
}

function readDnsConfig(config: JsonObject, settings: AgentSettings, ignore: Ignore): void {
  for (const [key, value] of Object.entries(config)) {
    const name = `dns_config.${key}`;
    if (key === 'recursor_timeout') {
      const timeoutMs = (typeof value === 'string' && parseGoDuration(value)) || 0;
      if (timeoutMs > 0 && timeoutMs <= maxRecursorTimeoutMs) settings.recursorTimeoutMs = timeoutMs;
      else ignore(name, 'expected a duration of up to a minute, such as "2s"');
    } else if (key === 'recursor_strategy') {
      if (value === 'random' || value === 'sequential') settings.isRecursorOrderRandom = value === 'random';
      else ignore(name, 'expected "sequential" or "random"');
    } else ignore(name, unsupported);
  }
}
