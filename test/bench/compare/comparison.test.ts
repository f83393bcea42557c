import { describe, expect, it } from 'vitest';
import { Comparison, type Side } from '../../../bench/compare/comparison.js';
import { comparisonTable, verdictText } from '../../../bench/compare/report.js';

/** Builds a comparison in which the new side costs the given multiples of the old side's 50 µs. */
function comparison(ratios: readonly number[], beside: Partial<Side> = {}): Comparison {
  const made = new Comparison('put', 'puts');
  for (const ratio of ratios) made.samples.push({ old: { cost: 50, ...beside }, new: { cost: 50 * ratio, ...beside } });
  return made;
}

describe('the verdict on a row', () => {
  it('depends on the confidence interval', () => {
    expect(comparison([1.04, 1.05, 1.05, 1.05, 1.05, 1.06]).verdict).toBe('slower');
    expect(comparison([0.94, 0.95, 0.95, 0.95, 0.95, 0.96]).verdict).toBe('faster');
    expect(comparison([0.99, 1.02, 1.05, 1.05, 1.05, 1.06]).verdict).toBe('alike');
  });

  it('is unknown with too few rounds', () => {
    const few = comparison([2, 2, 2, 2, 2]);
    expect(few.verdict).toBe('unknown');
    expect(few.isWorseBy(3)).toBe(false);
    expect(verdictText(few)).toBe('not known: 5 rounds without a failure, 6 are needed');
  });

  it('reports a regression only if the entire interval exceeds the threshold', () => {
    const slower = comparison([1.04, 1.05, 1.05, 1.05, 1.05, 1.06]);
    expect(slower.isWorseBy(3)).toBe(true);
    expect(slower.isWorseBy(4.5)).toBe(false);
  });

  it('is final once the interval is narrow', () => {
    expect(comparison([0.995, 1, 1, 1, 1, 1.005]).isNarrow).toBe(true);
    expect(comparison([0.98, 1, 1, 1, 1, 1.02]).isNarrow).toBe(false);
  });
});

describe('the comparison table', () => {
  it('shows the measurements and verdicts', () => {
    const alike = comparison([0.99, 1, 1, 1, 1, 1.02], { perSecond: 1_000, latencyMs: 2 });
    const memory = new Comparison('memory', 'memory', 'memoryMiB');
    for (let n = 0; n < 6; n++)
      memory.samples.push({ old: { cost: 1, memoryMiB: 100 }, new: { cost: 1, memoryMiB: 110 } });
    expect(`\n${comparisonTable([alike, memory])}\n`).toBe(`
            old      new       new/old (95 %)              rate           latency  rounds
put     50.0 µs  50.0 µs  1.000 (0.990–1.020)  1.00 (1.00–1.00)  1.00 (1.00–1.00)       6  no difference seen within ±2.0 %
memory  100 MiB  110 MiB  1.100 (1.100–1.100)                                           6  more by 10.0 %
`);
  });
});
