/** Converts service instances between the API message and the proto3 JSON stored in the key space. */

import type { AllFields } from '../../base/all-fields.js';
import { AssertionFailure } from '../../base/assert.js';
import { decodeJson } from '../../base/bytes.js';
import type { LeaseId } from '../../base/ids.js';
import { objectBytes } from '../../base/json/json-object.js';
import type { AssignedField } from '../../base/registry/assigned-field.js';
import { conditionOf, type InstanceCondition, isInService } from '../../base/registry/condition.js';
import type { InstanceOrigin__Output as Origin } from '../../wire/proto/gen/quorate/v1/InstanceOrigin.js';
import { InstanceStatus } from '../../wire/proto/gen/quorate/v1/InstanceStatus.js';
import type { StatusMark__Output as StatusMark } from '../../wire/proto/gen/quorate/v1/StatusMark.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';
import { readAgentInstance } from './agent-record-reader.js';
import { checkHealthChecks, type HealthCheckJson, healthCheckFromJson, healthCheckJson } from './health-check.js';
import {
  checkStatus,
  type HealthName,
  healthName,
  healthOfName,
  type StatusName,
  statusName,
  statusOfName,
} from './instance-status.js';
import type { KeyVersion } from './key-version.js';
import { type ProtocolRecords, protocolFieldsOf } from './protocol-fields.js';
import { StoredFields } from './stored-fields.js';
import {
  checkAddress,
  checkInstanceId,
  checkLabel,
  checkMetadata,
  checkNamespace,
  checkPort,
  checkPorts,
  checkServiceName,
  checkWeight,
} from './validate.js';

/** The weight of an instance that does not specify one. */
const defaultWeight = 100;

/** A stored instance as proto3 JSON. Zero values are omitted, and 64-bit integers are strings. */
export interface InstanceJson extends ProtocolRecords {
  readonly namespace: string;
  readonly service: string;
  readonly id: string;
  readonly address?: string;
  readonly port?: number;
  readonly weight?: number;
  readonly zone?: string;
  readonly version?: string;
  readonly metadata?: Readonly<Record<string, string>>;
  readonly status?: StatusName;
  /** The instance's expired lease. Set only on instances that self-preservation keeps. */
  readonly lease?: string;
  readonly registeredAtMs?: string;
  readonly checks?: readonly HealthCheckJson[];
  readonly ports?: Readonly<Record<string, number>>;
  readonly health?: HealthName;
  readonly healthReason?: string;
  readonly healthChangedAtMs?: string;
  readonly statusReason?: string;
  readonly statusChangedAtMs?: string;
  readonly mark?: {
    readonly status: StatusName;
    readonly reason?: string;
    readonly operatorName: string;
    readonly setAtMs: string;
  };
  readonly ownStatus?: StatusName;
  readonly ownStatusReason?: string;
  readonly neverPassed?: boolean;
  readonly origin?: Omit<Origin, 'id'> & Partial<Origin>;
  readonly weightOverride?: { readonly ownWeight?: number; readonly operatorName: string; readonly setAtMs: string };
  /** The live leases of superseded registrations. Internal to the state machine. */
  readonly formerLeases?: readonly string[];
  /** Other registrations of the same ID and endpoint join this one instead of replacing it. */
  readonly shared?: boolean;
  /** The registrations that share the instance with its owner. */
  readonly sharers?: readonly Sharer[];
  /** An evacuation has withdrawn the instance. */
  readonly evacuated?: boolean;
  /** A remote instance that is kept after its lease has expired. */
  readonly heldCopy?: boolean;
}

/** One of the registrations that share an instance. */
export interface Sharer {
  readonly lease: LeaseId;
  /** The status that this registration reported. */
  readonly status: string;
  /**
   * The lease's deadline when the registration stopped being the owner. Until the lease is renewed, the registration may
   * be left over from a process that crashed.
   */
  readonly deadline: number;
}

/** Fields of a stored instance whose values have not been validated. */
export type InstanceFields = { readonly [Name in keyof InstanceJson]?: unknown };

/** Like objectBytes, but accepts only the fields that InstanceJson declares. */
export const instanceBytes: (parsed: InstanceFields, ...changes: readonly InstanceFields[]) => Uint8Array = objectBytes;

/** The fields that an instance's owner provides at registration. */
type Registered = Omit<Instance, AssignedField | 'origin' | 'protocolFields'> & Partial<Pick<Instance, 'origin'>>;

/** @throws QuorateError INVALID_NAME or INVALID_FIELD if the instance is invalid */
export function checkInstance(instance: Instance): void {
  checkNamespace(instance.namespace, 'instance.namespace');
  checkServiceName(instance.service, 'instance.service');
  checkInstanceId(instance.id, 'instance.id');
  checkAddress(instance.address, 'instance.address');
  checkPort(instance.port, 'instance.port');
  checkWeight(instance.weight, 'instance.weight');
  checkLabel(instance.zone, 'instance.zone');
  checkLabel(instance.version, 'instance.version');
  checkMetadata(instance.metadata, 'instance.metadata');
  checkHealthChecks(instance.checks, 'instance.checks');
  checkPorts(instance.ports, 'instance.ports');
  if (instance.status !== InstanceStatus.STATUS_UNSPECIFIED) checkStatus(instance.status, 'instance.status');
}

