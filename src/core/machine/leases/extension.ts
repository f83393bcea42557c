/**
 * Extends the leases whose keep-alives may be waiting in the listen backlog of an overloaded member.
 *
 * A client stays with its member until that member fails it. So a lease that was last renewed through a member that has
 * served its clients without interruption ever since is not extended, whatever happens on other members.
 *
 * Without an overload, a backlog extends a lease only until the connections from before its deadline have been served.
 */
import { type ClusterTime, clusterTime } from '../../../base/ids.js';
import type { OverloadNotice } from '../batch.js';
import { LEASE_EXTENSION } from '../bounds.js';
import type { Lease } from './leases.js';

/** How soon a lease that waits for a backlog is examined again. */
const backlogStepMs = 500;

/** Returns a later deadline for a lease that is due, or undefined if it must expire. */
export function extendedDeadline(lease: Lease, overload: OverloadNotice, now: ClusterTime): ClusterTime | undefined {
  if (lease.ofMachine) return undefined;
  const { ttlMs, via } = lease;
  const originalDeadline = lease.deadline - lease.extendedMs;
  const steady = overload.steady.find(({ member }) => member === via);
  if (steady && steady.since < originalDeadline - ttlMs) return undefined;
  const { reconnectMs, maxTtls, maxMs } = LEASE_EXTENSION;
  const mayBeWaiting = overload.waitingSince !== undefined && overload.waitingSince <= originalDeadline;
  const deadline = Math.min(
    Math.max(overload.lastAt + Math.min(ttlMs, reconnectMs), mayBeWaiting ? now + backlogStepMs : 0),
    originalDeadline + Math.min(maxTtls * ttlMs, maxMs),
  );
  return deadline > now ? clusterTime(deadline) : undefined;
}
