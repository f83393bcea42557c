import { asBuffer } from '../../../base/bytes.js';
import { type Key, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { type JsonObject, parseObject } from '../../../base/json/json-object.js';
import { need } from '../../model/grant.js';
import { instanceKey, REGISTRY_ROOT, selfPreservationKey, serviceOf } from '../../model/registry-keys.js';
import { missingForLease } from '../auth/lease-permissions.js';
import { MAX_FORMER_LEASES } from '../bounds.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { LEASE_BYTES } from '../footprint.js';
import { scopes } from '../gate.js';
import { growthOfPut } from '../growth.js';
import { grant, leaseNotFound } from '../leases/grant.js';
import type { Parts } from '../parts.js';
import { checkPutQuota, checkReplacementQuota, checkUserQuota } from '../quotas/demand.js';
import { evacuationStatusOverride } from '../registry/evacuating.js';
import { formerLeases, regionOfJson, withInitialState } from '../registry/instance-json.js';
import { leaseMismatch, removeIfIdle } from '../registry/ownership.js';
import { joinShared, otherSharers, sharersJoinedBy } from '../registry/sharing.js';
import { statusOverrideOf, weightOverrideOf } from '../registry/status-overrides.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import type { CommandType } from './command-type.js';

export interface RegisterCommand {
  readonly kind: 'register';
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
  readonly json: Uint8Array;
  readonly lease: LeaseId;
  readonly ttlMs: number;
}

export const register: CommandType<'register', RegisterCommand> = {
  toMessage: ({ kind: _, json, ...message }) => ({ ...message, json: asBuffer(json) }),
  fromMessage: ({ namespace, service, instance, json, lease, ttlMs }) => ({
    kind: 'register',
    namespace,
    service,
    instance,
    json,
    lease: lease as LeaseId,
    ttlMs,
  }),
  scope: scopes.instances,
  timeline: { entries: ['deployment', 'drain'], omits: ['registrations'] },
  undo: undoOfInstance,
  /**
   * Registers or replaces an instance, on the given lease or a new one. The newest registration wins. A superseded
   * registration keeps its lease, so its client does not treat the lease as expired and register again, and it cannot
   * reclaim the instance with an update. Registrations that share the instance (sharing.ts) supersede none of the others.
   */
  apply(parts, command) {
    const { keys, leases } = parts;
    const key = instanceKey(command.namespace, command.service, command.instance);
    const replaced = replacedAt(parts, key);
    const { before, older } = replaced;
    const leaseError = command.lease === NO_LEASE ? checkUserQuota(parts, 'leases') : undefined;
    const error = checkQuotas(parts, command);
    if (error) return error;
    let lease = leases.getClientLease(command.lease);
    if (lease === undefined) {
      if (command.lease !== NO_LEASE) return leaseNotFound(command.lease);
      const granted = grant(parts, NO_LEASE, command.ttlMs, 'registration');
      if (granted.kind === 'error') return granted;
      lease = granted.lease;
    } else if (isSuperseded(lease.id, replaced) && leases.getClientLease(before))
      return leaseMismatch(lease.id, before);
    storeRegistration(parts, key, command.json, lease.id, replaced);
    // The lease quota never rejects registering again. A user at that quota loses the leases of the earlier registrations
    // instead, except the last one's, so that a restart loop cannot pile them up.
    if (leaseError) for (const id of older) if (id !== before) removeIfIdle(parts, id, true);
    keys.commit();
    return { kind: 'register', lease: lease.id, ttlMs: lease.ttlMs };
  },
  check: checkQuotas,
  missingPermission: (permissions, { namespace, service, lease }, parts, principal) =>
    permissions.missing(need.service('register', namespace, service)) ??
    missingForLease(permissions, lease, parts, principal),
  growth(parts, { namespace, service, instance, json, lease }) {
    const growth = growthOfPut(parts, instanceKey(namespace, service, instance), json);
    return lease === NO_LEASE ? { ...growth, bytes: growth.bytes + LEASE_BYTES } : growth;
  },
};

function checkQuotas(parts: Parts, command: RegisterCommand): ErrorResult | undefined {
  if (parts.quotas.size === 0) return undefined;
  const key = instanceKey(command.namespace, command.service, command.instance);
  if (parts.keys.index.get(key)?.live) return checkReplacementQuota(parts, [{ key, json: command.json }]);
  const leaseError = command.lease === NO_LEASE ? checkUserQuota(parts, 'leases') : undefined;
  return checkPutQuota(parts, key, command.json.length) ?? leaseError;
}

/** The registration that a new one replaces. */
interface Replaced {
  readonly known: JsonObject | undefined;
  readonly before: LeaseId;
  readonly older: readonly LeaseId[];
}

function isSuperseded(lease: LeaseId, { known, before, older }: Replaced): boolean {
  return lease !== before && older.includes(lease) && formerLeases(known).includes(lease);
}

function replacedAt(parts: Parts, key: Key): Replaced {
  const { keys, level } = parts;
  const entry = keys.index.get(key);
  const before = entry?.lease ?? NO_LEASE;
  const known = entry?.live ? parseObject(keys.newest(entry).value) : undefined;
  const older = level >= replaySince.instanceTakeover && entry?.live ? olderLeases(parts, known, before) : [];
  return { known, before, older };
}

/** Stores a registration from any protocol in the open revision. The lease must exist. */
export function storeRegistration(
  parts: Parts,
  key: Key,
  registration: Uint8Array,
  lease: LeaseId,
  { known, before, older } = replacedAt(parts, key),
): void {
  const { keys, services, level } = parts;
  const sharers = sharersJoinedBy(parts, key, registration, lease);
  const joined = new Set([lease, ...sharers.map((each) => each.lease)]);
  const service = serviceOf(key, REGISTRY_ROOT.length);
  const instance = parseObject(registration);
  const evacuation =
    instance && regionOfJson(instance) === undefined ? evacuationStatusOverride(parts, service) : undefined;
  if (instance && evacuation) Object.assign(instance, { evacuated: true });
  const context = {
    level,
    serviceChecks: services.get(service)?.settings.checked ?? false,
    mark: level >= replaySince.statusOverrides && (statusOverrideOf(parts, key) ?? evacuation),
    weightOverride: weightOverrideOf(parts, key),
    formerLeases: older.filter((each) => !joined.has(each)).slice(0, MAX_FORMER_LEASES),
  };
  const json = instance ? withInitialState(instance, known, context) : registration;
  parts.instances.rememberParsed(json, instance);
  if (sharers.length > 0) joinShared(parts, key, json, lease, sharers);
  else keys.put(key, json, lease);
  if (!older.includes(before)) removeIfIdle(parts, before, true);
  clearExpiryRecord(parts, key);
}

/** Returns the live leases of the instance's current and superseded registrations, newest first. */
function olderLeases({ leases }: Parts, known: JsonObject | undefined, before: LeaseId): readonly LeaseId[] {
  const sharers = otherSharers(known).map(({ lease }) => lease);
  return [before, ...sharers, ...formerLeases(known)]
    .filter((id) => leases.getClientLease(id)?.ofRegistration)
    .slice(0, MAX_FORMER_LEASES + sharers.length);
}

/** Deletes the self-preservation record of an instance that has registered again. */
function clearExpiryRecord(parts: Parts, instance: Key): void {
  const { keys } = parts;
  const key = selfPreservationKey(instance);
  const entry = keys.index.get(key);
  if (!entry?.live) return;
  const { lease } = entry;
  keys.delete(key, entry);
  removeIfIdle(parts, lease, true);
}
