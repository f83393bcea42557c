/**
 * Shared instances. The workers of one server register the same ID and endpoint, each on its own lease. The instance is
 * attached to one of these leases, the owner's, and lists the others. When the owner stops serving, another takes over.
 */
import type { Key, LeaseId } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { type InstanceFields, instanceBytes, type Sharer } from '../../model/instance.js';
import { defaultStatus } from '../../model/instance-status.js';
import { REGISTRY_ROOT } from '../../model/registry-keys.js';
import { MAX_SHARERS } from '../bounds.js';
import type { Lease } from '../leases/leases.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { withReportedStatus } from './instance-status-json.js';

interface Shared {
  readonly key: Key;
  readonly instance: InstanceFields;
  /** The registrations whose leases exist: the owner, and then the others from newest to oldest. */
  readonly sharers: readonly Sharer[];
}

/** Returns the registrations that share a stored instance with its owner. */
export function otherSharers(instance: InstanceFields | undefined): readonly Sharer[] {
  return (instance?.sharers ?? []) as readonly Sharer[];
}

/** Returns the registrations that a new one joins instead of replacing them. */
export function sharersJoinedBy(parts: Parts, key: Key, registration: Uint8Array, lease: LeaseId): readonly Sharer[] {
  const shared = sharedAt(parts, key);
  const joining = shared && parseObject(registration);
  if (!shared || joining?.shared !== true) return [];
  if (joining.address !== shared.instance.address || joining.port !== shared.instance.port) return [];
  return shared.sharers.filter((each) => each.lease !== lease).slice(0, MAX_SHARERS);
}

/**
 * Stores a registration that joins others in the open revision. It becomes the owner, unless it is not UP and another
 * is: a worker that is still starting must not take the instance out of service.
 */
export function joinShared(parts: Parts, key: Key, json: Uint8Array, lease: LeaseId, others: readonly Sharer[]): void {
  const instance = parseObject(json) ?? {};
  const joining = { lease, status: ownStatusOf(instance), deadline: 0 };
  attach(parts, { key, instance, sharers: [joining, ...others] }, standInFor(parts, joining.status, others) ?? joining);
}

/** Returns the registration that should own the instance in place of one with this status, if there is one. */
function standInFor(parts: Parts, status: string, others: readonly Sharer[]): Sharer | undefined {
  return status === 'UP' ? undefined : others.find((each) => each.status === 'UP' && isAlive(parts, each));
}

/**
 * Sets the status of one registration in the open revision. Returns false, and changes nothing, unless the status is
 * only that registration's and so cannot simply be written to the instance.
 */
export function setSharerStatus(parts: Parts, key: Key, lease: LeaseId, status: string): boolean {
  const shared = sharedAt(parts, key);
  const [owner, ...others] = shared?.sharers ?? [];
  if (!shared || !owner || !shared.sharers.some((each) => each.lease === lease)) return false;
  // The request itself shows that its sender is alive.
  const changed = { lease, status, deadline: 0 };
  const sharers = shared.sharers.map((each) => (each.lease === lease ? changed : each));
  const heir =
    lease === owner.lease ? standInFor(parts, status, others) : (standInFor(parts, owner.status, [changed]) ?? owner);
  if (heir) attach(parts, { ...shared, sharers }, heir);
  return heir !== undefined;
}

/** Ends one registration in the open revision. Returns false, and changes nothing, if no other keeps the instance. */
export function leaveShared(parts: Parts, key: Key, lease: LeaseId): boolean {
  const shared = sharedAt(parts, key);
  const [owner] = shared?.sharers ?? [];
  if (!shared || !owner || !shared.sharers.some((each) => each.lease === lease)) return false;
  const sharers = shared.sharers.filter((each) => each.lease !== lease);
  const heir = lease === owner.lease ? heirOf(parts, owner, sharers) : owner;
  if (heir) attach(parts, { ...shared, sharers }, heir);
  return heir !== undefined;
}

/** Moves the shared instances of a lease that is ending to their other registrations. */
export function handOverInstances(parts: Parts, lease: Lease): void {
  let moved = 0;
  for (const key of [...lease.keys].filter((each) => each.startsWith(REGISTRY_ROOT)).sort())
    if (leaveShared(parts, key, lease.id) && ++moved % parts.bounds.instancesPerRevision === 0) parts.keys.commit();
}

/** A drained instance does not return to service for a registration that may be dead. A live one registers again. */
function heirOf(parts: Parts, owner: Sharer, others: readonly Sharer[]): Sharer | undefined {
  const alive = others.filter((each) => isAlive(parts, each));
  const candidates = owner.status === 'UP' ? [...alive, ...others] : alive;
  return candidates.find(({ status }) => status === 'UP') ?? candidates[0];
}

function isAlive({ leases }: Parts, { lease, deadline }: Sharer): boolean {
  return (leases.getClientLease(lease)?.deadline ?? 0) > deadline;
}

function sharedAt({ keys, leases, level }: Parts, key: Key): Shared | undefined {
  const entry = level >= replaySince.sharedInstances ? keys.index.get(key) : undefined;
  const lease = entry?.live ? leases.getClientLease(entry.lease) : undefined;
  const instance = entry && lease && parseObject(keys.newest(entry).value);
  if (!lease || instance?.shared !== true) return undefined;
  const owner = { lease: lease.id, status: ownStatusOf(instance), deadline: lease.deadline };
  const others = otherSharers(instance).filter((each) => leases.getClientLease(each.lease));
  return { key, instance, sharers: [owner, ...others] };
}

function ownStatusOf({ ownStatus }: InstanceFields): string {
  return typeof ownStatus === 'string' ? ownStatus : defaultStatus;
}

function attach({ keys, wallMs }: Parts, { key, instance, sharers }: Shared, owner: Sharer): void {
  const others = sharers.filter(({ lease }) => lease !== owner.lease);
  const json = instanceBytes(instance, { sharers: others.length > 0 ? others : undefined });
  const restated =
    owner.status === ownStatusOf(instance) ? undefined : withReportedStatus(json, 'owner', owner.status, '', wallMs);
  keys.put(key, restated ?? json, owner.lease);
}
