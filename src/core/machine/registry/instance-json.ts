/**
 * Updates the health, reason and timestamp fields in an instance's JSON. src/core/model/instance.ts defines the format.
 */

import type { LeaseId } from '../../../base/ids.js';
import { isObject, parseObject } from '../../../base/json/json-object.js';
import { conditionOf, type InstanceCondition } from '../../../base/registry/condition.js';
import { regionOriginKind } from '../../../base/registry/origin.js';
import { type InstanceFields, instanceBytes } from '../../model/instance.js';
import { defaultHealth, defaultStatus } from '../../model/instance-status.js';
import { replaySince } from '../replay-levels.js';
import { registeredStatus, type StatusOverride } from './instance-status-json.js';
import { type WeightOverride, weightFields } from './instance-weight-json.js';
import { isHeldOnLostHost, reportedFault } from './reported-health.js';

/** The fields that the state machine adds to a registration, in the order of their protobuf field numbers. */
interface Added {
  readonly health: unknown;
  readonly healthReason: unknown;
  readonly healthChangedAtMs: unknown;
  readonly statusReason: unknown;
  readonly statusChangedAtMs: unknown;
}

/** The state that affects an instance's health, apart from its JSON. */
export interface HealthContext {
  readonly level: number;
  /** True if the service has default checks, which apply to instances without their own. */
  readonly serviceChecks: boolean;
}

export interface RegistrationContext extends HealthContext {
  /** The operator's status override, or false if the feature level does not support overrides. */
  readonly mark: StatusOverride | undefined | false;
  readonly weightOverride: WeightOverride | undefined;
  /** The live leases of this instance's superseded registrations, newest first. */
  readonly formerLeases: readonly LeaseId[];
}

function healthOf(instance: InstanceFields): unknown {
  return instance.health ?? defaultHealth;
}

export function conditionOfJson({ status, health, mark }: InstanceFields): InstanceCondition {
  const nameOf = (value: unknown) => (typeof value === 'string' ? value : '');
  return conditionOf({ status: nameOf(status ?? defaultStatus), health: nameOf(health ?? defaultHealth), mark });
}

/** Returns the region of a remote instance, or undefined for a local one. */
export function regionOfJson({ origin }: InstanceFields): string | undefined {
  return isObject(origin) && origin.kind === regionOriginKind ? String(origin.name) : undefined;
}

/** Registrations have an origin only from feature level `replaySince.origins` on. */
function isChecked(instance: InstanceFields, serviceChecks: boolean): boolean {
  return instance.checks !== undefined || (serviceChecks && instance.origin === undefined);
}

function hasPassed(instance: InstanceFields): boolean {
  return instance.health !== 'UNCHECKED' && instance.neverPassed !== true;
}

/** Returns the `neverPassed` field for an instance that gets this health. */
function neverPassedField(health: unknown, before: InstanceFields | undefined, level: number): InstanceFields {
  if (level < replaySince.instanceConditions) return {};
  return { neverPassed: (health === 'FAILING' && !(before && hasPassed(before))) || undefined };
}

/**
 * Adds health and status fields to a registration. An instance without checks starts as PASSING, and any other as
 * UNCHECKED. Re-registering the same endpoint with the same checks keeps the known health.
 * @param known the registration being replaced
 * @returns the JSON of `instance`, which is changed in place
 */
export function withInitialState(
  instance: InstanceFields,
  known: InstanceFields | undefined,
  context: RegistrationContext,
): Uint8Array {
  const { mark: override, weightOverride, formerLeases } = context;
  return instanceBytes(
    instance,
    healthFields(instance, known, context, instance.registeredAtMs),
    override === false ? statusSince(instance, known) : registeredStatus(instance, known, override),
    weightOverride ? weightFields(instance, weightOverride) : {},
    formerLeases.length > 0 ? { formerLeases } : {},
  );
}

/** Recomputes an instance's health after its stored check results have changed. */
export function withResults(
  instance: InstanceFields,
  known: InstanceFields | undefined,
  context: HealthContext,
  atMs: number,
): Uint8Array {
  return instanceBytes(instance, healthFields(instance, known, context, text(atMs)));
}

/** Returns true if the instance's stored check results make it fail. The service's checks must not override that. */
export function failsByResults(json: Uint8Array, level: number): boolean {
  return level >= replaySince.registryTxn && reportedFault(parseObject(json) ?? {}) !== undefined;
}

function healthFields(
  instance: InstanceFields,
  known: InstanceFields | undefined,
  context: HealthContext,
  at: unknown,
): InstanceFields {
  const fields = initialHealth(instance, known, context.serviceChecks, at);
  // Passes from before a node's fault prove nothing: the host is lost, in maintenance, or has restarted.
  const hasNodeFault = isObject(instance.agent) && Boolean(instance.agent.nodeFault);
  const before = known && sameEndpoint(known, instance) && !hasNodeFault ? known : undefined;
  return { ...fields, ...neverPassedField(fields.health, before, context.level) };
}

function initialHealth(
  instance: InstanceFields,
  known: InstanceFields | undefined,
  serviceChecks: boolean,
  at: unknown,
): Omit<Added, 'statusReason' | 'statusChangedAtMs'> {
  const fault = reportedFault(instance);
  if (fault !== undefined) {
    const failingSince = known?.health === 'FAILING' ? known.healthChangedAtMs : undefined;
    return { health: 'FAILING', healthReason: fault, healthChangedAtMs: failingSince ?? at };
  }
  if (isHeldOnLostHost(instance)) {
    const suspectSince = known?.health === 'SUSPECT' ? known.healthChangedAtMs : undefined;
    // The reason is stored in replicated state and must stay byte for byte.
    const healthReason = 'its host was lost together with most hosts of its service';
    return { health: 'SUSPECT', healthReason, healthChangedAtMs: suspectSince ?? at };
  }
  const checked = isChecked(instance, serviceChecks);
  const hasRecovered = instance.agent !== undefined && reportedFault(known ?? {}) !== undefined;
  const same = known !== undefined && sameEndpoint(known, instance) && !hasRecovered;
  const health = checked ? (same && known.health !== 'SUSPECT' ? healthOf(known) : 'UNCHECKED') : 'PASSING';
  if (!same || healthOf(known) !== health) return { health, healthReason: undefined, healthChangedAtMs: at };
  return {
    health,
    healthReason: known.healthReason,
    healthChangedAtMs: known.healthChangedAtMs ?? known.registeredAtMs,
  };
}

