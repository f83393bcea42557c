/**
 * Faults that stay, in virtual time. By default it plays a sample. SWEEP=all plays every case of three members and 400
 * drawn ones. SEEDS chooses the drawn ones, such as SEEDS=100-400.
 */
import { expect, it } from 'vitest';
import { drawCase, threeMemberCases, titleOf } from './cases.js';
import { play } from './play.js';

const playsAll = process.env.SWEEP === 'all';
/** Prime, so that the sample has other cuts for each fault. */
const stride = playsAll ? 1 : 23;
const [first = 1, last = first] = (process.env.SEEDS ?? (playsAll ? '1-400' : '1-10')).split('-').map(Number);
/** A member that cannot send hears one leader after another. */
const regression = 'full disk on 0, cut 0>2 2>0 2>1';
const seeds = Array.from({ length: last - first + 1 }, (_, at) => first + at);

it.each([
  ...threeMemberCases()
    .filter((plan, at) => at % stride === 0 || titleOf(plan).endsWith(regression))
    .map((plan) => [titleOf(plan), plan] as const),
  ...seeds.map((seed) => [`seed ${seed}: ${titleOf(drawCase(seed))}`, drawCase(seed)] as const),
])('%s', async (_, plan) => {
  expect(await play(plan)).toEqual([]);
});
