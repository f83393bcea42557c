import { describe, expect, it } from 'vitest';
import { chosenSeeds, noteReplay, seedRange } from '../../support/seeds.js';
import { scenarioOf } from './draw.js';
import { play } from './simulation.js';

describe("the client's simulator", () => {
  it.each(chosenSeeds(seedRange(3, 5)))('finds no violation with seed %i', async (seed) => {
    noteReplay(() => `npm run sim -- --client --seed ${seed} --verbose`);
    const { violations, calls } = await play(scenarioOf(seed));
    expect(violations).toEqual([]);
    expect(calls > 0).toBe(scenarioOf(seed).work.some(({ kind }) => /write|read|bulk/i.test(kind)));
  });

  it('replays a seed exactly', async () => {
    const hashOf = async (seed: number) => (await play(scenarioOf(seed))).traceHash;
    const [first, other, again] = [await hashOf(5), await hashOf(6), await hashOf(5)];
    expect(again).toBe(first);
    expect(other).not.toBe(first);
  });
});
