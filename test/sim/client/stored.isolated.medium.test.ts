import { describe, expect, it } from 'vitest';
import { noteReplay } from '../../support/seeds.js';
import { play } from './simulation.js';
import { stored } from './stored.js';

describe("the client's simulator", () => {
  it.each(stored)('passes if $title', async ({ title, scenario }) => {
    noteReplay(() => `npm run sim -- --client --stored "${title}" --seed ${scenario.seed} --verbose`);
    expect((await play(scenario)).violations).toEqual([]);
  });
});
