/** The client's representation of service instances. */

import type { AllFields } from '../../base/all-fields.js';
import type { AssignedField } from '../../base/registry/assigned-field.js';
import { conditionOf, isInService } from '../../base/registry/condition.js';
import type { StatusMark__Output as StatusOverrideMessage } from '../../wire/proto/gen/quorate/v1/StatusMark.js';
import type {
  Instance as InstanceMessage,
  InstanceIn as InstanceMessageIn,
  InstanceSelectorIn,
} from '../../wire/proto/gen/quorate.js';
import { integer, list, oneOf } from '../checks.js';
import { type HealthCheck, healthCheckMessage, healthChecksOf, type ResolvedHealthCheck } from './health-check.js';

/**
 * The status of an instance. STARTING means that it is not ready yet. DRAINING means that it finishes current requests
 * but should receive no new ones.
 */
export type InstanceStatus = 'UP' | 'DRAINING' | 'DOWN' | 'STARTING';

/**
 * The health of an instance, as observed by the cluster:
 * - PASSING: its lease is being renewed and its health checks, if any, pass.
 * - FAILING: its health checks fail.
 * - SUSPECT: its lease expired together with many others, so self-preservation keeps it listed.
 * - UNCHECKED: its health checks have no result yet.
 */
export type Health = 'PASSING' | 'FAILING' | 'SUSPECT' | 'UNCHECKED';

/** Identifies an instance. */
export interface InstanceRef {
  readonly namespace: string;
  readonly service: string;
  /** The instance ID, unique within its service. */
  readonly id: string;
}

/** A status override set by an operator. */
export interface StatusMark {
  readonly status: InstanceStatus;
  readonly reason: string;
  /** The operator who set the override. */
  readonly operator: string;
  /** When the override was set, in Unix milliseconds. */
  readonly setAtMs: number;
}

/** The system that an instance is copied from, and that maintains its status. */
export interface InstanceOrigin {
  /** The kind of system: `kubernetes`, or `region` for a remote instance. */
  readonly kind: string;
  /** The name that the operator gave that system. */
  readonly name: string;
  /** Tells apart two systems that were given the same name. */
  readonly id?: string;
  /** For a remote instance: the number of local instances that the service had before its failover. */
  readonly replaces?: number;
}

/** The fields by which callers of another protocol select an instance. Those of the other protocols are empty. */
export interface ProtocolFields {
  /** The protocol that registered the instance: `consul`, `eureka`, `nacos` or `zookeeper`. */
  readonly protocol: string;
  /** The service's name in that protocol, if the registry does not allow it and has generated another. */
  readonly serviceName: string;
  /** Consul's tags. */
  readonly tags: readonly string[];
  /** Consul's tagged addresses. */
  readonly taggedAddresses: readonly { readonly tag: string; readonly address: string; readonly port: number }[];
  /** Nacos' cluster. */
  readonly cluster: string;
  /** Eureka's host name. */
  readonly hostName: string;
  /** Eureka's VIP addresses. */
  readonly vipAddress: string;
  readonly secureVipAddress: string;
  /** The VIP addresses that may be listed although they name another service. */
  readonly authorizedVips: readonly string[];
}

/** A weight that an operator has set in place of the instance's own. */
export interface WeightOverride {
  /** The weight that the instance registered with. */
  readonly ownWeight: number;
  /** The operator who set the override. */
  readonly operator: string;
  /** When the override was set, in Unix milliseconds. */
  readonly setAtMs: number;
}

/** The data that an instance registers with. */
export interface InstanceData extends InstanceRef {
  /**
   * The host name or IP address that consumers connect to. `register` replaces a wildcard, `0.0.0.0` or `::`, with
   * `ownAddress()`, and leaves the ID as it is.
   */
  readonly address: string;
  /** The main port that consumers connect to. */
  readonly port: number;
  /**
   * The load balancing weight, relative to other instances, from 1 to 10,000. Default: 100. To stop an instance's traffic,
   * drain it.
   */
  readonly weight?: number;
  /** The instance's availability zone, used for zone-aware load balancing. */
  readonly zone?: string;
  /** The application's version. */
  readonly version?: string;
  /** Custom labels, at most 64 entries and 16 KiB in total. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** The instance's status. Default: UP. */
  readonly status?: InstanceStatus;
  /** Up to 4 health checks, all of which must pass. Defaults to the checks in the service's settings. */
  readonly checks?: readonly HealthCheck[];
  /** Up to 16 additional named ports, such as "metrics". */
  readonly ports?: Readonly<Record<string, number>>;
  /** Set if the instance is copied from another system. The checks in the service's settings then do not apply. */
  readonly origin?: InstanceOrigin;
  /** Present if another protocol has registered the instance. A registration without an origin ignores it. */
  readonly protocolFields?: ProtocolFields;
}

