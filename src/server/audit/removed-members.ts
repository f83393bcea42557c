import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ListAuditRequest } from '../../wire/proto/gen/quorate.js';

const maxNames = 10;

/** Returns the latest members whose entries a query would have found, had they not been removed. */
export function removedMembers({ changeLog }: StateMachine, { sinceMs, pageToken }: ListAuditRequest): string[] {
  if (pageToken) return [];
  const names = new Set<string>();
  for (const entry of changeLog.recent(sinceMs, [''])) {
    if (entry.kind === 'member' && entry.action === 'removed' && entry.name !== '') names.add(entry.name);
    if (names.size === maxNames) break;
  }
  return [...names];
}
