/** A file of the database does not hold what was written; `message` says where. */
export class UnreadableFile extends Error {
  override readonly name = 'UnreadableFile';
}

/** Whether the system says that there is no such file. */
export function isMissing(error: unknown): boolean {
  return hasCode(error, 'ENOENT');
}

export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' && codes.includes(error.code);
}
