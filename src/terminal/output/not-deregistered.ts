import { errorMessage } from '../../base/thrown.js';
import { reasonOf } from '../../client/errors.js';

/** Describes a failed deregistration. After a timeout, it may still have taken effect. */
export function notDeregisteredText(error: unknown): string {
  return reasonOf(error) === 'LEASE_MISMATCH'
    ? 'not deregistered: a newer registration with the same ID has replaced this one'
    : `deregistration failed, so the instance may stay until its lease expires: ${errorMessage(error)}`;
}
