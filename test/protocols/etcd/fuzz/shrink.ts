/** Minimizes a failing step sequence by removing ever smaller chunks. */
import { type Difference, type Pair, Session } from './session.js';
import type { Step } from './steps.js';

export interface Shrunk {
  readonly steps: readonly Step[];
  readonly difference: Difference;
}

/** @param budgetMs no new attempt starts after this time */
export async function shrink(stores: Pair, found: Shrunk, budgetMs: number): Promise<Shrunk> {
  const end = performance.now() + budgetMs;
  let best: Shrunk = { ...found, steps: found.steps.slice(0, found.difference.step + 1) };
  for (let size = Math.ceil(best.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let from = 0; from < best.steps.length && performance.now() < end; ) {
      const steps = best.steps.filter((_, i) => i < from || i >= from + size);
      const difference = await replay(stores, steps);
      if (difference) best = { steps: steps.slice(0, difference.step + 1), difference };
      else from += size;
    }
  }
  return best;
}

/** Replays steps and returns the first difference. */
export async function replay(stores: Pair, steps: readonly Step[]): Promise<Difference | undefined> {
  let next = 0;
  return (await Session.run(stores, () => steps[next++])).difference;
}
