/**
 * Computes an instance's effective status. The owner reports a status when it registers, or later using its lease. An
 * operator can set a status override, which survives anything the owner does. The worse of the two takes effect. A
 * caller that is neither the owner nor an operator sets the effective status directly, unless the override is worse.
 */

import { parseObject } from '../../../base/json/json-object.js';
import { type InstanceFields, instanceBytes } from '../../model/instance.js';
import { defaultStatus } from '../../model/instance-status.js';

/**
 * An operator's status override, as stored in the instance and in its own record. Field names follow registry.proto.
 */
export interface StatusOverride {
  readonly status: string;
  readonly reason?: string | undefined;
  readonly operatorName: string;
  readonly setAtMs?: string | undefined;
}

interface ReportedStatus {
  readonly status: unknown;
  readonly reason: unknown;
}

/** The status fields of an instance's JSON. Undefined fields are omitted. */
type StatusFields = Readonly<
  Record<'status' | 'statusReason' | 'statusChangedAtMs' | 'mark' | 'ownStatus' | 'ownStatusReason', unknown>
>;

const UP: ReportedStatus = { status: defaultStatus, reason: undefined };
const bestToWorst: readonly unknown[] = ['UP', 'STARTING', 'DRAINING', 'DOWN'];

/**
 * Computes the status fields of a registration. If the status is the same as in `known`, the registration being
 * replaced, its reason and timestamp are kept.
 */
export function registeredStatus(
  instance: InstanceFields,
  known: InstanceFields | undefined,
  override: StatusOverride | undefined,
): StatusFields {
  const status = instance.status ?? UP.status;
  const reported = { status, reason: known === undefined ? undefined : reasonFor(known, status) };
  return resolveStatus(known, reported, reported, override, instance.registeredAtMs);
}

/** Applies a reported status. Returns undefined if the registration is not a JSON object. */
export function withReportedStatus(
  json: Uint8Array,
  by: 'owner' | 'anybody',
  status: string,
  reason: string,
  atMs: number,
): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const reported = { status, reason: reason || undefined };
  // The end of an evacuation must not undo a status that was set during it.
  const own = by === 'owner' || instance.evacuated ? reported : UP;
  return instanceBytes(instance, resolveStatus(instance, reported, own, statusOverrideIn(instance), String(atMs)));
}

/**
 * Sets or clears the override. Clearing it restores the owner's status. Returns undefined if `json` is not a JSON
 * object.
 */
export function withStatusOverride(
  json: Uint8Array,
  override: StatusOverride | undefined,
  atMs: number,
): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const own = ownIn(instance);
  return instanceBytes(instance, resolveStatus(instance, own, own, override, String(atMs)));
}

/** Like `withStatusOverride`, but flags the instance, and remembers its status whoever has set it. */
export function withEvacuation(
  json: Uint8Array,
  isEvacuated: boolean,
  override: StatusOverride | undefined,
  atMs: number,
): Uint8Array | undefined {
  const instance = parseObject(json);
  if (instance === undefined) return undefined;
  const { status = UP.status, statusReason: reason } = instance;
  const own = status === statusOverrideIn(instance)?.status ? ownIn(instance) : { status, reason };
  const fields = resolveStatus(instance, own, own, override, String(atMs));
  return instanceBytes(instance, fields, { evacuated: isEvacuated || undefined });
}

function ownIn({ ownStatus, ownStatusReason }: InstanceFields): ReportedStatus {
  return ownStatus === undefined ? UP : { status: ownStatus, reason: ownStatusReason };
}

export function isWorse(status: unknown, than: unknown): boolean {
  return bestToWorst.indexOf(status) > bestToWorst.indexOf(than);
}

/** Returns the status if it was set directly, which means that it is neither the owner's nor the override's. */
export function directStatusOf(json: Uint8Array): string | undefined {
  const instance = parseObject(json) ?? {};
  const { status = UP.status, ownStatus = UP.status } = instance;
  const isDirect = status !== ownStatus && status !== statusOverrideIn(instance)?.status;
  return isDirect && typeof status === 'string' ? status : undefined;
}

/** Serializes the override for its own record, which outlives the instance. */
export function statusOverrideJson(override: StatusOverride): Uint8Array {
  return Buffer.from(JSON.stringify(override));
}

export function parseStatusOverride(json: Uint8Array): StatusOverride | undefined {
  return statusOverrideIn({ mark: parseObject(json) });
}

function statusOverrideIn({ mark: override }: InstanceFields): StatusOverride | undefined {
  return override as StatusOverride | undefined;
}

function resolveStatus(
  before: InstanceFields | undefined,
  reported: ReportedStatus,
  own: ReportedStatus,
  override: StatusOverride | undefined,
  at: unknown,
): StatusFields {
  const { status, reason }: ReportedStatus =
    override !== undefined && bestToWorst.indexOf(override.status) >= bestToWorst.indexOf(reported.status)
      ? { status: override.status, reason: override.reason }
      : reported;
  const isOwn = own.status !== UP.status;
  return {
    status,
    statusReason: reason,
    statusChangedAtMs:
      before !== undefined && before.status === status ? (before.statusChangedAtMs ?? before.registeredAtMs) : at,
    mark: override,
    ownStatus: isOwn ? own.status : undefined,
    ownStatusReason: isOwn ? own.reason : undefined,
  };
}

/** Returns the reason that the instance's owner gave, if the owner last reported this same status. */
function reasonFor(known: InstanceFields, status: unknown): unknown {
  if (known.ownStatus !== undefined || known.mark !== undefined)
    return known.ownStatus === status ? known.ownStatusReason : undefined;
  return known.status === status ? known.statusReason : undefined;
}
