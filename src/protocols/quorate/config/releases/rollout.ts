/** Converts a release's rollout to and from its protobuf message. */
import { formatDuration } from '../../../../base/duration.js';
import type { QuorateError } from '../../../../base/errors.js';
import { limits } from '../../../../base/limits.js';
import { checkService } from '../../../../core/model/consumer.js';
import { metadataFilter } from '../../../../core/model/expression.js';
import type { Audience, Step } from '../../../../core/model/release.js';
import type { Rollout } from '../../../../core/model/rollout.js';
import { checkAtMost, checkLabel, checkNotNegative, invalidField } from '../../../../core/model/validate.js';
import type { RolloutIn, Rollout as RolloutMessage } from '../../../../wire/proto/gen/quorate.js';

type StepMessage = RolloutMessage['steps'][number];

const defaultStepMs = 300_000;
const defaultSteps: readonly StepMessage[] = [
  { who: null, count: 1, by: '', forMs: 0 },
  { who: null, percent: 25, by: '', forMs: 0 },
];

/**
 * Validates the rollout and applies defaults.
 * @throws QuorateError INVALID_FIELD, INVALID_NAME
 */
export function rolloutOf(message: RolloutMessage | null): Rollout {
  const { steps: given = [], byHand = false, acceptRefusals = 0 } = message ?? {};
  checkAtMost('steps', given.length, 'entries', limits.stepsPerRelease);
  checkNotNegative(acceptRefusals, 'accept_refusals');
  if (byHand && acceptRefusals > 0) throw requiresAnalysis('accept_refusals');
  const steps = (given.length > 0 ? given : defaultSteps).map((step, i) => stepOf(step, byHand, `steps[${i}]`));
  const bytes = Buffer.byteLength(JSON.stringify(steps));
  checkAtMost('steps', bytes, 'bytes', limits.rolloutBytes);
  return { steps, guard: byHand ? undefined : { acceptRefusals } };
}

export function rolloutMessage({ steps, guard }: Rollout): RolloutIn {
  return {
    steps: steps.map(({ who: { services, zones, versions, expressions }, count, percent, by, forMs }) => ({
      who: { services: [...services], zones: [...zones], versions: [...versions], expressions: [...expressions] },
      count: count || undefined,
      percent: percent || undefined,
      by,
      forMs,
    })),
    byHand: !guard,
    acceptRefusals: guard?.acceptRefusals,
  };
}

function stepOf({ who, count, percent, by, forMs }: StepMessage, byHand: boolean, field: string): Step {
  if (count !== undefined && percent !== undefined)
    throw invalidField(field, 'must set either count or percent, not both');
  if (count !== undefined && count < 1) throw invalidField(`${field}.count`, `must be at least 1 (got ${count})`);
  if (percent !== undefined && (percent < 1 || percent > 100))
    throw invalidField(`${field}.percent`, `must be between 1 and 100 (got ${percent})`);
  checkLabel(by, `${field}.by`);
  if (byHand && forMs !== 0) throw requiresAnalysis(`${field}.for_ms`);
  if (forMs !== 0 && (forMs < limits.minStepMs || forMs > limits.maxStepMs)) {
    const [given, min, max] = [forMs, limits.minStepMs, limits.maxStepMs].map(formatDuration);
    throw invalidField(field, `must last between ${min} and ${max} (got ${given})`);
  }
  return {
    who: audienceOf(who, `${field}.who`),
    count: count ?? 0,
    percent: percent ?? 0,
    by,
    forMs: byHand ? 0 : forMs || defaultStepMs,
  };
}

function audienceOf(who: StepMessage['who'], field: string): Audience {
  const checked = (name: keyof Audience, check: (value: string, field: string) => void): readonly string[] => {
    const values = who?.[name] ?? [];
    checkAtMost(`${field}.${name}`, values.length, 'entries', limits.conditionsPerAudience);
    for (const value of values) check(value, `${field}.${name}`);
    return values;
  };
  return {
    services: checked('services', checkService),
    zones: checked('zones', checkLabel),
    versions: checked('versions', checkLabel),
    expressions: checked('expressions', metadataFilter),
  };
}

function requiresAnalysis(field: string): QuorateError {
  return invalidField(field, 'requires canary analysis, which is disabled for a manual release');
}
