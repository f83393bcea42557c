/** Says what an entry has changed. A new kind of entry does not compile until it is listed here. */
import { unreachable } from '../../base/assert.js';
import { type ChangeEntry, isWeightChange } from '../../core/model/change-entry.js';
import type { UndoStep } from '../../wire/proto/plain-undo.js';

/** Returns the kind of step that undoes the entry, or undefined if there is none. */
export function stepKindOf(entry: ChangeEntry): UndoStep['kind'] | undefined {
  switch (entry.kind) {
    case 'document':
    case 'release':
    case 'settings':
      return entry.kind;
    case 'drain':
    case 'override':
      if (entry.action === 'self_drained') return undefined;
      return isWeightChange(entry) ? 'weight' : 'status';
    case 'policy':
      return entry.action === 'changed' ? 'policy' : 'schema';
    case 'deployment':
    case 'outage':
    case 'failover':
    case 'freeze':
    case 'instance':
    case 'nacos':
    case 'maintenance':
    case 'history':
    case 'access':
    case 'issuer':
    case 'quota':
    case 'webhook':
    case 'encryption':
    case 'namespace':
    case 'member':
    case 'restore':
      return undefined;
    default:
      return unreachable(entry);
  }
}

type Names = Partial<Record<'namespace' | 'key' | 'pattern' | 'service' | 'instance', string>>;

/** Returns a text that is equal for the entries that changed the same thing. */
export function subjectOf(entry: ChangeEntry): string {
  const { namespace, key, pattern, service, instance }: Names = entry;
  return JSON.stringify([stepKindOf(entry), namespace, key, pattern, service, instance]);
}
