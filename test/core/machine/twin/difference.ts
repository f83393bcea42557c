/** Compares two object graphs, including their private fields. */
import { inspect } from 'node:util';
import { FairMap } from '../../../../src/base/collections/fair-map.js';
import { FairLog } from '../../../../src/core/machine/changes/fair-log.js';

export interface Exemptions {
  /** Fields as `Class.field`. For a plain object, `Class.field.field`, by the field through which it is reached. */
  readonly fields: ReadonlySet<string>;
  /** Matches the plain objects whose fields may be in any order, named in the same way. */
  readonly unordered: RegExp;
}

/** Describes the first difference between a running member's value and its twin's. Returns undefined if there is none. */
export function findDifference(running: unknown, twin: unknown, exemptions: Exemptions): string | undefined {
  const visited = new Set<object>();

  function compare(a: unknown, b: unknown, path: string, key: unknown): string | undefined {
    if (Object.is(a, b) || (typeof a === 'function' && typeof b === 'function')) return undefined;
    if (!isObject(a) || !isObject(b)) return describe(path, key, a, b);
    if (a instanceof Uint8Array && b instanceof Uint8Array)
      return Buffer.compare(a, b) === 0 ? undefined : describe(path, key, a, b);
    if (visited.has(a)) return undefined;
    visited.add(a);
    const [ours, theirs] = [contentsOf(a), contentsOf(b)];
    if (ours instanceof Map && theirs instanceof Map) return compareMaps(ours, theirs, path);
    if (Array.isArray(ours) && Array.isArray(theirs)) return compareArrays(ours, theirs, path, key);
    return compareFields(a as Fields, b as Fields, path, key);
  }

  function compareMaps(a: Map<unknown, unknown>, b: Map<unknown, unknown>, path: string): string | undefined {
    for (const [key, value] of a) {
      const found = compare(value, b.get(key), path, key);
      if (found) return found;
    }
    for (const [key, value] of b) if (!a.has(key)) return describe(path, key, undefined, value);
    return undefined;
  }

  function compareArrays(a: unknown[], b: unknown[], path: string, key: unknown): string | undefined {
    for (let at = 0; at < Math.max(a.length, b.length); at++) {
      const found = compare(a[at], b[at], path, key ?? at);
      if (found) return found;
    }
    return undefined;
  }

  function compareFields(a: Fields, b: Fields, path: string, key: unknown): string | undefined {
    const isPlain = a.constructor === Object;
    const owner = isPlain ? path : a.constructor.name;
    const [ours, theirs] = [Object.keys(a), Object.keys(b)];
    const isAlike = ours.length === theirs.length && ours.every((field, at) => field === theirs[at]);
    // JSON keeps the order of fields, and one that is undefined reserves its place in later copies.
    if (!isAlike && isPlain && !exemptions.unordered.test(path))
      return describe(`the order of the fields of ${path}`, key, ours, theirs);
    for (const field of isAlike ? ours : new Set([...ours, ...theirs])) {
      if (a[field] === b[field]) continue;
      const name = `${owner}.${field}`;
      const found = exemptions.fields.has(name) ? undefined : compare(a[field], b[field], name, key);
      if (found) return found;
    }
    return undefined;
  }

  return compare(running, twin, '', undefined);
}

type Fields = Record<string, unknown>;

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Returns the contents of a container whose layout depends on its past. Any other object is returned as it is. */
function contentsOf(value: object): object {
  if (value.constructor === Object || value instanceof Map || Array.isArray(value)) return value;
  if (value instanceof Set) return new Map([...value].map((item) => [isObject(item) ? nameOf(item) : item, item]));
  if (value instanceof FairLog) return [value['weight'], ...value.before()];
  if (value instanceof FairMap) return [value.size, value.oldest?.key, value.oldestOfLargest?.key];
  // A B-tree of `sorted-btree`.
  if ('maxNodeSize' in value) return new Map((value as unknown as Map<unknown, unknown>).entries());
  return value;
}

function nameOf({ id, name }: { id?: unknown; name?: unknown }): unknown {
  return id ?? name;
}

function describe(path: string, key: unknown, running: unknown, twin: unknown): string {
  const show = (value: unknown) => inspect(value, { depth: 4, breakLength: Infinity }).slice(0, 2_000);
  return `${path}${key === undefined ? '' : ` at ${show(key)}`}\n  running:  ${show(running)}\n  reloaded: ${show(twin)}`;
}
