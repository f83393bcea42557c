import { InvalidArgumentError, Option } from 'commander';
import { type SideEffect, sideEffects } from '../base/documents/side-effects.js';

export function tolerateOption(): Option {
  return new Option(
    '--tolerate <effects>',
    'intended effects that must not roll a release back: a comma-separated list of refusals (4xx) and slowdown',
  ).argParser(parseEffects);
}

function parseEffects(text: string, previous: readonly SideEffect[] = []): SideEffect[] {
  if (text === 'both') return [...sideEffects];
  const words = new Set([...previous, ...text.split(',').map((word) => word.trim())]);
  const effects = sideEffects.filter((each) => words.has(each));
  if (effects.length === words.size) return effects;
  throw new InvalidArgumentError(
    'Expected refusals, slowdown or refusals,slowdown. Failed and hung requests cannot be tolerated.',
  );
}
