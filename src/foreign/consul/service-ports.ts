/** The `Ports` of a service, which Consul accepts instead of `Port` since version 1.22. */
import type * as z from 'zod';
import { limits } from '../../base/limits.js';
import type { ServicePort } from '../../core/model/agent-record.js';
import { isPortName } from '../../core/model/validate.js';
import { consulError } from './error.js';
import { flag, integer, listOf, struct, text } from './json-body.js';

export const portsField = listOf(struct({ Name: text, Port: integer, Default: flag }));

/**
 * Returns the main port of a registration, and its `Ports`. Consul rejects every `Port` beside `Ports`. We accept the
 * default port, because Consul's responses have both, and imports send them on.
 * @throws QuorateError 400
 */
export function servicePorts(
  given: number,
  entries: z.output<typeof portsField> = [],
): { readonly port: number; readonly ports: readonly ServicePort[] } {
  for (const port of [given, ...entries.map(({ Port = 0 }) => Port)])
    if (port < 0 || port > 65_535) throw consulError(400, `Invalid port ${port}`);
  if (entries.length === 0) return { port: given, ports: [] };
  const invalid = (reason: string) => consulError(400, `Validation failed: ${reason}`);
  const names = new Set<string>();
  const ports = entries.map(({ Name: name = '', Port: port = 0, Default }): ServicePort => {
    if (name.trim() === '') throw invalid('Ports.Name cannot be empty');
    if (port === 0) throw invalid('Ports.Port must be greater than zero');
    if (names.has(name)) throw invalid(`Ports.Name ${JSON.stringify(name)} has to be unique`);
    names.add(name);
    return { name, port, ...(Default && { isDefault: true }) };
  });
  const [main, second] = ports.filter(({ isDefault }) => isDefault);
  if (!main) throw invalid('One of the Ports must be marked as Default');
  if (second) throw invalid('Only one port can be marked as default');
  if (given !== 0 && given !== main.port) throw invalid('Cannot set both Port and Ports');
  return { port: main.port, ports };
}

/**
 * Returns the instance's named ports. Consul allows any number of ports with any names, so a name is converted, and
 * left out if that would take the name of another port.
 */
export function namedPortsOf(ports: readonly ServicePort[] = []): Record<string, number> {
  const given = new Set(ports.map(({ name }) => name));
  const named = new Map<string, number>();
  for (const { name, port, isDefault } of ports) {
    if (isDefault || named.size === limits.portsPerInstance) continue;
    const converted = name.toLowerCase().replace(/[^a-z0-9-]+/g, '-');
    const isTaken = named.has(converted) || (converted !== name && given.has(converted));
    if (isPortName(converted) && !isTaken) named.set(converted, port);
  }
  return Object.fromEntries(named);
}
