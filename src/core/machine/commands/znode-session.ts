/**
 * Creates, reconnects or closes a ZooKeeper session, which is stored as a lease. The member that proposes the command
 * has already verified the session password.
 */

import { ANONYMOUS, type LeaseId, type Principal } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { levelTooLow } from '../failure.js';
import { LEASE_BYTES } from '../footprint.js';
import { scopes } from '../gate.js';
import { leaseNotFound } from '../leases/grant.js';
import { checkUserQuota } from '../quotas/demand.js';
import { replaySince } from '../replay-levels.js';
import type { CommandType } from './command-type.js';
import { hasNoEntry } from './command-type.js';
import { leaseRevoke } from './lease-revoke.js';

export interface ZnodeSessionCommand {
  readonly kind: 'znodeSession';
  readonly id: LeaseId;
  /** The session's expected epoch, or 0 for a new session. The command increments the epoch. */
  readonly epoch: number;
  /** The session timeout, or 0 to close the session. */
  readonly ttlMs: number;
  readonly passwordHash: string;
  /** The id of the user who has logged in. For an existing session the command then changes only the owner, not the epoch. */
  readonly owner?: Principal | undefined;
}

export const znodeSession: CommandType<'znodeSession', ZnodeSessionCommand> = {
  toMessage: ({ id, epoch, ttlMs, passwordHash, owner }) => ({ id, epoch, ttlMs, passwordHash, owner }),
  fromMessage: ({ id, epoch, ttlMs, passwordHash, owner }) => ({
    kind: 'znodeSession',
    id: id as LeaseId,
    epoch,
    ttlMs,
    passwordHash,
    ...(owner > 0 && { owner: owner as Principal }),
  }),
  scope: scopes.noNamespace,
  timeline: { omits: ['rawKeys', 'registrations', 'housekeeping'] },
  undo: hasNoEntry,
  apply(parts, { id, epoch, ttlMs, passwordHash, owner }) {
    const { leases, clock } = parts;
    if (parts.level < replaySince.znodes) return levelTooLow('znodes need all members to know them');
    const known = leases.get(id);
    if (epoch !== (known ? known.session?.epoch : 0)) return leaseNotFound(id);
    if (ttlMs === 0) return leaseRevoke.apply(parts, { kind: 'leaseRevoke', id }, false);
    const isNewToUser = !known || (owner !== undefined && owner !== known.owner);
    const user = owner ?? ANONYMOUS;
    const error =
      isNewToUser && (checkUserQuota(parts, 'sessions', 1, user) ?? checkUserQuota(parts, 'leases', 1, user));
    if (error) return error;
    parts.znodes.activate();
    const lease = known ?? leases.grant(id, ttlMs, clock, 'client');
    const isLogin = owner !== undefined && parts.level >= replaySince.leaseOwners;
    if (isLogin) leases.update(lease, { owner });
    if (!known || !isLogin) leases.update(lease, { session: { epoch: epoch + 1, passwordHash } });
    leases.setTtl(lease, ttlMs);
    leases.renew(lease, clock);
    return { kind: 'leaseGrant', id, ttlMs };
  },
  missingPermission: () => need.admin,
  // A new session counts as a `change`, which a full cluster accepts, because clients need a session even to read or
  // delete data. The first session also builds the index of znode children, so count that memory too.
  growth: ({ znodes }, { epoch }) =>
    epoch === 0 ? { kind: 'change', bytes: LEASE_BYTES + znodes.bytesToActivate, surcharge: 0 } : 'none',
};
