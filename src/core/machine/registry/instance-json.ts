/** What the machine does to the JSON of instances (see src/core/model/instance.ts for its form): health, reasons, times. */

import type { LeaseId } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import { defaultHealth } from '../../model/instance-status.js';
import { registeredStatus, type StatusMark } from './instance-status-json.js';
import { type JsonObject, objectBytes, parseObject } from './json-object.js';
import { reportedFault } from './reported-health.js';

/** The fields that the machine adds to a registration; the order is that of their numbers. */
interface Added {
  readonly health: unknown;
  readonly healthReason: unknown;
  readonly healthChangedAtMs: unknown;
  readonly statusReason: unknown;
  readonly statusChangedAtMs: unknown;
}

/** What the machine knows of a registration beside its JSON. */
export interface Circumstances {
  /** Whether instances of the service are checked that name no checks of their own. */
  readonly serviceChecks: boolean;
  /** The mark of an operator; false: the level knows none yet. */
  readonly mark: StatusMark | undefined | false;
  /** Leases of older registrations of this instance that still live, the newest first. */
  readonly formerLeases: readonly LeaseId[];
}

function healthOf(instance: JsonObject): unknown {
  return instance.health ?? defaultHealth;
}

/**
 * A registration with its health, and when and why health and status last changed. Instances without checks pass, others begin unchecked; who registers
 * the same endpoint with the same checks again keeps what is known of it.
 * @param known what it replaces
 */
export function registered(
  json: Uint8Array,
  known: JsonObject | undefined,
  { serviceChecks, mark, formerLeases }: Circumstances,
): Uint8Array {
  const instance = parseObject(json);
  if (instance === undefined) return json;
  return objectBytes(
    instance,
    healthAtFirst(instance, known, serviceChecks, instance.registeredAtMs),
    mark === false ? statusSince(instance, known) : registeredStatus(instance, known, mark),
    formerLeases.length > 0 ? { formerLeases } : {},
  );
}

/** An instance whose stored check results have changed, with the health that follows from them. */
export function withResults(
  instance: JsonObject,
  known: JsonObject | undefined,
  serviceChecks: boolean,
  atMs: number,
): Uint8Array {
  return objectBytes(instance, healthAtFirst(instance, known, serviceChecks, text(atMs)));
}

/** Whether the checks of a service must leave the health of this instance alone, because its own results make it fail. */
export function failsByResults(json: Uint8Array, level: number): boolean {
  return level >= since.registryTxn && reportedFault(parseObject(json) ?? {}) !== undefined;
}

function healthAtFirst(
  instance: JsonObject,
  known: JsonObject | undefined,
  serviceChecks: boolean,
  at: unknown,
): Omit<Added, 'statusReason' | 'statusChangedAtMs'> {
  const fault = reportedFault(instance);
  if (fault !== undefined) {
    const failingSince = known?.health === 'FAILING' ? known.healthChangedAtMs : undefined;
    return { health: 'FAILING', healthReason: fault, healthChangedAtMs: failingSince ?? at };
  }
  const checked = instance.checks !== undefined || serviceChecks;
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

/** Equal ones have equal JSON: who writes it sorts the names. */
function sameEndpoint(a: JsonObject, b: JsonObject): boolean {
  return (
    a.address === b.address &&
    a.port === b.port &&
    JSON.stringify(a.ports) === JSON.stringify(b.ports) &&
    JSON.stringify(a.checks) === JSON.stringify(b.checks)
  );
}

/** Only below since.marks; later it is instance-status-json.ts that says so. */
function statusSince(
  instance: JsonObject,
  known: JsonObject | undefined,
): Pick<Added, 'statusReason' | 'statusChangedAtMs'> {
  if (known === undefined || known.status !== instance.status)
    return { statusReason: undefined, statusChangedAtMs: instance.registeredAtMs };
  return {
    statusReason: known.statusReason,
    statusChangedAtMs: known.statusChangedAtMs ?? known.registeredAtMs,
  };
}

/** Only below since.marks. Undefined: what is registered is not a JSON object. */
export function withStatus(json: Uint8Array, status: string, reason: string, atMs: number): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const { statusReason: _, statusChangedAtMs, ...rest } = instance;
  const changedAt = instance.status === status ? statusChangedAtMs : text(atMs);
  return objectBytes({ ...rest, status, statusReason: reason || undefined, statusChangedAtMs: changedAt });
}

/** The guard holds it: its lease has ended. */
function isHeld({ lease }: JsonObject): boolean {
  return lease !== undefined;
}

/** Undefined: nothing changes, because its health is that already, the guard holds it, or nothing checks it. */
export function withHealth(
  json: Uint8Array,
  health: 'PASSING' | 'FAILING',
  reason: string,
  atMs: number,
  serviceChecks: boolean,
): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined || (instance.checks === undefined && !serviceChecks)) return undefined;
  if (isHeld(instance) || healthOf(instance) === health) return undefined;
  return changedHealth(instance, health, reason, atMs);
}

/** Passing, for one that nothing checks any more; undefined: nothing changes. */
export function withoutChecks(json: Uint8Array, atMs: number): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined || instance.checks !== undefined) return undefined;
  if (isHeld(instance) || healthOf(instance) === 'PASSING') return undefined;
  return changedHealth(instance, 'PASSING', 'the service has no checks any more', atMs);
}

/**
 * What the guard keeps of an instance whose lease has ended: suspect, with that lease, by which its owner can still remove it. One that was failing goes on
 * failing: that its lease has ended as well makes it no better.
 */
export function suspected(json: Uint8Array, lease: LeaseId, reason: string, atMs: number): Uint8Array {
  const instance = parseObject(json);
  if (instance === undefined) return json;
  const held = { ...instance, lease };
  return healthOf(held) === 'FAILING' ? objectBytes(held) : changedHealth(held, 'SUSPECT', reason, atMs);
}

/** The lease by which the owner of a suspect instance may still remove it. */
export function endedLease(json: Uint8Array): unknown {
  return parseObject(json)?.lease;
}

/** Of registrations that this one has replaced. */
export function formerLeases(known: JsonObject | undefined): readonly LeaseId[] {
  return (known?.formerLeases ?? []) as readonly LeaseId[];
}

function changedHealth(instance: JsonObject, health: string, reason: string, atMs: number): Uint8Array {
  const {
    health: _,
    healthReason: _reason,
    healthChangedAtMs: _at,
    statusReason,
    statusChangedAtMs,
    ...rest
  } = instance;
  return objectBytes({
    ...rest,
    health,
    healthReason: reason || undefined,
    healthChangedAtMs: text(atMs),
    statusReason,
    statusChangedAtMs,
  });
}

/** 64-bit numbers are strings in proto3 JSON; a time that is not known is left out. */
function text(atMs: number): string | undefined {
  return atMs > 0 ? String(atMs) : undefined;
}
