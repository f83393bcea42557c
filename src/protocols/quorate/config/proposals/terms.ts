import { describeInstant, parseInstant } from '../../../../base/instant.js';
import { limits } from '../../../../base/limits.js';
import type { Terms } from '../../../../model/proposal.js';
import { checkLabel, checkSpan, invalidField, shown } from '../../../../model/validate.js';
import type { ProposeRequest } from '../../../../proto/proposal.js';

export const noTerms: Terms = { atMs: 0, untilMs: 0, approvals: 0, override: '' };

/** All but the plan. @param former of the proposal that it replaces. @throws QuorateError INVALID_FIELD */
export function termsOf(request: ProposeRequest, nowMs: number, former = noTerms): Terms {
  const { at, until, approvals, override, rollout } = request;
  checkSpan(approvals, 'approvals', 1, limits.approvals);
  checkLabel(override, 'override');
  if (override !== '' && override.trim() === '') throw invalidField('override', 'must give a reason');
  const atMs = at ? timeAhead(at, 'at', nowMs) : former.atMs;
  const untilMs = until ? timeAhead(until, 'until', nowMs) : former.untilMs;
  if (untilMs > 0 && untilMs <= Math.max(atMs, nowMs))
    throw invalidField('until', `${describeInstant(untilMs, nowMs)} must be after the time of publishing`);
  if (untilMs > 0 && (rollout || former.plan))
    throw invalidField('until', 'cannot go with a rollout, which may not be over by then');
  const least = atMs === 0 && untilMs === 0 ? 1 : 0;
  return { atMs, untilMs, approvals: Math.max(approvals || former.approvals, least), override };
}

function timeAhead(text: string, field: string, nowMs: number): number {
  const ms = parseInstant(text, field, nowMs);
  if (ms < nowMs) throw invalidField(field, `${shown(text)} has passed: it is ${new Date(nowMs).toISOString()} now`);
  if (ms > nowMs + limits.scheduleAheadMs) throw invalidField(field, `${shown(text)} is more than a year ahead`);
  return ms;
}
