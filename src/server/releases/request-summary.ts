/** Summarizes a service's requests for the analysis result. */
import { type CallCounts, durationAt, sumOfCounts } from '../../base/documents/outcomes.js';
import type { RequestSummary } from '../../core/model/analysis-history.js';
import type { ServiceResult } from '../../core/model/releases/analysis.js';
import type { Cohort } from './cohort.js';

type Summaries = Pick<ServiceResult, 'canaryRequests' | 'controlRequests' | 'requestsBefore' | 'outcomes'>;

export function summariesOf(cohort: Cohort, before: CallCounts): Summaries {
  const [canaries, control] = [sumOfCounts(cohort.canaries), sumOfCounts(cohort.control)];
  // In a service with mixed libraries, the canaries' reports are what the analysis can see.
  const reported = [canaries, control, before].find(({ calls }) => calls > 0);
  return {
    canaryRequests: requestSummaryOf(canaries),
    controlRequests: requestSummaryOf(control),
    requestsBefore: requestSummaryOf(before),
    outcomes: reported && (reported.outcomes ? ['failed', 'refused', 'hung', 'duration'] : ['failed']),
  };
}

export function requestSummaryOf({ calls: requests, errors, outcomes }: CallCounts): RequestSummary | undefined {
  if (requests === 0) return undefined;
  if (!outcomes) return { requests, failed: errors };
  const { refused, hung, durations } = outcomes;
  const [p50Ms, p90Ms] = [0.5, 0.9]
    .map((quantile) => durationAt(durations, quantile))
    .map((ms) => ms && Math.round(ms));
  return { requests, failed: errors - hung, refused, hung, p50Ms, p90Ms };
}
