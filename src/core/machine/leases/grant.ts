/** Creates leases: for clients, for registrations, and for the state machine's internal use. */
import { mix } from '../../../base/hash.js';
import { ANONYMOUS, type Index, type LeaseId, NO_LEASE, type Principal } from '../../../base/ids.js';
import { message } from '../../model/messages/message.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import type { Lease, LeaseOrigin } from './leases.js';

/** Creates a lease. If `id` is NO_LEASE, the state machine assigns one. The protocol adapters enforce TTL limits. */
export function grant(
  parts: Parts,
  id: LeaseId,
  ttlMs: number,
  origin: LeaseOrigin,
  expiredAt?: number,
): { readonly kind: 'granted'; readonly lease: Lease } | ErrorResult {
  if (!Number.isSafeInteger(ttlMs) || ttlMs <= 0) {
    return failure('INVALID_TTL', message('invalidTtl', ttlMs));
  }
  if (id !== NO_LEASE && parts.leases.has(id)) {
    return failure('LEASE_EXISTS', message('leaseExists', id), { lease: id });
  }
  const chosen = id === NO_LEASE ? freeId(parts) : id;
  const lease = parts.leases.grant(
    chosen,
    ttlMs,
    parts.clock,
    origin,
    origin === 'client' ? creatorOf(parts) : undefined,
    expiredAt,
  );
  const user = origin === 'registration' ? parts.auth.holderOf(parts.principal)?.user : undefined;
  if (user && parts.level >= replaySince.leaseOwners) parts.leases.setOwner(lease, user.id);
  return { kind: 'granted', lease };
}

function creatorOf({ quotas, principal, level }: Parts): Principal | undefined {
  const user = level >= replaySince.quotas ? quotas.userOf(principal) : ANONYMOUS;
  return user === ANONYMOUS ? undefined : user;
}

function freeId(parts: Parts): LeaseId {
  for (;;) {
    const id = leaseIdAt(parts.batchIndex, parts.chosenIds++, parts.era.current.id);
    if (!parts.leases.has(id)) return id;
  }
}

/**
 * Derives a nonzero lease id of at most 63 bits from the log index and a counter. It is the same on every member and
 * unlikely to collide with an id that a client chose. The era's id is a salt, because a restored or re-created
 * cluster repeats log indexes.
 */
function leaseIdAt(index: Index, counter: number, era: number): LeaseId {
  const low = (index ^ era) >>> 0;
  const high = (Math.floor(index / 4_294_967_296) ^ Math.floor(era / 4_294_967_296)) >>> 0;
  const first = mix(low ^ mix(high ^ mix(counter + 0x9e3779b9)));
  const second = mix(first ^ mix(low + 0x7f4a7c15) ^ counter);
  const top = first & 0x7fffffff;
  const text = top === 0 ? second.toString(16) : top.toString(16) + second.toString(16).padStart(8, '0');
  return (text === '0' ? '1' : text) as LeaseId;
}

export function leaseNotFound(id: string): ErrorResult {
  return failure('LEASE_NOT_FOUND', message('leaseNotFound', id), { lease: id });
}
