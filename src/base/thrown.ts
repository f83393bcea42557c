/** Reads the fields of a caught value, which may be anything. */

/**
 * A failed connection to a host name with several addresses is an AggregateError without a message, so that yields the
 * messages of its errors. This avoids `instanceof`, which fails for Node's own errors in Jest.
 */
export function errorMessage(thrown: unknown): string {
  const { message, errors }: { message?: unknown; errors?: unknown } = Object(thrown);
  if (typeof message !== 'string') return String(thrown);
  return message === '' && Array.isArray(errors) ? errors.map((each) => errorMessage(each).trim()).join(', ') : message;
}

/** Returns the `code` of a system or library error, such as ENOENT. */
export function errorCode(thrown: unknown): string | undefined {
  return thrown instanceof Error && 'code' in thrown ? String(thrown.code) : undefined;
}
