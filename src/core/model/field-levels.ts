/**
 * The feature levels of the fields of instances, service settings and rollouts. An older member would store these
 * fields, but ignore them. CommandType cannot declare them: commands carry instances and settings as encoded JSON, and
 * trials and previews have no command. Every check here throws LEVEL_NOT_KNOWN at once.
 */
import { QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import type { HealthCheck, Rollout as RolloutMessage, ServiceSettings } from '../../wire/proto/gen/quorate.js';
import { hasOptions } from './health-check.js';
import { featureLevelError } from './level-error.js';
import type { Rollout } from './releases/rollout.js';

export function checkHealthChecksSupported(checks: readonly HealthCheck[], level: number): void {
  if (level < since.checkOptions && checks.some(hasOptions))
    throw unsupported(
      'the method, headers, body, redirects and TLS verification of health checks need',
      since.checkOptions,
    );
  if (level < since.tlsChecks && checks.some(({ grpc, http }) => grpc?.tls || http?.tls))
    throw unsupported('health checks over TLS need', since.tlsChecks);
}

export function checkOriginSupported(level: number): void {
  if (level < since.origins) throw unsupported('the origin of an instance needs', since.origins);
}

export function checkProtocolFieldsSupported(level: number): void {
  if (level < since.protocolFields) throw unsupported('the protocol fields of an instance need', since.protocolFields);
}

export function checkSettingsSupported(
  { checks, routing, minDrainMs, minUsable }: ServiceSettings,
  level: number,
): void {
  checkHealthChecksSupported(checks, level);
  if (level < since.serviceRouting && (routing?.hashHeader || routing?.retry || routing?.split.length))
    throw unsupported('a hash header, retry policy or traffic split needs', since.serviceRouting);
  if (level < since.minDrainTime && minDrainMs) throw featureLevelError();
  if (level < since.minUsable && minUsable) throw unsupported('a minimum of usable instances needs', since.minUsable);
}

/** @param rollout the requested rollout, completed from the release policy */
export function checkRolloutSupported(requested: RolloutMessage | null, rollout: Rollout, level: number): void {
  if (level < since.releaseEvidence && (requested?.conditions.length || requested?.bakeMs)) throw featureLevelError();
  if (level < since.canaryRules && rollout.steps.some(({ approval }) => approval)) throw featureLevelError();
  if (level < since.requestOutcomes && rollout.guard?.tolerate) throw featureLevelError();
}

function unsupported(subjectAndVerb: string, level: number): QuorateError {
  return new QuorateError(
    'LEVEL_NOT_KNOWN',
    `${subjectAndVerb} feature level ${level}: upgrade all members, then run "quorate cluster upgrade"`,
  );
}
