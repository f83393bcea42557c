/** Compares a response with its recording. All recorded fields must match, and new fields are allowed. */
import { isDeepStrictEqual } from 'node:util';

const maxShown = 160;

/** A placeholder in a recording for a value of which only the type is guaranteed. */
interface AnyOfType {
  readonly $type: string;
}

/** Describes the first difference, or returns undefined if there is none. */
export function differenceOf(actual: unknown, expected: unknown, at = ''): string | undefined {
  const name = at || 'answer';
  if (isAnyOfType(expected)) {
    const fits = expected.$type === 'any' || typeOf(actual) === expected.$type;
    return fits ? undefined : `${name} is ${short(actual)}, not a ${expected.$type}`;
  }
  if (Array.isArray(expected)) {
    if (!Array.isArray(actual)) return `${name} is ${short(actual)}, not a list`;
    if (actual.length !== expected.length) return `${name} has ${actual.length} items, not ${expected.length}`;
    return firstOf(expected, (each, i) => differenceOf(actual[i], each, `${at}[${i}]`));
  }
  if (isRecord(expected)) {
    if (!isRecord(actual)) return `${name} is ${short(actual)}, not an object`;
    return firstOf(Object.entries(expected), ([key, each]) =>
      key in actual ? differenceOf(actual[key], each, `${at}.${key}`) : `${at}.${key} is missing`,
    );
  }
  return isDeepStrictEqual(actual, expected) ? undefined : `${name} is ${short(actual)}, not ${short(expected)}`;
}

/** Throws the first difference, if there is one. */
export function expectContains(actual: unknown, expected: unknown): void {
  const difference = differenceOf(actual, expected);
  if (difference !== undefined) throw new Error(difference);
}

function firstOf<Item>(
  items: readonly Item[],
  find: (item: Item, index: number) => string | undefined,
): string | undefined {
  for (const [i, item] of items.entries()) {
    const found = find(item, i);
    if (found !== undefined) return found;
  }
  return undefined;
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return value !== null && typeof value === 'object' && !Array.isArray(value);
}

function isAnyOfType(value: unknown): value is AnyOfType {
  return isRecord(value) && typeof value.$type === 'string';
}

export function typeOf(value: unknown): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}

export function short(value: unknown): string {
  const text = JSON.stringify(value) ?? String(value);
  return text.length > maxShown ? `${text.slice(0, maxShown)}…` : text;
}
