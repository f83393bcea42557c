/** JSON parsing that preserves all digits of numbers, because Consul's flags have 64 bits. */
export type Json = string | boolean | null | LongNumber | readonly Json[] | { readonly [name: string]: Json };

/** A number kept as its source text. */
export class LongNumber {
  constructor(readonly digits: string) {}
}

const mark = '\u0000number:';

/** @throws SyntaxError */
export function parseJson(text: string): Json {
  const marked = text.replaceAll(/"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g, (token) =>
    token.startsWith('"') ? token : JSON.stringify(mark + token),
  );
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(mark) ? new LongNumber(value.slice(mark.length)) : value,
  ) as Json;
}

export function isObject(value: Json | undefined): value is { readonly [name: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof LongNumber);
}

export function isList(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value);
}

/** Returns the first field with this name at any depth. */
export function findField(value: Json, name: string): Json | undefined {
  if (isList(value)) return firstOf(value, name);
  if (!isObject(value)) return undefined;
  return value[name] ?? firstOf(Object.values(value), name);
}

function firstOf(values: readonly Json[], name: string): Json | undefined {
  for (const value of values) {
    const found = findField(value, name);
    if (found !== undefined) return found;
  }
  return undefined;
}
