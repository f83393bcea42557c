/**
 * Faults that stay, in virtual time. By default it plays a sample. SWEEP=all plays every case of three members and 400
 * drawn ones. SEEDS chooses the drawn ones, and SEED plays one of them alone.
 */
import { expect, it } from 'vitest';
import { chosenSeeds, isReplay, noteReplay, noteSeed, seedRange } from '../../support/seeds.js';
import { drawCase, threeMemberCases, titleOf } from './cases.js';
import { play } from './play.js';

const playsAll = process.env.SWEEP === 'all';
/** Prime, so that the sample has other cuts for each fault. */
const stride = playsAll ? 1 : 53;
const regressions = [
  // A member that cannot send hears one leader after another.
  'full disk on 0, cut 0>2 2>0 2>1',
  // The leader's reports wait behind its log.
  'thin link on 1, cut nothing',
  // Raft takes 30 s to notice the partition.
  'late timers on 1, cut 0>1 2>1',
];
const sample = threeMemberCases().filter(
  (plan, at) => at % stride === 0 || regressions.some((each) => titleOf(plan).endsWith(each)),
);
const seeds = chosenSeeds(seedRange(1, playsAll ? 400 : 10));

for (const plan of isReplay ? [] : sample)
  it(titleOf(plan), async () => {
    noteReplay((file) => `SWEEP=all npx vitest run ${file} -t '^${titleOf(plan)}$'`);
    expect(await play(plan)).toEqual([]);
  });

for (const seed of seeds)
  it(`seed ${seed}: ${titleOf(drawCase(seed))}`, async () => {
    noteSeed(seed);
    expect(await play(drawCase(seed))).toEqual([]);
  });