/** A registered instance. */
export interface Instance
  extends Required<Omit<InstanceData, 'origin' | 'protocolFields'>>,
    Pick<InstanceData, 'origin' | 'protocolFields'> {
  /** The instance's health checks, with defaults filled in. */
  readonly checks: readonly ResolvedHealthCheck[];
  /** The ID of the instance's lease, in lowercase hex. If the instance is SUSPECT, this lease has expired. */
  readonly lease: string;
  /** The store revision at which the instance was registered. */
  readonly createRevision: number;
  /** The store revision of the instance's last change. */
  readonly revision: number;
  /** When the instance registered, in Unix milliseconds. */
  readonly registeredAtMs: number;
  /** The instance's health, as observed by the cluster. */
  readonly health: Health;
  /** True if the health is FAILING and the checks have never passed. Panic mode leaves such an instance out. */
  readonly neverPassed?: boolean;
  /** Explains the health, for example by naming the check that timed out. */
  readonly healthReason: string;
  /** When the health last changed, in Unix milliseconds. */
  readonly healthChangedAtMs: number;
  /** The reason given for the last status change. */
  readonly statusReason: string;
  /** When the status last changed, in Unix milliseconds. */
  readonly statusChangedAtMs: number;
  /**
   * The operator's status override, if any. It lasts until an operator removes it. `status` is the worse of the
   * override and the owner's status.
   */
  readonly mark?: StatusMark;
  /** The owner's status while an override exists. Absent if it is UP. */
  readonly ownStatus?: InstanceStatus;
  /** Present if `weight` was set by an operator. */
  readonly weightOverride?: WeightOverride;
}

/** Filters instances. All given conditions must match, and an empty selector matches every instance. */
export interface InstanceSelector {
  /** Matches instances with any of these statuses. */
  readonly statuses?: readonly InstanceStatus[] | undefined;
  /** Matches instances in any of these zones. */
  readonly zones?: readonly string[] | undefined;
  /** Matches instances with any of these versions. */
  readonly versions?: readonly string[] | undefined;
  /** Matches instances with any of these health states. */
  readonly healths?: readonly Health[] | undefined;
  /** The instance's metadata must contain all of these entries. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  /**
   * Up to 32 metadata expressions: "key=value", "key!=value" (also matches if the key is absent), "key in (a, b)", "key
   * notin (a, b)", "key" or "!key".
   */
  readonly expressions?: readonly string[] | undefined;
}

/** A service with its instance counts. */
export interface ServiceSummary {
  readonly name: string;
  /** The number of registered instances. */
  readonly instances: number;
  /** The number of instances with status UP. */
  readonly up: number;
  /** The number of instances that are UP, and PASSING or SUSPECT. */
  readonly usable?: number | undefined;
}

const statusNames: readonly InstanceStatus[] = ['UP', 'UP', 'DRAINING', 'DOWN', 'STARTING'];
const healthNames: readonly Health[] = ['PASSING', 'PASSING', 'FAILING', 'SUSPECT', 'UNCHECKED'];

/** Converts a protobuf enum value to a status. */
export function statusOf(status: number): InstanceStatus {
  return statusNames[status] ?? 'DOWN';
}

/** The protobuf enum value of each status. */
export const statusNumber = { UP: 1, DRAINING: 2, DOWN: 3, STARTING: 4 } as const satisfies Record<
  InstanceStatus,
  number
>;

/** The protobuf enum value of each health state. */
export const healthNumber = { PASSING: 1, FAILING: 2, SUSPECT: 3, UNCHECKED: 4 } as const satisfies Record<
  Health,
  number
>;

/** Returns true if an instance should receive requests: its status is UP and its health is PASSING or SUSPECT. */
export function isUsable(instance: Pick<Instance, 'status' | 'health'>): boolean {
  return isInService(conditionOf(instance));
}

/** The fields that an instance has only if they are set. */
type IfSet = 'neverPassed' | 'mark' | 'ownStatus' | 'origin' | 'protocolFields' | 'weightOverride';

