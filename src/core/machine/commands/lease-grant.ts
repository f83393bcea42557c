import type { LeaseId } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { scopes } from '../gate.js';
import { grant } from '../leases/grant.js';
import { checkUserQuota } from '../quotas/demand.js';
import type { CommandType } from './command-type.js';
import { hasNoEntry } from './command-type.js';

export interface LeaseGrantCommand {
  readonly kind: 'leaseGrant';
  /** The requested lease id, or NO_LEASE to let the state machine assign one. */
  readonly id: LeaseId;
  readonly ttlMs: number;
}

export const leaseGrant: CommandType<'leaseGrant', LeaseGrantCommand> = {
  toMessage: ({ id, ttlMs }) => ({ id, ttlMs }),
  fromMessage: ({ id, ttlMs }) => ({ kind: 'leaseGrant', id: id as LeaseId, ttlMs }),
  scope: scopes.noNamespace,
  timeline: { omits: ['housekeeping'] },
  undo: hasNoEntry,
  apply(parts, { id, ttlMs }) {
    const granted = checkUserQuota(parts, 'leases') ?? grant(parts, id, ttlMs, 'client');
    return granted.kind === 'error'
      ? granted
      : { kind: 'leaseGrant', id: granted.lease.id, ttlMs: granted.lease.ttlMs };
  },
  check: (parts) => checkUserQuota(parts, 'leases'),
  missingPermission: (permissions) => permissions.missing(need.lease),
  growth: () => 'new',
};
