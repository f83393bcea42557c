/** Parsers for properties and env files. */
import { type Assignment, readEnv, readProperties } from '../../base/formats/assignments.js';
import { linesOfValue, type Position, problemOf } from './positions.js';
import type { Parser } from './syntax.js';

export const properties: Parser = {
  locate: (text, pointer) => linesOfValue(text, readProperties(text).flat().flatMap(positionsOf), pointer),
};

export const env: Parser = {
  check: (text) => problemOf(() => readEnv(text)),
  locate: (text, pointer) => linesOfValue(text, readEnv(text).flatMap(positionsOf), pointer),
};

/** Spring reads `hosts[0]` as a list item. Under the other merge rules, the brackets are part of the key. */
function positionsOf({ key, offset }: Assignment): Position[] {
  return [key, key.replace(/\[([^[\]]*)\]/g, '.$1')].map((path) => ({ path: `.${path}`, offset }));
}
