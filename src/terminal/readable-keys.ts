/** The document keys that a misspelled name is compared with. */
import type { QuorateClient } from '../client/client.js';
import type { ReadOptions } from '../client/options.js';

export const maxReadableKeys = 10_000;

/** Returns the first keys of a namespace that the caller may read. */
export async function readableKeys(
  { config }: Pick<QuorateClient, 'config'>,
  namespace: string,
  options: ReadOptions,
): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of config.list(namespace, {
    ...options,
    keysOnly: true,
    readableOnly: true,
  }))
    if (keys.push(key) === maxReadableKeys) break;
  return keys;
}
