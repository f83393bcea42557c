/** Computes the differences between two values of a binding. */
import { isDeepStrictEqual } from 'node:util';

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

/**
 * Returns the differences, sorted by property name. Recurses into plain objects; arrays and other values are compared
 * as a whole.
 */
export function differences(before: unknown, after: unknown, path: readonly string[] = []): Difference[] {
  if (!isPlain(before) || !isPlain(after))
    return isDeepStrictEqual(before, after) ? [] : [{ kind: 'changed', path, before, after }];
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
  return names.flatMap((name): Difference[] => {
    const at = [...path, name];
    if (!Object.hasOwn(before, name)) return [{ kind: 'added', path: at, before: undefined, after: after[name] }];
    if (!Object.hasOwn(after, name)) return [{ kind: 'removed', path: at, before: before[name], after: undefined }];
    return differences(before[name], after[name], at);
  });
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
