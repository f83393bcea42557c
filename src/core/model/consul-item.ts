/** The records that hold the Consul-specific fields of a raw key. */
import type { KeyVersion } from './key-version.js';
import { StoredFields } from './stored-fields.js';

export interface ItemRecord {
  readonly flags: string;
  readonly lockIndex: number;
}

/** Whether the text is an unsigned 64-bit integer in JSON's notation. */
export function isUint64(text: string): boolean {
  return /^(?:0|[1-9]\d{0,19})$/.test(text) && BigInt(text) < 2n ** 64n;
}

/** @param problems receives a message for each invalid field */
export function parseItemRecord({ value }: KeyVersion, problems: string[] = []): ItemRecord {
  const fields = StoredFields.parse(value, problems);
  const flags = fields.text('flags') ?? '0';
  const isValid = isUint64(flags);
  if (!isValid) fields.report('flags', 'an unsigned 64-bit integer');
  return { flags: isValid ? flags : '0', lockIndex: fields.integer('lockIndex', 0) ?? 0 };
}

/**
 * Returns a key's companion record, unless it is older than the key. Such a record is stale: the key was deleted
 * through another protocol and then recreated.
 */
export function companionOf({ createRevision }: KeyVersion, record: KeyVersion | undefined): KeyVersion | undefined {
  return record && record.modRevision >= createRevision ? record : undefined;
}
