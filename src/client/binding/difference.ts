/** Computes the differences between two values of a binding. */

import { inspect, isDeepStrictEqual, types } from 'node:util';
import { valueAt } from './document-tree.js';

/** One property that differs between two values of a binding. */
export interface Difference {
  readonly kind: 'added' | 'changed' | 'removed';
  /** The property path from the root. Empty if the root value itself changed. */
  readonly path: readonly string[];
  /** The old value, or undefined if the property was added. */
  readonly before: unknown;
  /** The new value, or undefined if the property was removed. */
  readonly after: unknown;
}

/** A binding's value, and the parsed documents from which the schema made it. */
export interface Validated<Value = unknown> {
  readonly value: Value;
  readonly input: unknown;
}

/** A difference, or a pair of values that look equal but may not be. */
interface Candidate extends Difference {
  readonly isHidden?: true;
}

/**
 * Returns the differences, sorted by property name. Recurses into plain objects; arrays and other values are compared
 * as a whole.
 *
 * A value with hidden state, such as a `net.BlockList`, looks equal to any other of its class. It counts as changed if its
 * input has. Because a schema can build it from any part of the input, it also does if nothing else explains new content.
 */
export function differences(before: Validated, after: Validated, hasNewContent: boolean): Difference[] {
  const candidates = compare(before.value, after.value, []).filter(({ isHidden }) => hasNewContent || !isHidden);
  const found = candidates.filter(
    ({ isHidden, path }) => !isHidden || !isSameInput(valueAt(before.input, path), valueAt(after.input, path)),
  );
  return (found.length > 0 ? found : candidates).map(({ isHidden: _, ...difference }) => difference);
}

function compare(before: unknown, after: unknown, path: readonly string[]): Candidate[] {
  if (Object.is(before, after)) return [];
  const changed = { kind: 'changed', path, before, after } as const;
  if (!isPlain(before) || !isPlain(after)) {
    if (isEvidentlyEqual(before, after, 0)) return [];
    // Only some versions of Node.js find two promises equal.
    const arePromises = types.isPromise(before) && types.isPromise(after);
    if (!arePromises && !isDeepStrictEqual(before, after)) return [changed];
    if (isPlainUrl(before) && isPlainUrl(after)) return [changed];
    return isVisible(before) && isVisible(after) ? [] : [{ ...changed, isHidden: true }];
  }
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
  const found = names.flatMap((name): Candidate[] => {
    const at = [...path, name];
    if (!Object.hasOwn(before, name)) return [{ kind: 'added', path: at, before: undefined, after: after[name] }];
    if (!Object.hasOwn(after, name)) return [{ kind: 'removed', path: at, before: before[name], after: undefined }];
    return compare(before[name], after[name], at);
  });
  const mayHideChange = found.length === 0 && (hidesProperties(before) || hidesProperties(after));
  return mayHideChange ? [{ ...changed, isHidden: true }] : found;
}

/** Deeper values may be cyclic, and are left to the full comparison. */
const maxQuickDepth = 32;
const maxListedElements = 32;

/** The common case in one pass: returns true for equal JSON-like data and URLs. False proves nothing. */
function isEvidentlyEqual(before: unknown, after: unknown, depth: number): boolean {
  if (Object.is(before, after)) return true;
  if (typeof before !== 'object' || typeof after !== 'object' || !before || !after) return false;
  if (depth > maxQuickDepth || types.isProxy(before) || types.isProxy(after)) return false;
  const prototype: unknown = Object.getPrototypeOf(before);
  if (prototype !== Object.getPrototypeOf(after)) return false;
  if (prototype === Array.prototype && Array.isArray(before) && Array.isArray(after)) {
    if (before.length !== after.length) return false;
    for (let i = 0; i < before.length; i++) if (!isEvidentlyEqual(before[i], after[i], depth + 1)) return false;
    return hasOnlyElements(before) && hasOnlyElements(after);
  }
  if (isPlain(before) && isPlain(after)) {
    const [names, others] = [Object.keys(before), Object.keys(after)];
    for (const name of names)
      if (!Object.hasOwn(after, name) || !isEvidentlyEqual(before[name], after[name], depth + 1)) return false;
    return others.length === names.length && countKeys(before) === names.length && countKeys(after) === names.length;
  }
  if (isPlainUrl(before) && isPlainUrl(after)) return String(before) === String(after);
  if (
    (prototype === Map.prototype || prototype === Set.prototype) &&
    isBareCollection(before) &&
    isBareCollection(after)
  )
    return isEvidentlyEqual([...before], [...after], depth + 1);
  return isVisible(before) && isVisible(after) && isDeepStrictEqual(before, after);
}

/** Faster than `Reflect.ownKeys`. */
function countKeys(value: object): number {
  return Object.getOwnPropertyNames(value).length + Object.getOwnPropertySymbols(value).length;
}

function hasOnlyElements(array: readonly unknown[]): boolean {
  if (array.length <= maxListedElements) return Reflect.ownKeys(array).length === array.length + 1;
  // Listing the keys creates a string for every index. Only inspect() can list the other properties alone.
  const options = { showHidden: true, maxArrayLength: 0, depth: 0, customInspect: false };
  return inspect(array, options) === inspect(new Array(array.length), options);
}

function isBareCollection(value: object): value is Iterable<unknown> {
  return (types.isMap(value) || types.isSet(value)) && countKeys(value) === 0;
}

/** The text of such a value is all of its state, which is not true of a subclass. */
function isPlainUrl(value: unknown): boolean {
  if (!(value instanceof URL || value instanceof URLSearchParams)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  const isBuiltIn = prototype === URL.prototype || prototype === URLSearchParams.prototype;
  return isBuiltIn && Object.getOwnPropertyNames(value).length === 0;
}

function isSameInput(before: unknown, after: unknown): boolean {
  return before !== undefined && compare(before, after, []).length === 0;
}

/** Returns true if a comparison sees all of a value's state. An instance of any other class may have private fields. */
function isVisible(value: unknown, seen = new Set<unknown>()): boolean {
  if (typeof value !== 'object' || value === null || seen.has(value)) return true;
  seen.add(value);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (types.isTypedArray(value) || prototype === Date.prototype || prototype === RegExp.prototype) return true;
  const isCollection = prototype === Array.prototype || prototype === Map.prototype || prototype === Set.prototype;
  if (!(isCollection || isPlain(value)) || hidesProperties(value)) return false;
  const parts = value instanceof Map || value instanceof Set ? [...value] : Object.values(value);
  return parts.every((part) => isVisible(part, seen));
}

/** Returns true for a proxy, or an object with symbols or non-enumerable properties. */
function hidesProperties(value: object): boolean {
  const listed = Object.keys(value).length + (Array.isArray(value) ? 1 : 0);
  return types.isProxy(value) || Reflect.ownKeys(value).length > listed;
}

/** Deeply freezes plain objects and arrays. Other objects that a schema created are left mutable. */
export function freeze(value: unknown): void {
  if (Object.isFrozen(value) || !(Array.isArray(value) || isPlain(value))) return;
  Object.freeze(value);
  for (const child of Object.values(value)) freeze(child);
}

function isPlain(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
