/** Service settings, and their conversion to and from protobuf. */

import type { AllFields } from '../../base/all-fields.js';
import type {
  GetServiceResponse,
  Guard,
  ServiceSettings as ServiceSettingsMessage,
  ServiceSettingsIn as ServiceSettingsMessageIn,
} from '../../wire/proto/gen/quorate.js';
import { list } from '../checks.js';
import { type HealthCheck, healthCheckMessage, healthChecksOf, type ResolvedHealthCheck } from './health-check.js';
import type { Health, InstanceStatus } from './instance.js';
import { type ResolvedRouting, type Routing, routingMessage, routingOf } from './routing.js';

/** The load balancing policy that consumers use to choose among a service's instances. */
export type BalancingPolicy =
  | 'pick_first'
  | 'round_robin'
  | 'weighted_round_robin'
  | 'least_request'
  | 'consistent_hash';

/**
 * Self-preservation settings. Self-preservation keeps instances listed when many leases of a service expire at once,
 * for example during a network partition.
 */
export interface GuardSettings {
  /** Disables self-preservation. */
  readonly off?: boolean;
  /**
   * If more than this percentage of the instances expire within the window, they stay listed as SUSPECT. Default: 50.
   */
  readonly percent?: number;
  /** The minimum number of expired instances that triggers self-preservation. Default: 3. */
  readonly atLeast?: number;
  /** The window in which expirations are counted, from 1,000 to 600,000 ms. Default: 30,000. */
  readonly windowMs?: number;
  /** The maximum time that an instance stays listed as SUSPECT, from 1,000 to 86,400,000 ms. Default: 600,000. */
  readonly holdMs?: number;
}

/** Settings for all instances and consumers of a service. Omitted settings use their defaults, unless noted. */
export interface ServiceSettings {
  /** The self-preservation settings. */
  readonly guard?: GuardSettings;
  /** The load balancing policy for consumers that do not set their own. Default: weighted_round_robin. */
  readonly policy?: BalancingPolicy;
  /** Up to 4 default health checks for instances that define none. */
  readonly checks?: readonly HealthCheck[];
  /** The traffic split, retry policy and hash header. If omitted, they are unchanged. `{}` clears them. */
  readonly routing?: Routing;
  /** The minimum duration of a drain, up to 600,000 ms. If omitted, it is unchanged. 0 removes it. */
  readonly minDrainMs?: number;
  /**
   * The number of usable instances that operators' drains and status overrides must leave, up to 10,000. If omitted, it
   * is unchanged. 0 removes it.
   */
  readonly minUsable?: number;
}

/** A service's settings and instance counts. */
export interface ServiceInfo {
  readonly namespace: string;
  readonly name: string;
  /** The self-preservation settings, with defaults filled in. */
  readonly guard: Required<GuardSettings>;
  /** The load balancing policy. A newer cluster may return one that this client does not know. */
  readonly policy: string;
  /** The default health checks for instances that define none. */
  readonly checks: readonly ResolvedHealthCheck[];
  /** The traffic split, retry policy and hash header. */
  readonly routing?: ResolvedRouting;
  /** The minimum duration of a drain, if one is set. */
  readonly minDrainMs?: number;
  /** The number of usable instances that operators must leave, if one is set. */
  readonly minUsable?: number;
  /** The version of the settings, starting at 1. 0 if they were never set. */
  readonly version: number;
  /** The number of instances by status. */
  readonly statuses: Readonly<Partial<Record<InstanceStatus, number>>>;
  /** The number of instances by health. */
  readonly healths: Readonly<Partial<Record<Health, number>>>;
  /** The number of instances that expired within the self-preservation window and are no longer listed. */
  readonly ended: number;
  /** When self-preservation started keeping instances, in Unix milliseconds. Undefined if it is not active. */
  readonly guardingSinceMs: number | undefined;
}

/** Converts service settings to their protobuf message. */
export function settingsMessage(namespace: string, name: string, settings: ServiceSettings): ServiceSettingsMessageIn {
  const { guard, policy, checks, routing, minDrainMs, minUsable } = settings;
  return {
    namespace,
    name,
    guard,
    policy,
    checks: checks && list(checks, 'checks').map(healthCheckMessage),
    routing: routing && routingMessage(routing),
    minDrainMs,
    minUsable,
  } satisfies AllFields<ServiceSettingsMessage, 'version'>;
}

/** The settings that load balancing uses. */
export type BalancingSettings = Pick<ServiceInfo, 'policy'> & Partial<Pick<ServiceInfo, 'routing' | 'version'>>;

export function balancingSettingsOf({ policy, routing, version }: ServiceSettingsMessage): BalancingSettings {
  return { policy, routing: routing ? routingOf(routing) : undefined, version };
}

/** The settings that a ServiceInfo has only if they are set. */
type IfSet = 'routing' | 'minDrainMs' | 'minUsable';

export function serviceInfoOf(response: GetServiceResponse): ServiceInfo {
  const { settings } = response;
  return {
    namespace: settings?.namespace ?? '',
    name: settings?.name ?? '',
    guard: selfPreservationOf(settings),
    policy: settings?.policy ?? '',
    checks: healthChecksOf(settings?.checks ?? []),
    ...(settings?.routing && { routing: routingOf(settings.routing) }),
    ...(settings?.minDrainMs ? { minDrainMs: settings.minDrainMs } : {}),
    ...(settings?.minUsable ? { minUsable: settings.minUsable } : {}),
    version: settings?.version ?? 0,
    statuses: { ...response.statuses },
    healths: { ...response.healths },
    ended: response.ended,
    guardingSinceMs: response.guardingSinceMs || undefined,
  } satisfies AllFields<ServiceSettingsMessage, IfSet>;
}

export function selfPreservationOf(settings: ServiceSettingsMessage | null): Required<GuardSettings> {
  const selfPreservation = settings?.guard;
  return {
    off: selfPreservation?.off ?? false,
    percent: selfPreservation?.percent ?? 0,
    atLeast: selfPreservation?.atLeast ?? 0,
    windowMs: selfPreservation?.windowMs ?? 0,
    holdMs: selfPreservation?.holdMs ?? 0,
  } satisfies AllFields<Guard>;
}
