import { expect, it } from 'vitest';
import type { Sample } from '../../../bench/compare/comparison.js';
import { inTurns } from '../../../bench/compare/turns.js';

it('alternates which side runs first and attributes each result correctly', async () => {
  const order: string[] = [];
  const samples: Sample[] = [];
  const measure = async (side: string) => ({ latencyMs: order.push(side) });
  for await (const sample of inTurns('old', 'new', measure, () => samples.length === 3)) samples.push(sample);
  expect(order).toEqual(['old', 'new', 'new', 'old', 'old', 'new']);
  expect(samples.map((sample) => [sample.old.latencyMs, sample.new.latencyMs])).toEqual([
    [1, 2],
    [4, 3],
    [5, 6],
  ]);
});
