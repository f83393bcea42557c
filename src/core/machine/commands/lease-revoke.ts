import type { LeaseId } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { missingForLease } from '../auth/lease-permissions.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { scopes } from '../gate.js';
import { leaseNotFound } from '../leases/grant.js';
import { handOverInstances } from '../registry/sharing.js';
import { deleteLeased } from '../registry/status-overrides.js';
import type { CommandType } from './command-type.js';

export interface LeaseRevokeCommand {
  readonly kind: 'leaseRevoke';
  readonly id: LeaseId;
}

export const leaseRevoke: CommandType<'leaseRevoke', LeaseRevokeCommand> = {
  toMessage: ({ id }) => ({ id }),
  fromMessage: ({ id }) => ({ kind: 'leaseRevoke', id: id as LeaseId }),
  scope: scopes.noNamespace,
  timeline: { entries: ['instance'], omits: ['rawKeys', 'registrations', 'housekeeping'] },
  undo: undoOfInstance,
  /** Deletes all keys of the lease in one revision, in key order. As in etcd, an empty lease creates no revision. */
  apply(parts, { id }) {
    const { keys, leases } = parts;
    const lease = leases.get(id);
    if (lease === undefined) return leaseNotFound(id);
    handOverInstances(parts, lease);
    for (const key of [...lease.keys].sort()) {
      const entry = keys.index.get(key);
      if (entry !== undefined) deleteLeased(parts, key, entry);
    }
    leases.remove(lease);
    keys.commit();
    return { kind: 'leaseRevoke' };
  },
  missingPermission: (permissions, { id }, parts, principal) =>
    permissions.missing(need.lease) ?? missingForLease(permissions, id, parts, principal),
  growth: () => 'none',
};
