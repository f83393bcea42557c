/**
 * How secrets and their keys are stored. A master key, which is only in the members' files, wraps the data keys of each namespace; the newest of those seals
 * values. The records are JSON: the names of their fields are part of the format.
 */
import type { Key } from '../../base/ids.js';

export const MASTER_KEY_RECORD = '/quorate/master-key' as Key;
export const DATA_KEY_ROOT = '/quorate/secret/' as Key;
export const KEYED_HASH = 'hmac:';
/** What sealed bytes begin with, for those who get them without their history record. */
export const SEALED_MARK = Buffer.from('quorate:sealed:1\0');

export interface MasterKeyId {
  readonly name: string;
  /** Tells two keys of one name apart. */
  readonly fingerprint: string;
}

export interface DataKeyName {
  readonly namespace: string;
  /** From 1. */
  readonly number: number;
}

export interface WrappedKey extends DataKeyName {
  readonly master: MasterKeyId;
  /** Base64. */
  readonly wrapped: string;
}

/** The kind of its hash says so. No caller chooses that, and whatever copies a content takes it along. */
export function isSecret(content: { readonly sha256: string } | undefined): boolean {
  return content?.sha256.startsWith(KEYED_HASH) ?? false;
}

export function looksSealed(value: Uint8Array): boolean {
  return SEALED_MARK.equals(value.subarray(0, SEALED_MARK.length));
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
