/**
 * Seeded cluster simulations: a fault phase, followed by a healed phase in which the cluster must converge. The
 * invariants module and an oracle check every step for election safety, log matching, leader completeness, state
 * machine safety and linearizable reads.
 *
 * Set RAFT_SEEDS=20000 to run more seeds, or RAFT_SEED=4711 to run one.
 */
import { describe, expect, it } from 'vitest';
import { runSeed } from './chaos.js';

const only = process.env.RAFT_SEED;
const first = Number(only ?? process.env.RAFT_FIRST_SEED ?? 1);
const count = only ? 1 : Number(process.env.RAFT_SEEDS ?? 150);
const chunk = 50;
/** Regression seeds for membership changes. */
const found = only ? [] : [1007, 1189, 1210, 2559, 2683];

describe('random clusters', () => {
  for (let from = first; from < first + count; from += chunk) {
    const to = Math.min(from + chunk, first + count);
    it(`seeds ${from} to ${to - 1}`, () => {
      for (let seed = from; seed < to; seed++) run(seed);
      expect.assertions(0);
    });
  }

  it.each(found)('seed %i', (seed) => {
    run(seed);
    expect.assertions(0);
  });
});

function run(seed: number): void {
  try {
    runSeed(seed);
  } catch (error) {
    throw new Error(`seed ${seed}: ${error instanceof Error ? error.message : String(error)}`, { cause: error });
  }
}
