/**
 * Draws mutants of the canary rules at random: each flips a condition or scales a threshold. Unless it is harmless, a
 * survivor shows a missing scenario or a needless rule.
 */
import { readFileSync } from 'node:fs';
import { seededRandom } from '../../../src/base/random.js';
import type { Mutant } from './mutant.js';

const files =
  'assessment comparison decision-table degradations investigation peers requests runs series shares silence suspects suspension';
const flipped: Readonly<Record<string, string>> = {
  '===': '!==',
  '!==': '===',
  '>=': '<',
  '<=': '>',
  '>': '<=',
  '<': '>=',
  '&&': '||',
};
/** An operator, a factor or a fraction. */
const sites = /(?<= )(?:[=!]==|[<>]=?|&&)(?= )|\b\d+(?= \* )|\b0\.\d+/g;

export function mechanicalMutants(count: number, seed: number): Mutant[] {
  const random = seededRandom(seed);
  const drawn = files
    .split(' ')
    .flatMap(mutantsOf)
    .map((mutant) => ({ mutant, order: random() }));
  return drawn
    .sort((a, b) => a.order - b.order)
    .slice(0, count)
    .map(({ mutant }) => mutant);
}

function mutantsOf(name: string): Mutant[] {
  const file = `src/server/releases/${name}.ts`;
  const text = readFileSync(file, 'utf8');
  return text.split('\n').flatMap((find, at) => {
    if (/^\s*(\/?\*|\/\/|assert)/.test(find) || text.indexOf(find) !== text.lastIndexOf(find)) return [];
    return [...find.matchAll(sites)].map(({ 0: token, index }): Mutant => {
      const replace = find.slice(0, index) + (flipped[token] ?? 4 * Number(token)) + find.slice(index + token.length);
      const edits = [{ file, find, replace }];
      return {
        name: `${name}:${at + 1}:${index + 1}`,
        plants: replace.trim(),
        why: 'It was drawn.',
        edits,
        seeds: 300,
        fleet: true,
        stored: '',
      };
    });
  });
}
