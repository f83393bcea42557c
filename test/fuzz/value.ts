/** A request's input as a tree, which the fuzzer mutates. Integers too large for a number are bigints. */
export type Value = null | boolean | number | bigint | string | readonly Value[] | Fields;
export interface Fields {
  readonly [name: string]: Value;
}

/** Keys from the root of a tree to one of its nodes. */
export type Path = readonly string[];

export function isList(value: unknown): value is readonly Value[] {
  return Array.isArray(value);
}

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !isList(value);
}

/** Returns no fields for anything but an object. */
export function fieldsOf(value: Value | undefined): Fields {
  return isFields(value) ? value : {};
}

/** Every node below the root, parents first. */
export function nodesOf(value: Value, path: Path = []): { path: Path; value: Value }[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    const below = [...path, key];
    return [{ path: below, value: inner }, ...nodesOf(inner, below)];
  });
}

/**
 * Returns a copy with the node at `path` replaced, or removed if `replacement` is undefined. A missing path is ignored.
 */
export function replaceAt(value: Value, [first, ...rest]: Path, replacement: Value | undefined): Value {
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).flatMap(([key, inner]): [string, Value][] => {
    if (key !== first) return [[key, inner]];
    if (rest.length > 0) return [[key, replaceAt(inner, rest, replacement)]];
    return replacement === undefined ? [] : [[key, replacement]];
  });
  return isList(value) ? entries.map(([, inner]) => inner) : Object.fromEntries(entries);
}

/** Replaces `$name` in every string. A string that is only a placeholder takes the type of its value. */
export function fill(value: Value, known: Fields): Value {
  if (isList(value)) return value.map((inner) => fill(inner, known));
  if (isFields(value))
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, fill(inner, known)]));
  if (typeof value !== 'string') return value;
  const lookUp = (name: string) => (Object.hasOwn(known, name) ? known[name] : undefined);
  const whole = value.startsWith('$') ? lookUp(value.slice(1)) : undefined;
  return whole ?? value.replace(/\$(\w+)/g, (all, name: string) => String(lookUp(name) ?? all));
}

/** Unlike JSON.stringify, this writes numbers of any size. */
export function toJson(value: Value): string {
  if (isList(value)) return `[${value.map(toJson).join()}]`;
  if (isFields(value))
    return `{${Object.entries(value)
      .map(([key, inner]) => `${JSON.stringify(key)}:${toJson(inner)}`)
      .join()}}`;
  if (typeof value === 'bigint') return String(value);
  return value === Number.POSITIVE_INFINITY ? '1e999' : JSON.stringify(value);
}

/** Converts a value for a text-only position, such as a URL or a header. */
export function toText(value: Value | undefined): string {
  return typeof value === 'string' ? value : value === undefined ? '' : toJson(value);
}

/** Encodes Latin-1 text as one byte per character, which lets binary protocols receive invalid UTF-8. */
export function toBytes(value: Value | undefined): Buffer {
  const text = toText(value);
  return Buffer.from(text, /[\u0100-\uffff]/.test(text) ? 'utf8' : 'latin1');
}

/** Converts a value for an integer-only field. */
export function toInteger(value: Value | undefined): bigint {
  if (typeof value === 'bigint') return value;
  return typeof value === 'number' && Number.isFinite(value) ? BigInt(Math.trunc(value)) : BigInt(value ? 1 : 0);
}
