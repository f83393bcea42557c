/** Converts a release's rollout to and from its protobuf message. */

import { type SideEffect, sideEffects } from '../base/documents/side-effects.js';
import type { QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import { formatDuration } from '../base/text/duration.js';
import { checkService } from '../core/model/consumer.js';
import { metadataFilter } from '../core/model/expression.js';
import { defaultRules, type ReleaseRules } from '../core/model/releases/policy.js';
import type { Audience, Step } from '../core/model/releases/release.js';
import type { Rollout } from '../core/model/releases/rollout.js';
import { checkAtMost, checkLabel, checkNotNegative, invalidField, shown } from '../core/model/validate.js';
import type { Rollout as RolloutMessage } from '../wire/proto/gen/quorate.js';
import { parseCondition } from './metric-condition.js';

type StepMessage = RolloutMessage['steps'][number];

const defaultStepMs = 300_000;
const plainStep = { who: null, by: '', forMs: 0, bake: false, approval: false, remainingServices: false };
const defaultSteps: readonly StepMessage[] = [
  { ...plainStep, count: 1 },
  { ...plainStep, percent: 25 },
];
/** Members add these steps, and ignore them in a request that repeats an earlier release. */
const isRequested = ({ bake, remainingServices }: StepMessage) => !bake && !remainingServices;

/**
 * Validates the rollout and applies defaults.
 * @throws QuorateError INVALID_FIELD, INVALID_NAME
 */
export function rolloutOf(message: RolloutMessage | null, policy = defaultRules): Rollout {
  const {
    byHand = false,
    acceptRefusals = 0,
    conditions: own = [],
    bakeMs = 0,
    tolerate: intended = [],
  } = message ?? {};
  checkNotNegative(acceptRefusals, 'accept_refusals');
  checkConditions(own.filter((each) => !policy.conditions.includes(each)));
  checkStepDuration(bakeMs, 'bake_ms');
  const steps = stepsOf(requestedSteps(message, policy), byHand);
  if (byHand) {
    for (const [field, value] of Object.entries({
      accept_refusals: acceptRefusals,
      conditions: own.length,
      bake_ms: bakeMs,
      tolerate: intended.length,
    }))
      if (value > 0) throw requiresAnalysis(field);
    return { steps, guard: undefined };
  }
  const forMs = Math.max(bakeMs, policy.bakeMs);
  if (forMs > 0) steps.push({ who: audienceOf(null, ''), count: 0, percent: 0, by: '', forMs, bake: true });
  const conditions = [...new Set([...own, ...policy.conditions])];
  const tolerate = sideEffectsOf([...intended, ...(policy.tolerate ?? [])]);
  return {
    steps,
    guard: { acceptRefusals, ...(conditions.length > 0 && { conditions }), ...(tolerate && { tolerate }) },
  };
}

/** Validates the field `tolerate`. Returns undefined if it is empty. */
export function sideEffectsOf(names: readonly string[]): SideEffect[] | undefined {
  const unknown = names.find((name) => !sideEffects.some((each) => each === name));
  if (unknown !== undefined)
    throw invalidField('tolerate', `must list ${sideEffects.join(' or ')}, not ${shown(unknown)}`);
  return names.length > 0 ? sideEffects.filter((each) => names.includes(each)) : undefined;
}

/** Fills in the steps and durations that the request leaves to the policy. */
function requestedSteps(message: RolloutMessage | null, policy: ReleaseRules): readonly StepMessage[] {
  const given = message?.steps.filter(isRequested) ?? [];
  const [first] = given;
  const defaults = policy.steps.map((step) => ({ ...stepMessage(step), forMs: message?.byHand ? 0 : step.forMs }));
  if (defaults.length === 0) return first ? given : defaultSteps;
  if (!first) return defaults;
  if (!message?.preferPolicySteps)
    return given.map(({ who, count, percent, by, forMs, approval }, i) => ({
      ...plainStep,
      who,
      count,
      percent,
      by,
      // A request with fewer steps needs the later approvals after its last one.
      approval: approval || defaults.slice(i, i + 1 < given.length ? i + 1 : undefined).some((each) => each.approval),
      forMs: forMs || ((defaults[i] ?? defaults.at(-1))?.forMs ?? 0),
    }));
  const hasFilter = Object.values(first.who ?? {}).some(({ length }) => length > 0);
  return defaults.map((step, i) => ({
    ...step,
    approval: step.approval || given[i]?.approval === true,
    who: hasFilter ? first.who : step.who,
    by: first.by || step.by,
    forMs: first.forMs || step.forMs,
  }));
}

export function stepsOf(given: readonly StepMessage[], byHand: boolean): Step[] {
  checkAtMost('steps', given.length, 'entries', limits.stepsPerRelease);
  const steps = given.filter(isRequested).map((step, i) => stepOf(step, byHand, `steps[${i}]`));
  checkAtMost('steps', Buffer.byteLength(JSON.stringify(steps)), 'bytes', limits.rolloutBytes);
  return steps;
}

export function checkConditions(conditions: readonly string[]): void {
  checkAtMost('conditions', conditions.length, 'entries', limits.releaseConditions);
  for (const [i, text] of conditions.entries()) parseCondition(text, `conditions[${i}]`);
}

/** Accepts 0, which stands for the default. */
export function checkStepDuration(forMs: number, field: string): void {
  if (forMs === 0 || (forMs >= limits.minStepMs && forMs <= limits.maxStepMs)) return;
  const [given, min, max] = [forMs, limits.minStepMs, limits.maxStepMs].map(formatDuration);
  throw invalidField(field, `must last between ${min} and ${max} (got ${given})`);
}

export function rolloutMessage({ steps, guard: analysis }: Rollout): RolloutMessage {
  return {
    steps: steps.map(stepMessage),
    byHand: !analysis,
    acceptRefusals: analysis?.acceptRefusals ?? 0,
    conditions: [...(analysis?.conditions ?? [])],
    bakeMs: steps.find(({ bake }) => bake)?.forMs ?? 0,
    preferPolicySteps: false,
    tolerate: [...(analysis?.tolerate ?? [])],
  };
}

export function stepMessage({ who, count, percent, by, forMs, bake, approval, remainingServices }: Step): StepMessage {
  const { services, zones, versions, expressions } = who;
  return {
    who: { services: [...services], zones: [...zones], versions: [...versions], expressions: [...expressions] },
    count: count || undefined,
    percent: percent || undefined,
    by,
    forMs,
    bake: bake === true,
    approval: approval === true,
    remainingServices: remainingServices === true,
  };
}

function stepOf({ who, count, percent, by, forMs, approval }: StepMessage, byHand: boolean, field: string): Step {
  if (count !== undefined && percent !== undefined)
    throw invalidField(field, 'must set either count or percent, not both');
  if (count !== undefined && count < 1) throw invalidField(`${field}.count`, `must be at least 1 (got ${count})`);
  if (percent !== undefined && (percent < 1 || percent > 100))
    throw invalidField(`${field}.percent`, `must be between 1 and 100 (got ${percent})`);
  checkLabel(by, `${field}.by`);
  if (byHand && forMs !== 0) throw requiresAnalysis(`${field}.for_ms`);
  checkStepDuration(forMs, field);
  return {
    who: audienceOf(who, `${field}.who`),
    count: count ?? 0,
    percent: percent ?? 0,
    by,
    forMs: byHand ? 0 : forMs || defaultStepMs,
    ...(approval && !byHand && { approval }),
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
