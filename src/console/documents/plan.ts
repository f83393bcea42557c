/** The rollout and schedule form values. The member validates their ranges. */

import { parseDuration } from '../../base/duration.js';
import type { Input } from '../../wire/http/routes.js';

export const defaultPlan = {
  inSteps: false,
  steps: '1, 25%',
  guarded: true,
  stepTime: '5m',
  services: '',
  where: '',
  by: '',
  at: '',
  until: '',
  reviewed: false,
  override: '',
};
export type Plan = Readonly<typeof defaultPlan>;

/** Returns the time zone in which the user enters times. */
export function timeZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}

export function planProblems({ inSteps, steps, guarded, stepTime }: Plan): { steps?: string; stepTime?: string } {
  if (!inSteps) return {};
  const isShare = (part: string) => /^([1-9]\d{0,8}|([1-9]\d?|100) ?%)$/.test(part.trim());
  return {
    steps: steps.split(',').every(isShare)
      ? undefined
      : 'Enter counts or percentages from 1% to 100%, separated by commas',
    stepTime: guarded && !parseDuration(stepTime.trim()) ? 'Enter a duration such as 90s or 5m' : undefined,
  };
}

export function rolloutOf(plan: Plan): Input<'POST /proposals'>['rollout'] {
  if (!plan.inSteps) return undefined;
  const steps = plan.steps.split(',').map((part) => ({
    [part.includes('%') ? 'percent' : 'count']: Number.parseInt(part, 10),
    services: plan.services.split(/[\s,]+/).filter(Boolean),
    // Split at commas, except inside parentheses as in "tier in (beta, staff)".
    expressions: plan.where
      .split(/,(?![^(]*\))/)
      .map((each) => each.trim())
      .filter(Boolean),
    by: plan.by.trim(),
    forMs: plan.guarded ? parseDuration(plan.stepTime.trim()) : undefined,
  }));
  return { steps, byHand: !plan.guarded };
}

/** Appends the time zone name, so that the member can reject times that a DST change skips or repeats. */
export function timesOf({ at, until, inSteps }: Plan): { at?: string; until?: string } {
  const zoned = (local: string) => (local ? `${local.replace('T', ' ')} ${timeZone()}` : undefined);
  return { at: zoned(at), until: inSteps ? undefined : zoned(until) };
}
