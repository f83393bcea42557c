/** Converts service settings between the API message and the proto3 JSON stored in the key space. */

import type { AllFields } from '../../base/all-fields.js';
import { AssertionFailure } from '../../base/assert.js';
import { decodeJson } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import { parseObject } from '../../base/json/json-object.js';
import { limits } from '../../base/limits.js';
import { balancingPolicyNames, isBalancingPolicyName } from '../../base/registry/balancing-policy.js';
import type { VersionShare } from '../../base/registry/traffic.js';
import type { Guard, Routing, ServiceSettings } from '../../wire/proto/gen/quorate.js';
import { checkHealthChecks, type HealthCheckJson, healthCheckFromJson, healthCheckJson } from './health-check.js';
import type { KeyVersion } from './key-version.js';
import { checkRouting, type RoutingJson, routingFromJson, routingJson } from './routing.js';
import { checkNamespace, checkRange, checkServiceName, shown } from './validate.js';

/**
 * Defaults for a service without settings. The state machine depends on them, so changing a value requires a feature
 * level (src/base/levels.ts).
 */
const defaultBalancingPolicy = 'weighted_round_robin';
export const selfPreservationDefaults = {
  off: false,
  percent: 50,
  atLeast: 3,
  windowMs: 30_000,
  holdMs: 600_000,
} as const;

/** Stored settings as proto3 JSON. Zero values are omitted, and 64-bit integers are strings. */
export interface SettingsJson {
  readonly namespace: string;
  readonly name: string;
  readonly guard?: {
    readonly off?: boolean;
    readonly percent?: number;
    readonly atLeast?: number;
    readonly windowMs?: string;
    readonly holdMs?: string;
  };
  readonly policy?: string;
  readonly checks?: readonly HealthCheckJson[];
  readonly routing?: RoutingJson;
  readonly minDrainMs?: number;
  readonly minUsable?: number;
}

/** A service's settings with defaults filled in. */
export type ResolvedSettings = ServiceSettings & { readonly routing: Routing };

/** @throws QuorateError INVALID_NAME or INVALID_FIELD */
export function checkSettings(settings: ServiceSettings): void {
  checkNamespace(settings.namespace, 'settings.namespace');
  checkServiceName(settings.name, 'settings.name');
  const { guard: selfPreservation, policy } = settings;
  if (selfPreservation) {
    checkRange(selfPreservation.percent, 'settings.guard.percent', 1, 100);
    checkRange(selfPreservation.atLeast, 'settings.guard.at_least', 1, limits.maxSelfPreservationMin);
    checkRange(
      selfPreservation.windowMs,
      'settings.guard.window_ms',
      limits.minSelfPreservationWindowMs,
      limits.maxSelfPreservationWindowMs,
    );
    checkRange(
      selfPreservation.holdMs,
      'settings.guard.hold_ms',
      limits.minSelfPreservationHoldMs,
      limits.maxSelfPreservationHoldMs,
    );
  }
  if (policy !== '' && !isBalancingPolicyName(policy))
    throw new QuorateError(
      'INVALID_FIELD',
      `settings.policy ${shown(policy)} must be one of ${balancingPolicyNames.join(', ')}`,
      {
        field: 'settings.policy',
      },
    );
  checkHealthChecks(settings.checks, 'settings.checks');
  checkRange(settings.minDrainMs ?? 0, 'settings.min_drain_ms', 1, limits.maxDrainWaitMs);
  checkRange(settings.minUsable ?? 0, 'settings.min_usable', 1, limits.maxMinUsable);
  if (settings.routing) checkRouting(settings.routing, 'settings.routing');
}

/**
 * Serializes validated settings, with fields in protobuf order and defaults filled in. The version comes from the key.
 */
export function settingsJson(settings: ServiceSettings): Buffer {
  const { guard: selfPreservation } = settings;
  const json: SettingsJson = {
    namespace: settings.namespace,
    name: settings.name,
    guard: {
      off: selfPreservation?.off || undefined,
      percent: selfPreservation?.percent || selfPreservationDefaults.percent,
      atLeast: selfPreservation?.atLeast || selfPreservationDefaults.atLeast,
      windowMs: String(selfPreservation?.windowMs || selfPreservationDefaults.windowMs),
      holdMs: String(selfPreservation?.holdMs || selfPreservationDefaults.holdMs),
    } satisfies AllFields<Guard>,
    policy: settings.policy || defaultBalancingPolicy,
    checks: settings.checks.length > 0 ? settings.checks.map(healthCheckJson) : undefined,
    routing: settings.routing ? routingJson(settings.routing) : undefined,
    minDrainMs: settings.minDrainMs,
    minUsable: settings.minUsable,
  } satisfies AllFields<ServiceSettings, 'version'>;
  return Buffer.from(JSON.stringify(json));
}

/** Returns a service's settings, or the defaults if `version` is undefined. */
export function settingsFromVersion(
  namespace: string,
  name: string,
  version: KeyVersion | undefined,
): ResolvedSettings {
  const json = version ? parse(version) : undefined;
  const selfPreservation = json?.guard;
  return {
    namespace,
    name,
    guard: {
      off: selfPreservation?.off ?? selfPreservationDefaults.off,
      percent: selfPreservation?.percent ?? selfPreservationDefaults.percent,
      atLeast: selfPreservation?.atLeast ?? selfPreservationDefaults.atLeast,
      windowMs: Number(selfPreservation?.windowMs ?? selfPreservationDefaults.windowMs),
      holdMs: Number(selfPreservation?.holdMs ?? selfPreservationDefaults.holdMs),
    } satisfies AllFields<Guard>,
    policy: json?.policy ?? defaultBalancingPolicy,
    checks: json?.checks?.map(healthCheckFromJson) ?? [],
    version: version?.version ?? 0,
    routing: routingFromJson(json?.routing),
    minDrainMs: json?.minDrainMs || undefined,
    minUsable: json?.minUsable || undefined,
  } satisfies AllFields<ServiceSettings>;
}

/** Returns a service's traffic split. Unreadable settings have none, so that they cannot fail a list of instances. */
export function splitOf(version: KeyVersion | undefined): readonly VersionShare[] {
  const json: Partial<SettingsJson> | undefined = version && parseObject(version.value);
  return json?.routing?.split ?? [];
}

function parse({ key, value }: KeyVersion): SettingsJson {
  try {
    return decodeJson<SettingsJson>(value);
  } catch (cause) {
    throw new AssertionFailure(`the registry record ${key} is not valid JSON: ${String(cause)}`);
  }
}
