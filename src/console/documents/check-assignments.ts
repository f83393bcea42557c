/** Parsers for properties and env files. */
import { type Assignment, readEnv, readProperties } from '../../base/formats/assignments.js';
import { linesOfValue, type Position, problemOf } from './positions.js';
import type { Parser } from './syntax.js';

export const properties = parserOf((text) => readProperties(text).flat());
export const env: Parser = { ...parserOf(readEnv), check: (text) => problemOf(() => readEnv(text)) };

function parserOf(read: (text: string) => Assignment[]): Parser {
  const positions = (text: string) => read(text).flatMap(positionsOf);
  return { positions, locate: (text, pointer) => linesOfValue(text, positions(text), pointer) };
}

/** Spring reads `hosts[0]` as a list item. Under the other merge rules, the brackets are part of the key. */
function positionsOf({ key, offset }: Assignment): Position[] {
  return [key, key.replace(/\[([^[\]]*)\]/g, '.$1')].map((path) => ({ path: `.${path}`, offset }));
}
