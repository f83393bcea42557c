/** Reads that only serve a warning, so a command must work without them. */
import { isDenial } from '../base/errors.js';
import { reasonOf } from '../client/errors.js';

export function isDenied(error: unknown): boolean {
  const reason = reasonOf(error);
  return reason !== undefined && isDenial(reason);
}

export async function optionalRead<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (isDenied(error)) return undefined;
    throw error;
  }
}
