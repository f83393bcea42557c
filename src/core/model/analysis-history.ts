/**
 * The measurements of a release over time. They are part of the analysis result, which is rewritten every few seconds,
 * so they are stored as tuples and only when they change. The state machine runs this code.
 */

/** A duration is -1 if no request succeeded. */
type OutcomeSample = readonly [refusedPerMille: number, hungPerMille: number, p50Ms: number, p90Ms: number];

/** `errorsPerMille` includes hung requests, and is -1 if the group reports no calls. */
export type GroupSample = readonly [
  consumers: number,
  failing: number,
  errorsPerMille: number,
  outcomes?: OutcomeSample,
];

/** The requests of a group of consumers. A field is undefined if the group's libraries do not report it. */
export interface RequestSummary {
  readonly requests: number;
  readonly failed: number;
  readonly refused?: number | undefined;
  readonly hung?: number | undefined;
  readonly p50Ms?: number | undefined;
  readonly p90Ms?: number | undefined;
}

/** A sample holds until the next one. */
export type Sample = readonly [
  atMs: number,
  canaries: GroupSample,
  control: GroupSample,
  values: readonly (number | null)[],
  phase?: readonly [stepIndex: number, isSuspended: boolean],
];

const maxSamples = 48;

export function groupSample(
  counts: Record<'consumers' | 'failing' | 'refused' | 'calls' | 'errors', number>,
  summary?: RequestSummary,
): GroupSample {
  const { consumers, failing, refused, calls, errors } = counts;
  const sample = [consumers, Math.min(consumers, failing + refused), perMille(errors, calls)] as const;
  if (summary?.refused === undefined) return sample;
  const { requests, hung = 0, p50Ms = -1, p90Ms = -1 } = summary;
  return [...sample, [perMille(summary.refused, requests), perMille(hung, requests), p50Ms, p90Ms]];
}

function perMille(part: number, total: number): number {
  return total > 0 ? Math.ceil((1_000 * part) / total) : -1;
}

/**
 * A full history drops the sample whose neighbors are closest, so that it keeps covering the whole release. The first
 * and last samples of a phase are dropped last, because they show when it started and why it ended.
 */
export function withSample(history: readonly Sample[], sample: Sample): readonly Sample[] {
  if (JSON.stringify(history.at(-1)?.slice(1)) === JSON.stringify(sample.slice(1))) return history;
  const all = [...history, sample];
  if (all.length <= maxSamples) return all;
  const inner = all.slice(2).map(([nextAtMs, , , , nextPhase], at) => ({
    index: at + 1,
    gapMs: nextAtMs - (all[at]?.[0] ?? 0),
    isBoundary: all.slice(at, at + 2).some(([, , , , phase]) => phase?.join() !== nextPhase?.join()),
  }));
  const [dropped] = inner.sort((a, b) => Number(a.isBoundary) - Number(b.isBoundary) || a.gapMs - b.gapMs);
  return all.filter((_, index) => index !== dropped?.index);
}
