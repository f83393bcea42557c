/**
 * A minimal schema for `config.bind`, so that the demo runs from the installed package without a
 * schema library. An application would pass a zod, Valibot or ArkType schema instead.
 */
import type { StandardSchema } from 'quorate';

/** @param parse returns undefined for an invalid value */
export function schema<Value>(
  expected: string,
  parse: (value: unknown) => Value | undefined,
): StandardSchema<unknown, Value> {
  const validate = (input: unknown) => {
    const value = parse(input);
    return value === undefined ? { issues: [{ message: `expected ${expected}` }] } : { value };
  };
  return { '~standard': { version: 1, vendor: 'demo', validate } };
}

export function property(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
}
