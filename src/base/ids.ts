/**
 * Branded primitives: plain numbers or strings at run time that the compiler treats as distinct types. Values of int64
 * protocol fields stay below 2^53, except in the etcd API.
 */
import { asBuffer } from './bytes.js';

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** Raft term. */
export type Term = Brand<number, 'Term'>;
/** Position in the Raft log; the first entry has index 1, 0 means "before the log". */
export type Index = Brand<number, 'Index'>;
/** Version of the key space; an empty store has revision 1, as in etcd. */
export type Revision = Brand<number, 'Revision'>;
/** A member's ID, derived from the cluster name and member name. Never 0. */
export type MemberId = Brand<number, 'MemberId'>;
/** A cluster's ID, derived from its name. Never 0. */
export type ClusterId = Brand<number, 'ClusterId'>;
/** Cluster clock time in milliseconds. The clock is monotonic and advances only while there is a leader. */
export type ClusterTime = Brand<number, 'ClusterTime'>;
/** A lease's 64-bit id as lower-case hex without padding; NO_LEASE (empty) means none. */
export type LeaseId = Brand<string, 'LeaseId'>;
/**
 * A key as a binary ("latin1") string with one character per byte, so that `<` compares in byte order and V8 stores one
 * byte per character.
 */
export type Key = Brand<string, 'Key'>;

/** Identifies a caller by the numeric ID of a user, password or token. IDs are never reused. */
export type Principal = Brand<number, 'Principal'>;

export const NO_LEASE = '' as LeaseId;

export const ANONYMOUS = 0 as Principal;
/** The principal that members use for internal operations. */
export const MEMBER = 1 as Principal;
/** The principal of a caller who presented invalid credentials. */
export const UNKNOWN_CALLER = 2 as Principal;

export const term = (value: number): Term => value as Term;
export const index = (value: number): Index => value as Index;
export const revision = (value: number): Revision => value as Revision;
export const clusterTime = (value: number): ClusterTime => value as ClusterTime;

export function keyOf(bytes: Uint8Array): Key {
  const buffer = asBuffer(bytes);
  return buffer.toString('latin1') as Key;
}

export function keyBytes(key: Key): Buffer {
  return Buffer.from(key, 'latin1');
}

/** Converts text to a key by encoding it as UTF-8. */
export function keyOfText(text: string): Key {
  return keyOf(Buffer.from(text, 'utf8'));
}
