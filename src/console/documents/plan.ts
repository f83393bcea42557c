/** The rollout and schedule form values. The member validates their ranges. */

import { limits } from '../../base/limits.js';
import { parseDuration } from '../../base/text/duration.js';
import type { ReleaseStep } from '../../wire/http/releases.js';
import type { Input } from '../../wire/http/routes.js';

export interface Plan {
  readonly inSteps: boolean;
  /** Labels restrict every step. Named consumers are the first step, and `laterSteps` choose among all consumers. */
  readonly target: 'any' | 'labels' | 'names';
  readonly names: readonly string[];
  readonly services: readonly string[];
  /** The ticked values of each label. */
  readonly labels: ReadonlyMap<string, readonly string[]>;
  /** Label selectors, for conditions that cannot be ticked. */
  readonly where: string;
  readonly by: string;
  readonly steps: string;
  readonly laterSteps: string;
  readonly analyzed: boolean;
  readonly stepTime: string;
  /** Whether to use the steps of the release policy. Undefined if it has none. */
  readonly policySteps?: boolean | undefined;
  readonly bakeTime: string;
  readonly condition: string;
  readonly tolerate: readonly string[];
  /** Whether the fields for the schedule, approval and override are shown. */
  readonly showsOptions: boolean;
  readonly at: string;
  readonly until: string;
  readonly reviewed: boolean;
  readonly override: string;
}

export const defaultPlan: Plan = {
  inSteps: false,
  target: 'any',
  names: [],
  services: [],
  labels: new Map(),
  where: '',
  by: '',
  steps: '1, 25%',
  laterSteps: '',
  analyzed: true,
  stepTime: '5m',
  bakeTime: '',
  condition: '',
  tolerate: [],
  showsOptions: false,
  at: '',
  until: '',
  reviewed: false,
  override: '',
};

/** Returns the time zone in which the user enters times. */
export function timeZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}

export function planProblems(plan: Plan): { target?: string; steps?: string; stepTime?: string; bakeTime?: string } {
  const { inSteps, analyzed, stepTime } = plan;
  if (!inSteps) return {};
  const bake = plan.bakeTime.trim();
  const bakeTime = analyzed && bake && !parseDuration(bake) ? 'Enter a duration such as 30m, or nothing' : undefined;
  if (plan.policySteps) return { bakeTime };
  const isShare = (part: string) => /^([1-9]\d{0,8}|([1-9]\d?|100) ?%)$/.test(part.trim());
  return {
    bakeTime,
    target: targetProblem(plan),
    steps: sharesOf(plan).every(isShare)
      ? undefined
      : 'Enter counts or percentages from 1% to 100%, separated by commas',
    stepTime: analyzed && !parseDuration(stepTime.trim()) ? 'Enter a duration such as 90s or 5m' : undefined,
  };
}

function targetProblem(plan: Plan): string | undefined {
  if (plan.target === 'names') {
    if (plan.names.length === 0) return 'Select at least one consumer';
    if (namesSelector(plan).length > limits.expressionLength) return 'Select fewer consumers, or select them by label';
  }
  if (plan.target === 'labels' && plan.services.length + labelSelectors(plan).length === 0)
    return 'Select at least one service or label';
  return undefined;
}

export function rolloutOf(plan: Plan): Input<'POST /proposals'>['rollout'] {
  if (!plan.inSteps) return undefined;
  const forMs = plan.analyzed ? parseDuration(plan.stepTime.trim()) : undefined;
  const steps = sharesOf(plan).map(
    (part): ReleaseStep => ({
      [part.includes('%') ? 'percent' : 'count']: Number.parseInt(part, 10),
      ...(plan.target === 'labels' && { services: plan.services, expressions: labelSelectors(plan) }),
      by: plan.by,
      forMs,
    }),
  );
  if (plan.target === 'names') steps.unshift({ expressions: [namesSelector(plan)], forMs });
  const condition = plan.condition.trim();
  const analysis = plan.analyzed && {
    bakeMs: parseDuration(plan.bakeTime.trim()),
    conditions: condition ? [condition] : undefined,
    tolerate: plan.tolerate.length > 0 ? [...plan.tolerate] : undefined,
  };
  return { steps: plan.policySteps ? [] : steps, byHand: !plan.analyzed, ...analysis };
}

function sharesOf({ target, steps, laterSteps }: Plan): string[] {
  if (target !== 'names') return steps.split(',');
  return laterSteps.trim() === '' ? [] : laterSteps.split(',');
}

function namesSelector({ names }: Plan): string {
  return selectorOf('@name', names);
}

function labelSelectors({ labels, where }: Plan): string[] {
  // Split at commas, except inside parentheses as in "tier in (beta, staff)".
  const typed = where.split(/,(?![^(]*\))/).map((each) => each.trim());
  return [...Array.from(labels, ([label, values]) => selectorOf(label, values)), ...typed.filter(Boolean)];
}

function selectorOf(label: string, values: readonly string[]): string {
  return values.length === 1 ? `${label}=${values[0]}` : `${label} in (${values.join(', ')})`;
}

/** Appends the time zone name, so that the member can reject times that a DST change skips or repeats. */
export function timesOf({ at, until, inSteps }: Plan): { at?: string; until?: string } {
  const zoned = (local: string) => (local ? `${local.replace('T', ' ')} ${timeZone()}` : undefined);
  return { at: zoned(at), until: inSteps ? undefined : zoned(until) };
}
