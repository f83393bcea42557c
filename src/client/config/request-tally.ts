/** Adds up requests for a report. */
import { type CallCounts, durationBucket } from '../../base/documents/outcomes.js';

export interface CountedRequest {
  readonly outcome: 'succeeded' | 'refused' | 'failed' | 'hung';
  /** Missing if the duration says nothing about the service, as with a long poll. */
  readonly ms?: number | undefined;
}

/** The largest count that fits into the uint32 fields of a report. */
export const maxCount = 2 ** 32 - 1;

export function outcomeOfStatus(status: number): CountedRequest['outcome'] {
  if (status >= 500) return 'failed';
  return status >= 400 ? 'refused' : 'succeeded';
}

export class RequestTally implements CallCounts {
  calls = 0;
  errors = 0;
  outcomes: { calls: number; refused: number; hung: number; durations: number[] } | undefined;

  /** Counts that would overflow are dropped, which keeps the report consistent. */
  add(calls: number, errors: number): void {
    const room = maxCount - this.calls;
    this.calls += Math.min(calls, room);
    this.errors += Math.min(errors, room);
  }

  addRequest({ outcome, ms }: CountedRequest): void {
    this.add(1, Number(outcome === 'failed' || outcome === 'hung'));
    this.outcomes ??= { calls: 0, refused: 0, hung: 0, durations: [] };
    this.outcomes.calls++;
    if (outcome === 'refused' || outcome === 'hung') this.outcomes[outcome]++;
    if (outcome !== 'succeeded' || ms === undefined) return;
    const [{ durations }, bucket] = [this.outcomes, durationBucket(ms)];
    while (durations.length < bucket) durations.push(0);
    durations[bucket] = (durations[bucket] ?? 0) + 1;
  }
}
