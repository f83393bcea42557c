/** Instance ownership. An instance belongs to the holder of the lease that it is attached to. */
import { type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { message } from '../../model/messages/message.js';
import { failure } from '../failure.js';
import type { KeyEntry } from '../kv/key-index.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { expiredLease } from './instance-json.js';

/** Returns an error unless the instance is attached to `lease`, or was until it expired. NO_LEASE skips the check. */
export function checkOwner({ keys, leases }: Parts, entry: KeyEntry, lease: LeaseId): ErrorResult | undefined {
  if (lease === NO_LEASE) return undefined;
  const actual = entry.lease;
  const owner = leases.get(actual)?.ofMachine ? expiredLease(keys.newest(entry).value) : actual;
  if (lease === owner) return undefined;
  return leaseMismatch(lease, actual);
}

export function leaseMismatch(expected: LeaseId, actual: LeaseId): ErrorResult {
  return failure('LEASE_MISMATCH', message('leaseMismatch', actual, expected), { expected, actual });
}

/** Removes a lease that has no keys. With `onlyOfRegistration`, keeps a lease that a client created explicitly. */
export function removeIfIdle({ leases }: Parts, id: LeaseId, onlyOfRegistration: boolean): void {
  const lease = leases.get(id);
  if (lease === undefined || lease.keys.size > 0) return;
  if (lease.ofRegistration || lease.ofMachine || !onlyOfRegistration) leases.remove(lease);
}

export function instanceNotFound(command: { namespace: string; service: string; instance: string }): ErrorResult {
  const { namespace, service, instance } = command;
  return failure('INSTANCE_NOT_FOUND', message('instanceNotFound', namespace, service, instance), {
    namespace,
    service,
    id: instance,
  });
}
