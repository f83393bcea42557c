/** Derives an entry for each service whose evacuation starts or ends. A request that never starts has none. */
import { decodeJson } from '../../../base/bytes.js';
import type { NewEntry } from '../../model/change-entry.js';
import { covers, type EvacuationRecord } from '../../model/evacuation.js';
import { EVACUATION_ROOT } from '../../model/registry-keys.js';
import type { Parts } from '../parts.js';
import type { KeyChange } from '../types.js';
import { authorOfCommand } from './revision.js';

export function evacuationEntries(parts: Parts, changes: readonly KeyChange[]): NewEntry[] {
  const { keys, services, instances } = parts;
  if (parts.command?.kind !== 'setEvacuation') return [];
  // Patterns may overlap.
  const entries = new Map<string, NewEntry>();
  for (const { current, previous } of changes) {
    if (!previous || !current.key.startsWith(EVACUATION_ROOT)) continue;
    const record = decodeJson<EvacuationRecord>((current.deleted ? keys.read(previous) : current).value);
    if (!record.started) continue;
    const action = current.deleted ? 'returned' : 'evacuated';
    for (const name of services.namesWhere((each) => covers(record, each.name))) {
      if (current.deleted && services.regions.covering(name)) continue;
      const [namespace = '', service = ''] = name.split('/');
      const fields = {
        namespace,
        service,
        region: record.region,
        usable: instances.countsOf(namespace, service).usable,
      };
      entries.set(name, { kind: 'failover', action, ...fields, ...authorOfCommand(parts) });
    }
  }
  return [...entries.values()];
}
