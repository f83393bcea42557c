import { InvalidArgumentError, Option } from 'commander';
import { type Degradation, degradations } from '../base/documents/degradation.js';

export function tolerateOption(): Option {
  return new Option(
    '--tolerate <effects>',
    'intended effects that must not roll a release back: a comma-separated list of refusals (4xx) and slowdown',
  ).argParser(parseEffects);
}

function parseEffects(text: string, previous: readonly Degradation[] = []): Degradation[] {
  if (text === 'both') return [...degradations];
  const words = new Set([...previous, ...text.split(',').map((word) => word.trim())]);
  const effects = degradations.filter((each) => words.has(each));
  if (effects.length === words.size) return effects;
  throw new InvalidArgumentError(
    'Expected refusals, slowdown or refusals,slowdown. Failed and hung requests cannot be tolerated.',
  );
}
