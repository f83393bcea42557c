/** An entry without a namespace can still be the cause of an incident in one, so filters must not drop it. */
import type { ChangeEntry, ResourceChange } from '../../core/model/change-entry.js';
import { type NamedGrant, need } from '../../core/model/grant.js';
import { Permissions } from '../../core/model/permissions.js';

export function concernsNamespace(entry: ChangeEntry, namespace: string): boolean {
  if (entry.namespace === namespace || entry.kind === 'restore') return true;
  if (entry.kind === 'quota') return entry.scope === 'default-namespace';
  return (
    entry.kind === 'access' && revokes(entry, [need.services('read', namespace), need.documents('read', namespace, '')])
  );
}

/** Returns true if the entry took away any part of these permissions. */
export function revokes({ revoked }: ResourceChange, permissions: readonly NamedGrant[]): boolean {
  const lost = revoked && Permissions.of(revoked, false);
  return permissions.some((each) => lost?.allows(need.some(each)));
}
