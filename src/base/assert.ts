/** A failed assertion. It always indicates a bug in Quorate, never bad input or an environment failure. */
export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure';
}

/**
 * Asserts an invariant. Assertions stay enabled in production, because continuing with corrupt state could lose data.
 */
export function assert(condition: unknown, statement: string): asserts condition {
  if (!condition) throw new AssertionFailure(statement);
}

/** For the default branch of an exhaustive switch. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unexpected value ${JSON.stringify(value)}`);
}

/** Asserts that a value is neither null nor undefined, and returns it. */
export function present<T>(value: T | undefined | null, statement: string): T {
  assert(value !== undefined && value !== null, statement);
  return value;
}
