/** Formats the results of a comparison. */

import { median } from '../../test/support/median.js';
import { aligned, quantity } from '../table.js';
import type { Comparison, Measure, Ratio } from './comparison.js';
import { minSamples } from './statistics.js';

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

/** Formats a value with its unit. CPU time is shown in µs, or in ms if it is large. */
function shown(measure: Measure, value: number): string {
  if (measure === 'memoryMiB') return quantity(value, 'MiB');
  if (measure === 'latencyMs') return quantity(value, 'ms');
  return value < 10_000 ? `${value.toFixed(1)} µs` : quantity(value / 1_000, 'ms');
}

function ratioText(ratio: Ratio | undefined, digits: number): string {
  if (!ratio) return '';
  const { middle, low, high } = ratio;
  const interval = Number.isFinite(high) ? ` (${low.toFixed(digits)}–${high.toFixed(digits)})` : '';
  return `${middle.toFixed(digits)}${interval}`;
}

export function verdictText(comparison: Comparison): string {
  const { verdict, samples } = comparison;
  const ratio = comparison.ratio();
  if (verdict === 'unknown' || !ratio)
    return `not known: ${samples.length} rounds without a failure, ${minSamples} are needed`;
  const { middle, low, high } = ratio;
  const [worse, better] = comparison.judgedBy === 'memoryMiB' ? ['more', 'less'] : ['slower', 'faster'];
  if (verdict === 'alike') return `no difference seen within ±${percent(Math.max(1 - low, high - 1))}`;
  return `${verdict === 'slower' ? worse : better} by ${percent(Math.abs(middle - 1))}`;
}

export function comparisonTable(comparisons: readonly Comparison[]): string {
  const lines = comparisons.map((comparison) => {
    const { name, samples, judgedBy } = comparison;
    const middle = (side: 'old' | 'new') => {
      const values = samples.flatMap((sample) => sample[side][judgedBy] ?? []);
      return values.length > 0 ? shown(judgedBy, median(values)) : '';
    };
    const beside = (measure: Measure) => (judgedBy === 'cost' ? ratioText(comparison.ratio(measure), 2) : '');
    return [
      name,
      ...[middle('old'), middle('new'), ratioText(comparison.ratio(), 3)],
      ...[beside('perSecond'), beside('latencyMs'), String(samples.length)],
      verdictText(comparison),
    ];
  });
  return aligned([['', 'old', 'new', 'new/old (95 %)', 'rate', 'latency', 'rounds', ''], ...lines]);
}
