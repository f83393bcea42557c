/**
 * The feature levels of the fields of instances, service settings and rollouts. An older member would store these
 * fields, but ignore them. CommandType cannot declare them: commands carry instances and settings as encoded JSON, and
 * trials and previews have no command. Every check here throws LEVEL_NOT_KNOWN at once.
 */
import type { FieldOf } from '../../base/all-fields.js';
import { QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import type { AssignedField } from '../../base/registry/assigned-field.js';
import type {
  Guard,
  HealthCheck,
  Instance,
  Rollout as RolloutMessage,
  Routing,
  ServiceSettings,
} from '../../wire/proto/gen/quorate.js';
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

/** The omitted fields exist at every level, except `origin` and `protocolFields`, which have their own checks above. */
export const checkInstanceSupported = gate<
  Instance,
  | AssignedField
  | 'namespace'
  | 'service'
  | 'id'
  | 'address'
  | 'port'
  | 'ports'
  | 'weight'
  | 'zone'
  | 'version'
  | 'metadata'
  | 'status'
  | 'origin'
  | 'protocolFields'
>({
  checks: checkHealthChecksSupported,
});

const needsRouting = needs(since.serviceRouting, 'a hash header, retry policy or traffic split needs');

/** The omitted fields exist at every level. */
export const checkSettingsSupported = gate<ServiceSettings, 'namespace' | 'name' | 'version' | 'policy'>({
  guard: gate<Guard, 'off' | 'percent' | 'atLeast' | 'windowMs' | 'holdMs'>({}),
  checks: checkHealthChecksSupported,
  routing: gate<Routing>({
    hashHeader: needsRouting,
    retry: (retry, level) => needsRouting(Boolean(retry), level),
    split: (split, level) => needsRouting(split.length, level),
  }),
  minDrainMs: (ms, level) => {
    if (level < since.minDrainTime && ms) throw featureLevelError();
  },
  minUsable: needs(since.minUsable, 'a minimum of usable instances needs'),
});

/** @param rollout the requested rollout, completed from the release policy */
export function checkRolloutSupported(requested: RolloutMessage | null, rollout: Rollout, level: number): void {
  if (level < since.releaseEvidence && (requested?.conditions.length || requested?.bakeMs)) throw featureLevelError();
  if (level < since.canaryRules && rollout.steps.some(({ approval }) => approval)) throw featureLevelError();
  if (level < since.requestOutcomes && rollout.guard?.tolerate) throw featureLevelError();
}

type LevelCheck<Value> = (value: Value, level: number) => void;

/** Combines the checks of a message's fields. The compiler demands one for each field that is not named in `Omitted`. */
function gate<Message, Omitted extends keyof Message = never>(
  checks: { readonly [Field in FieldOf<Message, Omitted>]: LevelCheck<Message[Field]> },
): LevelCheck<Message | null> {
  const fields = Object.keys(checks) as FieldOf<Message, Omitted>[];
  return (message, level) => {
    if (message) for (const field of fields) checks[field](message[field], level);
  };
}

/** Returns the check of a scalar field that may be set from level `from` on. */
function needs(from: number, subjectAndVerb: string): LevelCheck<string | number | boolean | undefined> {
  return (value, level) => {
    if (level < from && value) throw unsupported(subjectAndVerb, from);
  };
}

function unsupported(subjectAndVerb: string, level: number): QuorateError {
  return new QuorateError(
    'LEVEL_NOT_KNOWN',
    `${subjectAndVerb} feature level ${level}: upgrade all members, then run "quorate cluster upgrade"`,
  );
}