export function instanceOf(message: InstanceMessage): Instance {
  return {
    namespace: message.namespace,
    service: message.service,
    id: message.id,
    address: message.address,
    port: message.port,
    weight: message.weight,
    zone: message.zone,
    version: message.version,
    metadata: { ...message.metadata },
    status: statusOf(message.status),
    lease: message.lease,
    createRevision: message.createRevision,
    revision: message.revision,
    registeredAtMs: message.registeredAtMs,
    checks: healthChecksOf(message.checks),
    ports: { ...message.ports },
    health: healthNames[message.health] ?? 'FAILING',
    healthReason: message.healthReason,
    healthChangedAtMs: message.healthChangedAtMs,
    statusReason: message.statusReason,
    statusChangedAtMs: message.statusChangedAtMs,
    ...(message.neverPassed && { neverPassed: true }),
    ...(message.mark && { mark: statusOverrideOf(message.mark) }),
    ...(message.mark && message.ownStatus !== 0 && { ownStatus: statusOf(message.ownStatus) }),
    ...(message.origin && { origin: originOf(message.origin) }),
    ...(message.protocolFields && { protocolFields: { ...message.protocolFields } }),
    ...(message.weightOverride && { weightOverride: weightOverrideOf(message.weightOverride) }),
  } satisfies AllFields<InstanceMessage, IfSet | 'ownStatusReason'>;
}

function weightOverrideOf(message: NonNullable<InstanceMessage['weightOverride']>): WeightOverride {
  return { ownWeight: message.ownWeight, operator: message.operatorName, setAtMs: message.setAtMs };
}

function originOf({ kind, name, id, replaces }: NonNullable<InstanceMessage['origin']>): InstanceOrigin {
  return { kind, name, id, ...(replaces ? { replaces } : {}) } satisfies AllFields<
    NonNullable<InstanceMessage['origin']>,
    'replaces'
  >;
}

function statusOverrideOf({ status, reason, operatorName, setAtMs }: StatusOverrideMessage): StatusMark {
  return { status: statusOf(status), reason, operator: operatorName, setAtMs };
}

/** Returns a unique map key for an instance. None of the parts can contain a slash. */
export function instanceName(ref: InstanceRef): string {
  return `${ref.namespace}/${ref.service}/${ref.id}`;
}

/** Converts instance data to its protobuf message. */
export function instanceMessage(data: InstanceData): InstanceMessageIn {
  return {
    namespace: data.namespace,
    service: data.service,
    id: data.id,
    address: data.address,
    port: data.port,
    weight: checkedWeight(data.weight),
    zone: data.zone,
    version: data.version,
    metadata: data.metadata,
    status: oneOf(statusNumber, data.status ?? 'UP', 'status'),
    checks: data.checks && list(data.checks, 'checks').map(healthCheckMessage),
    ports: data.ports,
    origin: data.origin,
    protocolFields: data.protocolFields && protocolFieldsMessage(data.protocolFields),
  } satisfies AllFields<InstanceMessage, AssignedField>;
}

/** The protocol cannot tell 0 from an omitted weight, so members would take it for the default. */
function checkedWeight(weight: number | undefined): number | undefined {
  if (weight !== undefined && weight !== null && integer(weight, 'instance.weight') === 0)
    throw new TypeError("instance.weight must be 1 to 10000; to stop an instance's traffic, call drain()");
  return weight;
}

function protocolFieldsMessage(fields: ProtocolFields): InstanceMessageIn['protocolFields'] {
  const { tags, taggedAddresses, authorizedVips } = fields;
  return {
    ...fields,
    tags: list(tags, 'tags'),
    taggedAddresses: list(taggedAddresses, 'taggedAddresses'),
    authorizedVips: list(authorizedVips, 'authorizedVips'),
  };
}

export function selectorMessage(selector: InstanceSelector | undefined): InstanceSelectorIn | undefined {
  if (!selector) return undefined;
  return {
    statuses:
      selector.statuses && list(selector.statuses, 'statuses').map((each) => oneOf(statusNumber, each, 'statuses')),
    zones: selector.zones && list(selector.zones, 'zones'),
    versions: selector.versions && list(selector.versions, 'versions'),
    healths: selector.healths && list(selector.healths, 'healths').map((each) => oneOf(healthNumber, each, 'healths')),
    metadata: selector.metadata,
    expressions: selector.expressions && list(selector.expressions, 'expressions'),
  };
}