/** Comparing JSON text is safe here, because the writer sorts the property names. */
function sameEndpoint(a: InstanceFields, b: InstanceFields): boolean {
  return (
    a.address === b.address &&
    a.port === b.port &&
    JSON.stringify(a.ports) === JSON.stringify(b.ports) &&
    JSON.stringify(a.checks) === JSON.stringify(b.checks) &&
    (a.origin === undefined) === (b.origin === undefined)
  );
}

/**
 * Returns the status reason and timestamp, which are kept from the previous registration if the status is unchanged.
 * Used only below feature level `replaySince.statusOverrides`; for later levels, see instance-status-json.ts.
 */
function statusSince(
  instance: InstanceFields,
  known: InstanceFields | undefined,
): Pick<Added, 'statusReason' | 'statusChangedAtMs'> {
  if (known === undefined || known.status !== instance.status)
    return { statusReason: undefined, statusChangedAtMs: instance.registeredAtMs };
  return {
    statusReason: known.statusReason,
    statusChangedAtMs: known.statusChangedAtMs ?? known.registeredAtMs,
  };
}

/**
 * Returns the registration with a new status, or undefined if it is not a JSON object. Used only below feature level
 * `replaySince.statusOverrides`.
 */
export function withStatus(json: Uint8Array, status: string, reason: string, atMs: number): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const { statusReason: _, statusChangedAtMs, ...rest } = instance;
  const changedAt = instance.status === status ? statusChangedAtMs : text(atMs);
  return instanceBytes({ ...rest, status, statusReason: reason || undefined, statusChangedAtMs: changedAt });
}

/** Returns true if the instance's lease has expired and self-preservation is holding it. */
function isHeld({ lease }: InstanceFields): boolean {
  return lease !== undefined;
}

/**
 * Returns the instance's JSON with a new health. Returns undefined if the health is unchanged, the instance has no
 * checks, or self-preservation is holding it. A held instance can only go from FAILING to SUSPECT.
 */
export function withHealth(
  json: Uint8Array,
  health: 'PASSING' | 'FAILING',
  reason: string,
  atMs: number,
  { serviceChecks, level }: HealthContext,
): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined || !isChecked(instance, serviceChecks)) return undefined;
  const recovers = level >= replaySince.heldRecovery && health === 'PASSING' && healthOf(instance) === 'FAILING';
  // The reason is stored in replicated state and must stay byte for byte.
  if (recovers && isHeld(instance))
    return changedHealth(instance, 'SUSPECT', 'its lease has expired, but its checks pass again', atMs, level);
  if (isHeld(instance) || isHeldOnLostHost(instance) || healthOf(instance) === health) return undefined;
  return changedHealth(instance, health, reason, atMs, level);
}

/** Resets an instance that no longer has any checks to PASSING. Returns undefined if nothing changes. */
export function withoutChecks(json: Uint8Array, atMs: number, level: number): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined || instance.checks !== undefined) return undefined;
  if (isHeld(instance) || isHeldOnLostHost(instance) || healthOf(instance) === 'PASSING') return undefined;
  // The reason is stored in replicated state and must stay byte for byte.
  return changedHealth(instance, 'PASSING', 'the service has no checks any more', atMs, level);
}

/**
 * Returns the record that self-preservation keeps for an expired instance. It includes the expired lease, so the owner
 * can still deregister. The health becomes SUSPECT, unless the checks were failing or had never passed.
 */
export function asSuspect(json: Uint8Array, lease: LeaseId, reason: string, atMs: number, level: number): Uint8Array {
  const instance = parseObject(json);
  if (instance === undefined) return json;
  const held = { ...instance, lease };
  if (healthOf(held) === 'FAILING') return instanceBytes(held);
  const health = level < replaySince.instanceConditions || hasPassed(held) ? 'SUSPECT' : 'FAILING';
  return changedHealth(held, health, reason, atMs, level);
}

/** Returns the expired lease with which the owner of a suspect instance can still deregister it. */
export function expiredLease(json: Uint8Array): unknown {
  return parseObject(json)?.lease;
}

/** Returns the leases of the registrations that this one superseded. */
export function formerLeases(known: InstanceFields | undefined): readonly LeaseId[] {
  return (known?.formerLeases ?? []) as readonly LeaseId[];
}

function changedHealth(
  instance: InstanceFields,
  health: string,
  reason: string,
  atMs: number,
  level: number,
): Uint8Array {
  const {
    health: _,
    healthReason: _reason,
    healthChangedAtMs: _at,
    statusReason,
    statusChangedAtMs,
    ...rest
  } = instance;
  return instanceBytes({
    ...rest,
    health,
    healthReason: reason || undefined,
    healthChangedAtMs: text(atMs),
    statusReason,
    statusChangedAtMs,
    ...neverPassedField(health, instance, level),
  });
}

/** Formats a timestamp as a string, as proto3 JSON does for 64-bit integers. An unknown time is omitted. */
function text(atMs: number): string | undefined {
  return atMs > 0 ? String(atMs) : undefined;
}
