/**
 * The measurements of a release over time. They are part of the analysis result, which is rewritten every few seconds,
 * so they are stored as tuples and only when they change. The state machine runs this code.
 */

/** `errorsPerMille` is -1 if the group reports no calls. */
export type GroupSample = readonly [consumers: number, failing: number, errorsPerMille: number];

/** A sample holds until the next one. */
export type Sample = readonly [
  atMs: number,
  canaries: GroupSample,
  control: GroupSample,
  values: readonly (number | null)[],
];

const maxSamples = 48;

export function groupSample(
  counts: Record<'consumers' | 'failing' | 'refused' | 'calls' | 'errors', number>,
): GroupSample {
  const { consumers, failing, refused, calls, errors } = counts;
  return [consumers, Math.min(consumers, failing + refused), calls > 0 ? Math.ceil((1_000 * errors) / calls) : -1];
}

/** A full history drops the sample whose neighbors are closest, so that it keeps covering the whole release. */
export function withSample(history: readonly Sample[], sample: Sample): readonly Sample[] {
  if (JSON.stringify(history.at(-1)?.slice(1)) === JSON.stringify(sample.slice(1))) return history;
  const all = [...history, sample];
  if (all.length <= maxSamples) return all;
  const gaps = all.slice(2).map(([atMs], at) => atMs - (all[at]?.[0] ?? 0));
  return all.toSpliced(1 + gaps.indexOf(Math.min(...gaps)), 1);
}
