/** Permission checks for operations on raw keys. They follow etcd's rules. */
import { NO_LEASE, type Principal } from '../../../base/ids.js';
import { type Names, type Need, need } from '../../model/grant.js';
import type { Rights } from '../../model/rights.js';
import type { Parts } from '../parts.js';
import type { Operation, PutCommand, TxnCommand } from '../types.js';
import { lacksForLease } from './lease-rights.js';

/** Returns the first permission that the caller is missing. A txn requires the permissions of both branches. */
export function lacksForKeys(
  rights: Rights,
  operation: Operation,
  parts: Parts,
  principal: Principal,
): Need | undefined {
  switch (operation.kind) {
    case 'range':
      return rights.lacks(need.keys('read', operation.key, operation.end));
    case 'deleteRange':
      return rights.lacks(need.keys(operation.prevKv ? 'readwrite' : 'write', operation.key, operation.end));
    case 'put':
      return lacksForPut(rights, operation, parts, principal);
    case 'txn': {
      let lacking: Need | undefined;
      for (const { key, end } of operation.compares) lacking ??= rights.lacks(need.keys('read', key, end));
      for (const each of operation.success) lacking ??= lacksForKeys(rights, each, parts, principal);
      for (const each of operation.failure) lacking ??= lacksForKeys(rights, each, parts, principal);
      return lacking;
    }
  }
}

export function lacksForPut(
  rights: Rights,
  { key, lease, prevKv }: PutCommand,
  parts: Parts,
  principal: Principal,
): Need | undefined {
  const isAllowed = prevKv ? rights.allows(need.keys('readwrite', key)) : rights.writesKey(key);
  if (!isAllowed) return need.keys(prevKv ? 'readwrite' : 'write', key);
  return lease === NO_LEASE ? undefined : lacksForLease(rights, lease, parts, principal);
}

/** Restricts a range or compare to the keys that the caller may see. See Rights.hidesReserved. */
export function confined<Range extends Names>(rights: Rights, range: Range): Range {
  return rights.hidesReserved(range) ? { ...range, hidesReserved: true } : range;
}

export function confinedTxn(rights: Rights, txn: TxnCommand): TxnCommand {
  if (rights.isAdmin || txn.ownsRecords) return txn;
  const confine = (operation: Operation): Operation => {
    if (operation.kind === 'txn') return confinedTxn(rights, operation);
    return operation.kind === 'range' ? confined(rights, operation) : operation;
  };
  const compares = txn.compares.map((compare) => confined(rights, compare));
  return { kind: 'txn', compares, success: txn.success.map(confine), failure: txn.failure.map(confine) };
}
