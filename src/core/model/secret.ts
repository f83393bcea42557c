/**
 * The storage format for secrets, which use envelope encryption. A master key, kept only in the members' key files,
 * wraps each namespace's data keys. The newest data key encrypts new values. The records are JSON, so their field names
 * are part of the format.
 */
import type { Key } from '../../base/ids.js';

export const MASTER_KEY_RECORD = '/quorate/master-key' as Key;
export const DATA_KEY_ROOT = '/quorate/secret/' as Key;
export const KEYED_HASH = 'hmac:';
/** The prefix of an encrypted value. It lets readers recognize a secret without its history record. */
export const ENCRYPTED_PREFIX = Buffer.from('quorate:sealed:1\0');

export interface MasterKeyId {
  readonly name: string;
  /** Distinguishes different keys that have the same name. */
  readonly fingerprint: string;
}

export interface DataKeyName {
  readonly namespace: string;
  /** The key's sequence number within its namespace, starting at 1. */
  readonly number: number;
}

export interface WrappedKey extends DataKeyName {
  readonly master: MasterKeyId;
  /** The encrypted data key in base64. */
  readonly wrapped: string;
}

/**
 * Returns true if the content is a secret, which is recognized by its keyed hash. Clients cannot set the hash, and it
 * is preserved whenever content is copied.
 */
export function isSecret(content: { readonly sha256: string } | undefined): boolean {
  return content?.sha256.startsWith(KEYED_HASH) ?? false;
}

export function looksEncrypted(value: Uint8Array): boolean {
  return ENCRYPTED_PREFIX.equals(value.subarray(0, ENCRYPTED_PREFIX.length));
}

export function isSameMaster(a: MasterKeyId, b: MasterKeyId | undefined): boolean {
  return a.name === b?.name && a.fingerprint === b.fingerprint;
}

export function dataKeyPrefix(namespace: string): Key {
  return `${DATA_KEY_ROOT}${namespace}/` as Key;
}

export function dataKeyRecord({ namespace, number }: DataKeyName): Key {
  return `${dataKeyPrefix(namespace)}${String(number).padStart(10, '0')}` as Key;
}