/** @throws QuorateError INVALID_NAME or INVALID_FIELD */
export function checkOrigin({ kind, name, id }: Origin): void {
  checkServiceName(kind, 'instance.origin.kind');
  checkServiceName(name, 'instance.origin.name');
  checkLabel(id, 'instance.origin.id');
}

/**
 * Serializes a validated instance as canonical proto3 JSON: fields in protobuf order, maps sorted and defaults filled
 * in, so that equal instances have equal bytes. The state machine adds health and timestamps. The lease and revisions
 * come from the key.
 * @param registeredAtMs wall-clock time in Unix milliseconds
 * @param ofProtocol extra fields that only the registering protocol reads
 */
export function instanceJson(instance: Registered, registeredAtMs: number, ofProtocol?: InstanceFields): Buffer {
  const { origin } = instance;
  const json: InstanceJson = {
    namespace: instance.namespace,
    service: instance.service,
    id: instance.id,
    address: instance.address || undefined,
    port: instance.port || undefined,
    weight: instance.weight || defaultWeight,
    zone: instance.zone || undefined,
    version: instance.version || undefined,
    metadata: sortedMap(instance.metadata),
    status: statusName(instance.status || InstanceStatus.UP),
    registeredAtMs: String(registeredAtMs),
    checks: instance.checks.length > 0 ? instance.checks.map(healthCheckJson) : undefined,
    ports: sortedMap(instance.ports),
    origin: origin
      ? ({
          kind: origin.kind,
          name: origin.name,
          id: origin.id || undefined,
          replaces: origin.replaces || undefined,
        } satisfies AllFields<Origin>)
      : undefined,
  } satisfies AllFields<Registered>;
  return Buffer.from(JSON.stringify(Object.assign(json, ofProtocol)));
}

/** Returns undefined for an empty map, because proto3 JSON omits it. */
function sortedMap<T>(map: Readonly<Record<string, T>>): Readonly<Record<string, T>> | undefined {
  const entries = Object.entries(map).sort(byKey);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

function byKey([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : 1;
}

/** Converts a live version of a registry key to the API message. */
export function instanceFromVersion(version: KeyVersion): Instance {
  return instanceOf(version, parse(version));
}

/** Like instanceFromVersion, but also returns the JSON, which has the fields of the registering protocol. */
export function parseInstance(version: KeyVersion): { readonly instance: Instance; readonly json: object } {
  const json = parse(version);
  return { instance: instanceOf(version, json), json };
}

function instanceOf(version: KeyVersion, json: InstanceJson): Instance {
  // Release 0.2.0 stored the fields of Consul registrations without validating them.
  if (json.agent !== undefined) Object.assign(json, readAgentInstance(new StoredFields(json)));
  return {
    namespace: json.namespace,
    service: json.service,
    id: json.id,
    address: json.address ?? '',
    port: json.port ?? 0,
    weight: json.weight ?? defaultWeight,
    zone: json.zone ?? '',
    version: json.version ?? '',
    metadata: json.metadata ?? {},
    status: statusOfName(json.status),
    lease: json.lease ?? version.lease,
    createRevision: version.createRevision,
    revision: version.modRevision,
    registeredAtMs: Number(json.registeredAtMs ?? 0),
    checks: json.checks?.map(healthCheckFromJson) ?? [],
    ports: json.ports ?? {},
    health: healthOfName(json.health),
    healthReason: json.healthReason ?? '',
    healthChangedAtMs: Number(json.healthChangedAtMs ?? json.registeredAtMs ?? 0),
    statusReason: json.statusReason ?? '',
    statusChangedAtMs: Number(json.statusChangedAtMs ?? json.registeredAtMs ?? 0),
    mark: json.mark === undefined ? null : statusOverrideFromJson(json.mark),
    ownStatus: json.ownStatus === undefined ? InstanceStatus.STATUS_UNSPECIFIED : statusOfName(json.ownStatus),
    ownStatusReason: json.ownStatusReason ?? '',
    neverPassed: json.neverPassed === true,
    origin: json.origin === undefined ? null : { id: '', ...json.origin },
    weightOverride: weightOverrideOf(json),
    protocolFields: protocolFieldsOf(json),
  } satisfies AllFields<Instance>;
}

function weightOverrideOf({ weightOverride }: InstanceJson): Instance['weightOverride'] {
  if (!weightOverride) return null;
  const { ownWeight = defaultWeight, operatorName, setAtMs } = weightOverride;
  return { ownWeight, operatorName, setAtMs: Number(setAtMs) };
}

function statusOverrideFromJson({
  status,
  reason = '',
  operatorName,
  setAtMs,
}: NonNullable<InstanceJson['mark']>): StatusMark {
  return { status: statusOfName(status), reason, operatorName, setAtMs: Number(setAtMs) };
}

type InstanceVitals = Pick<Instance, 'status' | 'health'> & Partial<Pick<Instance, 'mark'>>;

export function conditionOfInstance({ status, health, mark }: InstanceVitals): InstanceCondition {
  return conditionOf({ status: statusName(status) ?? '', health: healthName(health) ?? '', mark });
}

/** Returns true if the instance may receive traffic. */
export function isUsable(instance: InstanceVitals): boolean {
  return isInService(conditionOfInstance(instance));
}

function parse({ key, value }: KeyVersion): InstanceJson {
  try {
    return decodeJson<InstanceJson>(value);
  } catch (cause) {
    throw new AssertionFailure(`the registry record ${key} is not valid JSON: ${String(cause)}`);
  }
}
