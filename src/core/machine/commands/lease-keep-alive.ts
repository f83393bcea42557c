import type { LeaseId, Principal } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { mayRenewLease } from '../auth/lease-permissions.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import type { CommandType } from './command-type.js';
import { hasNoEntry } from './command-type.js';

export interface LeaseKeepAliveCommand {
  readonly kind: 'leaseKeepAlive';
  readonly ids: readonly LeaseId[];
  /** The caller that requested each renewal. If undefined, the command's caller requested all of them. */
  readonly principals?: readonly Principal[] | undefined;
}

/** Returned instead of a TTL when the caller may not renew the lease. */
export const NOT_ALLOWED = -1;

export const leaseKeepAlive: CommandType<'leaseKeepAlive', LeaseKeepAliveCommand> = {
  toMessage: ({ ids, principals = [] }) => ({ ids: [...ids], principals: [...principals] }),
  fromMessage: ({ ids, principals }) => ({
    kind: 'leaseKeepAlive',
    ids: ids as LeaseId[],
    ...(principals.length > 0 && { principals: principals as Principal[] }),
  }),
  scope: scopes.noNamespace,
  timeline: { omits: ['housekeeping'] },
  undo: hasNoEntry,
  /** Renews each existing lease for its full TTL. */
  apply(parts, { ids, principals }) {
    const { leases, clock, auth } = parts;
    const ttlsMs: number[] = [];
    for (const id of ids) {
      if (auth.enabled && !mayRenew(parts, id, principals?.[ttlsMs.length] ?? parts.principal)) {
        ttlsMs.push(NOT_ALLOWED);
        continue;
      }
      const lease = leases.getClientLease(id);
      if (lease !== undefined) leases.renew(lease, clock);
      ttlsMs.push(lease?.ttlMs ?? 0);
    }
    return { kind: 'leaseKeepAlive', ttlsMs };
  },
  // Permissions are checked per lease in apply(), because each renewal has its own caller and result.
  missingPermission: () => undefined,
  growth: () => 'none',
};

function mayRenew(parts: Parts, id: LeaseId, principal: Principal): boolean {
  const permissions = parts.auth.permissionsOf(principal, parts.wallMs);
  return permissions?.allows(need.lease) === true && mayRenewLease(permissions, id, parts, principal);
}
