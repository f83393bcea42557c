/** Reverts only the fields that a change wrote, so that later changes to other fields stay. */
import { isDeepStrictEqual } from 'node:util';
import { isObject, type JsonObject } from '../../base/json/json-object.js';

export interface FieldChange {
  readonly before: JsonObject;
  readonly after: JsonObject;
}

export interface Reverted {
  readonly value: JsonObject;
  /** The paths of the reverted fields that had been changed again. */
  readonly conflicts: readonly (readonly string[])[];
}

/**
 * An array is one field, and so is an object that was added or removed.
 * @param changes oldest first
 */
export function revertFields(current: JsonObject, changes: readonly FieldChange[]): Reverted {
  const conflicts: string[][] = [];
  const revertObject = (now: JsonObject, { before, after }: FieldChange, path: readonly string[]): JsonObject =>
    Object.fromEntries(
      Object.keys({ ...before, ...now })
        .map((name) => [name, revert(now[name], before[name], after[name], [...path, name])])
        .filter(([, value]) => value !== undefined),
    );
  const revert = (now: unknown, before: unknown, after: unknown, path: string[]): unknown => {
    if (isDeepStrictEqual(before, after) || isDeepStrictEqual(before, now)) return now;
    if (isObject(now) && isObject(before) && isObject(after)) return revertObject(now, { before, after }, path);
    if (!isDeepStrictEqual(now, after)) conflicts.push(path);
    return before;
  };
  return { value: changes.reduceRight((now, change) => revertObject(now, change, []), current), conflicts };
}
