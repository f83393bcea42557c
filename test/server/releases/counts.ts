import { type CallCounts, durationBucket } from '../../../src/base/documents/outcomes.js';
import type { ExaminedConsumer } from '../../../src/server/releases/consumer-health.js';

/** @param took the number of successful requests by their duration in milliseconds; by default, all take 40 ms */
export function counts(
  calls: number,
  { errors = 0, refused = 0, took = {} as Record<number, number> } = {},
): CallCounts {
  const durations = Array.from({ length: 14 }, () => 0);
  const rest = Object.values(took).reduce((left, count) => left - count, calls - errors - refused);
  for (const [ms, count] of [...Object.entries(took), [40, rest] as const]) {
    const bucket = durationBucket(Number(ms));
    durations[bucket] = (durations[bucket] ?? 0) + count;
  }
  return { calls, errors, outcomes: { calls, refused, hung: 0, durations } };
}

export function repeat<Item>(length: number, item: Item): Item[] {
  return Array.from({ length }, () => item);
}

/** A running consumer on the stable version. */
export function consumer(name: string, given: Partial<ExaminedConsumer>): ExaminedConsumer {
  return {
    name,
    service: 'prod/web',
    instance: '',
    cohort: 'prod/web',
    services: ['prod/web'],
    has: false,
    live: true,
    calls: 0,
    errors: 0,
    health: { kind: 'running' },
    instances: [],
    instanceKeys: [],
    pods: [],
    startedMs: undefined,
    isLinked: false,
    wasDown: false,
    detectionMs: 0,
    minStepMs: 0,
    hasSignal: true,
    awaited: '',
    ...given,
  };
}
