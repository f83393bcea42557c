/**
 * Nothing runs the checks of a service that was imported from Consul, so its status is only as recent as the import. A
 * TTL check, which the import renews, keeps it from passing forever.
 */
import { limits } from '../../base/limits.js';
import type { CheckRecord } from './agent-record.js';

export function expiryCheckId(serviceId: string): string {
  return `_imported:${serviceId}`;
}

export function expiryCheck(serviceId: string, now: number): CheckRecord {
  return {
    id: expiryCheckId(serviceId),
    name: 'Imported from Consul',
    status: 'passing',
    output: 'this is a copy; register the service in this cluster, or run "quorate import --from-consul" again',
    definition: { ttlMs: limits.importedCopyMs },
    changedAtMs: now,
  };
}
