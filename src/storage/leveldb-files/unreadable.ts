/** A database file is missing or corrupt. `message` says which file and where. */
export class UnreadableFile extends Error {
  override readonly name = 'UnreadableFile';
}

/** Returns true if the error is ENOENT. */
export function isMissing(error: unknown): boolean {
  return hasCode(error, 'ENOENT');
}

export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' && codes.includes(error.code);
}
