import { readToml, tomlTokens } from '../../base/formats/toml.js';
import { linesOfValue, type Position, problemOf } from './positions.js';

export function check(text: string) {
  return problemOf(() => readToml(text));
}

export function locate(text: string, pointer: string): number[] {
  return linesOfValue(text, positions(text), pointer);
}

export function positions(text: string): Position[] {
  return [...positionsOf(text)];
}

/** Yields the table headers and assignments of a valid document. It does not look into inline tables and arrays. */
function* positionsOf(text: string): Generator<Position> {
  const lastItems = new Map<string, number>();
  let table = '';
  let keys: string[] = [];
  let brackets = 0;
  let inValue = false;
  for (const { 0: token, index: offset } of text.matchAll(tomlTokens)) {
    if (token === '[' || token === '{') brackets++;
    else if (token === ']' || token === '}') {
      if (!inValue && keys.length > 0) {
        table = tablePath(keys.splice(0), brackets === 2, lastItems);
        yield { path: table, offset };
      }
      brackets--;
    } else if (token === '\n') inValue &&= brackets > 0;
    else if (inValue || token.startsWith('#')) continue;
    else if (token === '=') {
      yield { path: [table, ...keys].join('.'), offset };
      keys = [];
      inValue = true;
    } else keys.push(...(/^["']/.test(token) ? [token.slice(1, -1)] : token.split('.').filter(Boolean)));
  }
}

/** @param lastItems the index of the latest item in each array of tables */
function tablePath(keys: readonly string[], addsItem: boolean, lastItems: Map<string, number>): string {
  return keys.reduce((parent, key, at) => {
    const path = `${parent}.${key}`;
    if (addsItem && at === keys.length - 1) lastItems.set(path, (lastItems.get(path) ?? -1) + 1);
    return lastItems.has(path) ? `${path}.${lastItems.get(path)}` : path;
  }, '');
}
