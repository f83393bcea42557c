/** Implements the `etcdserverpb.Lease` service. */

import { type Key, keyBytes, type LeaseId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isReserved } from '../../core/machine/kv/reserved.js';
import { need } from '../../core/model/grant.js';
import type { Replica } from '../../replica/types.js';
import type { Access } from '../../server/call/access.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { KeepAliveBatcher, type KeepAliveMessages, KeepAliveStream } from '../../server/grpc/keep-alive.js';
import {
  type LeaseGrantRequest,
  type LeaseGrantResponseIn,
  type LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  type LeaseLeasesRequest,
  type LeaseLeasesResponseIn,
  type LeaseRevokeRequest,
  type LeaseRevokeResponseIn,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponseIn,
  leaseService,
} from '../../wire/proto/gen/etcd.js';
import { etcdError } from './errors.js';
import { etcdHeader } from './header.js';
import { int64OfLease, leaseIdOf, numberOf } from './int64.js';
import { LeaderMonitor } from './watch-leader.js';

/**
 * Minimum lease TTL in seconds: 1.5 times etcd's election timeout, rounded up. A shorter TTL is silently raised to
 * this.
 */
const minTtl = 2;
/** Maximum lease TTL in seconds. */
const maxTtl = 9_000_000_000;

export function serveLease(table: Handlers, replica: Replica): void {
  const batcher = new KeepAliveBatcher(replica);
  const leaders = new LeaderMonitor(replica);
  const messages: KeepAliveMessages<LeaseKeepAliveRequest> = {
    denial: etcdError('PermissionDenied'),
    leaseOf: ({ ID }) => leaseIdOf(ID),
    encodeResponse: (lease, ttlMs, revision) =>
      LeaseKeepAliveResponse.encode({
        header: etcdHeader(replica, revision),
        ID: int64OfLease(lease),
        TTL: wholeTtl(ttlMs),
      }),
  };
  table.unary(leaseService.leaseGrant, onGrant);
  table.unary(leaseService.leaseRevoke, onRevoke);
  table.bidi(leaseService.leaseKeepAlive, (call) => {
    call.require(need.lease);
    return new KeepAliveStream(messages, batcher, call, leaders.watch(call));
  });
  table.unary(leaseService.leaseTimeToLive, onTimeToLive);
  table.unary(leaseService.leaseLeases, onLeases);
}

/** Rounds a TTL up to whole seconds, because leases from the native API have millisecond TTLs. */
function wholeTtl(ttlMs: number): number {
  return Math.ceil(ttlMs / 1_000);
}

/**
 * Returns the whole seconds that are certain to remain, given that some time has passed since the cluster clock's last
 * tick.
 */
function remainingTtl(remainingMs: number): number {
  return Math.max(0, Math.floor((remainingMs - 1) / 1_000));
}

function onGrant(request: LeaseGrantRequest, call: UnaryCall<LeaseGrantResponseIn>): void {
  call.require(need.lease);
  const ttl = numberOf(request.TTL);
  if (ttl > maxTtl) throw etcdError('LeaseTtlTooLarge');
  const ttlMs = Math.max(minTtl, ttl) * 1_000;
  call.executeOrFail(
    { kind: 'leaseGrant', id: leaseIdOf(request.ID), ttlMs },
    '',
    'leaseGrant',
    (granted, revision) => {
      call.reply({
        header: etcdHeader(call.replica, revision),
        ID: int64OfLease(granted.id),
        TTL: wholeTtl(granted.ttlMs),
      });
    },
  );
}

function onRevoke(request: LeaseRevokeRequest, call: UnaryCall<LeaseRevokeResponseIn>): void {
  call.executeOrFail({ kind: 'leaseRevoke', id: leaseIdOf(request.ID) }, '', 'leaseRevoke', (_revoked, revision) => {
    call.reply({ header: etcdHeader(call.replica, revision) });
  });
}

function onTimeToLive(request: LeaseTimeToLiveRequest, call: UnaryCall<LeaseTimeToLiveResponseIn>): void {
  call.require(need.lease);
  call.readAt(undefined, (machine) => {
    const header = etcdHeader(call.replica, machine.revision);
    const lease = machine.lease(leaseIdOf(request.ID));
    if (!lease) {
      call.reply({ header, ID: request.ID, TTL: -1 });
      return;
    }
    if (isPrivate(call, leaseIdOf(request.ID), lease.keys)) call.require(need.admin);
    call.reply({
      header,
      ID: request.ID,
      TTL: remainingTtl(lease.remainingMs),
      grantedTTL: wholeTtl(lease.ttlMs),
      keys: request.keys ? visible(call, lease.keys).map(keyBytes) : [],
    });
  });
}

/**
 * Lists leases in order of expiry, as etcd does. Private leases, and leases of services that the caller may not read,
 * are omitted.
 */
function onLeases(_request: LeaseLeasesRequest, call: UnaryCall<LeaseLeasesResponseIn>): void {
  call.require(need.lease);
  call.readAt(undefined, (machine) => {
    const header = etcdHeader(call.replica, machine.revision);
    const ids = machine.leaseIdsByDeadline();
    const leases: { ID: string }[] = [];
    let at = 0;
    call.inTurns((current) => {
      const { isAdmin } = call.permissions;
      for (const id of ids.slice(at, at + limits.pageItems)) {
        const keys = isAdmin ? [] : (current.lease(id)?.keys ?? []);
        if (!isPrivate(call, id, keys) && visible(call, keys).length === keys.length)
          leases.push({ ID: int64OfLease(id) });
      }
      at += limits.pageItems;
      if (at >= ids.length) call.reply({ header, leases });
      return at >= ids.length;
    });
  });
}

/**
 * Whether to hide a lease from the caller. Non-administrators see another user's lease only if they can see some of its
 * keys.
 */
function isPrivate(call: Access, id: LeaseId, keys: readonly Key[]): boolean {
  return keys.length === 0 && !call.permissions.isAdmin && call.machine.isForeignLease(id, call.caller.principal);
}

/**
 * Filters out the reserved keys that the caller may not read.
 * @throws QuorateError if the caller may not read an ordinary key, as in etcd
 */
function visible(call: Access, keys: readonly Key[]): readonly Key[] {
  const { permissions } = call;
  return keys.filter((key) => {
    const read = need.keys('read', key);
    if (permissions.allows(read)) return true;
    if (!isReserved(key)) call.require(read);
    return false;
  });
}
