/** Converts between the int64 fields of etcd's messages, which are decimal strings, and internal types. */
import { type LeaseId, NO_LEASE, type Revision, revision as revisionOf } from '../../base/ids.js';

/** A decimal string of up to this many characters, including the sign, is always a safe integer. */
const safeDigits = 15;
/** A hex string of up to this many digits is always a safe integer. */
const safeHexDigits = 13;

/** Converts an int64, which may be negative, to a lease ID. 0 means no lease. */
export function leaseIdOf(int64: string): LeaseId {
  if (int64 === '0') return NO_LEASE;
  if (int64.length <= safeDigits && !int64.startsWith('-')) return Number(int64).toString(16) as LeaseId;
  return BigInt.asUintN(64, BigInt(int64)).toString(16) as LeaseId;
}

/** Converts a lease ID to an int64. NO_LEASE becomes '0'. */
export function int64OfLease(id: LeaseId): string {
  if (id === NO_LEASE) return '0';
  if (id.length <= safeHexDigits) return String(Number.parseInt(id, 16));
  return BigInt.asIntN(64, BigInt(`0x${id}`)).toString();
}

/**
 * Converts an int64 to a number, clamped to the safe integer range. Revisions and counts never get that large, so
 * comparisons stay correct.
 */
export function numberOf(int64: string): number {
  if (int64 === '0') return 0;
  const number = Number(int64);
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, number));
}

/** Converts a requested revision, which may be negative. */
export function revisionOfInt64(int64: string): Revision {
  return revisionOf(numberOf(int64));
}
