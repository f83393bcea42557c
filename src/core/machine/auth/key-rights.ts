/** Permission checks for operations on raw keys. They follow etcd's rules. */
import { NO_LEASE, type Principal } from '../../../base/ids.js';
import { type Names, need, type RequiredPermission } from '../../model/grant.js';
import type { Rights } from '../../model/rights.js';
import type { Parts } from '../parts.js';
import type { Operation, PutCommand, TxnCommand } from '../types.js';
import { missingForLease } from './lease-rights.js';

/** Returns the first permission that the caller is missing. A txn requires the permissions of both branches. */
export function missingForKeys(
  rights: Rights,
  operation: Operation,
  parts: Parts,
  principal: Principal,
): RequiredPermission | undefined {
  switch (operation.kind) {
    case 'range':
      return rights.missing(need.keys('read', operation.key, operation.end));
    case 'deleteRange':
      return rights.missing(need.keys(operation.prevKv ? 'readwrite' : 'write', operation.key, operation.end));
    case 'put':
      return missingForPut(rights, operation, parts, principal);
    case 'txn': {
      let missing: RequiredPermission | undefined;
      for (const { key, end } of operation.compares) missing ??= rights.missing(need.keys('read', key, end));
      for (const each of operation.success) missing ??= missingForKeys(rights, each, parts, principal);
      for (const each of operation.failure) missing ??= missingForKeys(rights, each, parts, principal);
      return missing;
    }
  }
}

export function missingForPut(
  rights: Rights,
  { key, lease, prevKv }: PutCommand,
  parts: Parts,
  principal: Principal,
): RequiredPermission | undefined {
  const isAllowed = prevKv ? rights.allows(need.keys('readwrite', key)) : rights.writesKey(key);
  if (!isAllowed) return need.keys(prevKv ? 'readwrite' : 'write', key);
  return lease === NO_LEASE ? undefined : missingForLease(rights, lease, parts, principal);
}

/** Restricts a range or compare to the keys that the caller may see. See Rights.hidesReserved. */
export function restrictRange<Range extends Names>(rights: Rights, range: Range): Range {
  return rights.hidesReserved(range) ? { ...range, hidesReserved: true } : range;
}

export function restrictTxn(rights: Rights, txn: TxnCommand): TxnCommand {
  if (rights.isAdmin || txn.ownsRecords) return txn;
  const restrict = (operation: Operation): Operation => {
    if (operation.kind === 'txn') return restrictTxn(rights, operation);
    return operation.kind === 'range' ? restrictRange(rights, operation) : operation;
  };
  const compares = txn.compares.map((compare) => restrictRange(rights, compare));
  return { kind: 'txn', compares, success: txn.success.map(restrict), failure: txn.failure.map(restrict) };
}
