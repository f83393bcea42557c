/** Runs a stored scenario on many seeds, so that no single seed decides whether it passes. */
import type { Stored } from './cases.js';
import { FleetSimulation } from './simulation.js';
import type { Violation } from './trial.js';

export interface Tally {
  readonly seeds: number;
  /** The number of runs by the state in which their first release ended. */
  readonly ends: ReadonlyMap<string, number>;
  /** The runs that ended in another way than expected. */
  readonly misses: readonly number[];
  /** Set if the scenario has failed: the last miss, or a violation that no rate excuses. */
  readonly failure: { readonly seed: number; readonly violation: Violation } | undefined;
}

/** A scenario passes if its rate holds in the first sample. Otherwise its rate must hold in the full one, which includes it. */
const firstSample = 20;
export const fullSample = 200;

/** Returns the result of the usual check. A scenario without a rate does not depend on chance, and runs on its own seed. */
export function check(scenario: Stored): Promise<Tally> {
  const { rate } = scenario;
  if (rate === undefined) return tally(scenario, scenario.seed, 1);
  return tally(scenario, 1, fullSample, {
    isEnough: ({ seeds, misses }) => seeds === firstSample && (seeds - misses.length) / seeds >= rate,
  });
}

/** Stops at the first failure, or once `isEnough` returns true. */
export async function tally(
  scenario: Stored,
  from: number,
  count: number,
  { isEnough, print }: { isEnough?(sofar: Tally): boolean; print?(line: string): void } = {},
): Promise<Tally> {
  const { rate = 1 } = scenario;
  const result = { seeds: 0, ends: new Map<string, number>(), misses: [] as number[], failure: undefined };
  for (let seed = from; seed < from + count && !isEnough?.(result); seed++) {
    const simulation = new FleetSimulation({ ...scenario, seed }, print);
    const { violation } = await simulation.run();
    const state = simulation.trials[0]?.release.state ?? '';
    result.seeds++;
    result.ends.set(state, (result.ends.get(state) ?? 0) + 1);
    if (!violation) continue;
    result.misses.push(seed);
    // Chance can change how a release ends, but never excuses a breach of containment, recovery or honesty.
    if (violation.property !== 'progress' || (count - result.misses.length) / count < rate)
      return { ...result, failure: { seed, violation } };
  }
  return result;
}
