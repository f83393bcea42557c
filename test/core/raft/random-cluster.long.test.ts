/**
 * Seeded cluster simulations: a fault phase, followed by a healed phase in which the cluster must converge. The
 * invariants module and an oracle check every step for election safety, log matching, leader completeness, state
 * machine safety and linearizable reads.
 */
import { it } from 'vitest';
import { chosenSeeds, noteSeed, seedRange } from '../../support/seeds.js';
import { runSeed } from './chaos.js';

/** Regression seeds for membership changes. */
const regressions = [1007, 1189, 1210, 2559, 2683];

it.each(chosenSeeds([...seedRange(1, 150), ...regressions]))('a random cluster with seed %i', (seed) => {
  noteSeed(seed);
  runSeed(seed);
});
