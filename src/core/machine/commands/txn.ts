/** etcd-style transactions: evaluate the compares, then run the success or failure branch in one revision. */

import { assert, unreachable } from '../../../base/assert.js';
import type { Key, LeaseId } from '../../../base/ids.js';
import { ttlRoot } from '../../model/consul-keys.js';
import { need } from '../../model/grant.js';
import { missingForKeys, restrictTxn } from '../auth/key-permissions.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { LEASE_BYTES, memoryOfKey } from '../footprint.js';
import { type Growth, growthOfPut } from '../growth.js';
import { compareSucceeds } from '../kv/compare.js';
import type { KeySpace } from '../kv/key-space.js';
import { checkRevisionInTxn, eachKey, rangeUpTo, sizeOf } from '../kv/range.js';
import { reservedKey, touchesReserved } from '../kv/reserved.js';
import type { Parts } from '../parts.js';
import { checkTxnQuota } from '../quotas/txn-quota.js';
import { resourcesOfTxn, scopeOfTxn } from '../registry/adapter-records.js';
import { replaySince } from '../replay-levels.js';
import type { DeleteRangeCommand, ErrorResult, Operation, OperationResult, TxnCommand, TxnResult } from '../types.js';
import { checkRawPut } from '../znodes/discovery/raw-puts.js';
import type { CommandType } from './command-type.js';
import { runDeleteRange } from './delete-range.js';
import { checkPutIgnoreFlags, checkPutLease, runPut } from './put.js';
import { txnFromMessage, txnToMessage } from './txn-message.js';
import { grantLeases, releaseGrants, settleLeases, writeInstances } from './txn-registry.js';
import { validateTxn } from './txn-validation.js';

export const txn: CommandType<'txn', TxnCommand> = {
  toMessage: txnToMessage,
  fromMessage: txnFromMessage,
  scope: scopeOfTxn,
  timeline: {
    entries: ['deployment', 'drain', 'override', 'instance', 'nacos', 'maintenance'],
    resources: resourcesOfTxn,
    omits: ['rawKeys', 'registrations', 'housekeeping'],
  },
  undo: {
    ...undoOfInstance,
    nacos: () => 'set the earlier values through the Nacos API',
    maintenance: () => 'use "consul maint" on that node',
  },
  apply(parts, command, detail) {
    if (isForbidden(parts, command)) return reservedKey();
    const permissions = parts.auth.enabled && parts.auth.permissionsOf(parts.principal, parts.wallMs);
    return runTxn(parts, permissions ? restrictTxn(permissions, command) : command, detail);
  },
  check(parts, command) {
    const invalid = isForbidden(parts, command) ? reservedKey() : validateTxn(command, parts.level);
    if (invalid) return invalid;
    const path = new Path();
    decide(parts.keys, command, path);
    const registry = registryOn(parts, command, path);
    return checkTxnQuota(parts, operationsOn(parts, command, path), registry);
  },
  missingPermission(permissions, command, parts, principal) {
    if (!command.ownsRecords) return missingForKeys(permissions, command, parts, principal);
    return (command.needs ?? [need.admin]).find((each) => !permissions.allows(each));
  },
  growth(parts, command) {
    const estimate = new GrowthEstimate(parts);
    estimate.add(command);
    return estimate.growth;
  },
};

function isForbidden(parts: Parts, txn: TxnCommand): boolean {
  const mayWriteAll = txn.ownsRecords && parts.level >= replaySince.ownedRecords;
  return !mayWriteAll && touchesReserved(parts.keys, txn);
}

function registryOn(parts: Parts, txn: TxnCommand, path: Path): TxnCommand['registry'] {
  return txn.ownsRecords && parts.level >= replaySince.registryTxn && path.next() ? txn.registry : undefined;
}

/**
 * Applies a txn. As in etcd, all compares, including nested ones, are evaluated against the state before the txn. The
 * execution path is therefore known up front, and every operation on it is validated before any is applied. A txn fails
 * atomically, and identically on all members regardless of `detail`.
 */
function runTxn(parts: Parts, txn: TxnCommand, detail: boolean): TxnResult | ErrorResult {
  const invalid = validateTxn(txn, parts.level);
  if (invalid !== undefined) return invalid;
  const path = new Path();
  decide(parts.keys, txn, path);
  const registry = registryOn(parts, txn, path);
  const quotaError = parts.quotas.size > 0 && checkTxnQuota(parts, operationsOn(parts, txn, path), registry);
  if (quotaError) return quotaError;
  const leaseError = registry && grantLeases(parts, registry);
  if (leaseError) return leaseError;
  const error = checkPath(parts, txn, path, checkWrite) ?? checkPath(parts, txn, path, checkRead);
  if (error !== undefined) {
    if (registry) releaseGrants(parts, registry.grants);
    return error;
  }
  path.rewind();
  if (registry) writeInstances(parts, registry);
  const result = run(parts, txn, path, { bytes: detail ? parts.maxResultBytes : -1 });
  if (registry) settleLeases(parts, registry);
  parts.keys.commit();
  return result;
}

/** Executes a read-only txn. It changes nothing, so it needs no log entry and works at any feature level. */
export function readTxn(parts: Parts, txn: TxnCommand): TxnResult | ErrorResult {
  assert(isReadOnly(txn), 'readTxn requires a read-only txn');
  return runTxn(parts, txn, true);
}

/** Returns true if neither branch of the txn writes. */
export function isReadOnly(txn: TxnCommand): boolean {
  const reads = (operation: Operation) =>
    operation.kind === 'range' || (operation.kind === 'txn' && isReadOnly(operation));
  return txn.success.every(reads) && txn.failure.every(reads);
}

/** The branch that each txn on the execution path takes, in depth-first order. */
class Path {
  private readonly taken: boolean[] = [];
  private position = 0;

  add(succeeded: boolean): void {
    this.taken.push(succeeded);
  }

  next(): boolean {
    const succeeded = this.taken[this.position++];
    assert(succeeded !== undefined, 'every txn on the path must have been evaluated');
    return succeeded;
  }

  rewind(): void {
    this.position = 0;
  }
}

function decide(keys: KeySpace, txn: TxnCommand, path: Path): void {
  const succeeded = txn.compares.every((compare) => compareSucceeds(keys, compare));
  path.add(succeeded);
  for (const operation of succeeded ? txn.success : txn.failure) {
    if (operation.kind === 'txn') decide(keys, operation, path);
  }
}

type Check = (parts: Parts, operation: Operation) => ErrorResult | undefined;

/** Validates the operations on the execution path, including those of nested txns. */
function checkPath(parts: Parts, txn: TxnCommand, path: Path, check: Check): ErrorResult | undefined {
  path.rewind();
  return checkBranch(parts, txn, path, check);
}

function checkBranch(parts: Parts, txn: TxnCommand, path: Path, check: Check): ErrorResult | undefined {
  for (const operation of path.next() ? txn.success : txn.failure) {
    const error = operation.kind === 'txn' ? checkBranch(parts, operation, path, check) : check(parts, operation);
    if (error !== undefined) return error;
  }
  return undefined;
}

function operationsOn(parts: Parts, txn: TxnCommand, path: Path): Operation[] {
  const operations: Operation[] = [];
  checkPath(parts, txn, path, (_parts, operation) => void operations.push(operation));
  return operations;
}

/** Writes are validated before reads. As in etcd, a txn with an invalid put and an invalid range reports the put. */
function checkWrite(parts: Parts, operation: Operation): ErrorResult | undefined {
  return operation.kind === 'put'
    ? (checkPutIgnoreFlags(parts, operation) ?? checkPutLease(parts, operation) ?? checkRawPut(parts, operation.key))
    : undefined;
}

function checkRead({ keys }: Parts, operation: Operation): ErrorResult | undefined {
  return operation.kind === 'range' ? checkRevisionInTxn(keys, operation) : undefined;
}

/** The bytes that the result may still hold. Negative if this member does not need it, or it is too large already. */
interface Room {
  bytes: number;
}

function run(parts: Parts, txn: TxnCommand, path: Path, room: Room): TxnResult {
  const succeeded = path.next();
  const responses: OperationResult[] = [];
  for (const operation of succeeded ? txn.success : txn.failure) {
    // Ranges have no side effects, so skip them if this member does not need the result.
    if (operation.kind === 'range' && room.bytes < 0) continue;
    const response = runOperation(parts, operation, path, room);
    room.bytes -= bytesReadBy(response);
    responses.push(response);
  }
  return { kind: 'txn', succeeded, responses };
}

/** A nested txn has counted its own operations. */
function bytesReadBy(result: OperationResult): number {
  if (result.kind === 'txn') return 0;
  if (result.kind === 'put') return result.previous ? sizeOf(result.previous) : 0;
  return (result.kind === 'range' ? result.items : result.previous).reduce((sum, each) => sum + sizeOf(each), 0);
}

function runOperation(parts: Parts, operation: Operation, path: Path, room: Room): OperationResult {
  const detail = room.bytes >= 0;
  switch (operation.kind) {
    case 'range':
      return rangeUpTo(parts.keys, operation, room.bytes);
    case 'put':
      return runPut(parts, operation, detail);
    case 'deleteRange':
      return runDeleteRange(parts, operation, detail);
    case 'txn':
      return run(parts, operation, path, room);
    default:
      return unreachable(operation);
  }
}

/** The maximum number of deleted keys to count when estimating a command's memory growth. */
const maxCountedDeletes = 1_000;

/** Estimates a txn's net growth. A txn that deletes as many keys as it creates, such as a rename, adds no keys. */
class GrowthEstimate {
  private created = 0;
  private replaced = 0;
  private deleted = 0;
  private bytes = 0;
  private surcharge = 0;

  constructor(private readonly parts: Parts) {}

  get growth(): Growth {
    const { created, replaced, deleted, bytes, surcharge } = this;
    const kind = created > deleted ? 'new' : created + replaced > 0 ? 'change' : 'none';
    return { kind, bytes: Math.max(0, bytes), surcharge };
  }

  /**
   * Adds the memory growth of the txn branch that would run now. All compares, including nested ones, see the state
   * before the txn.
   */
  add({ compares, success, failure, registry }: TxnCommand): void {
    const succeeded = compares.every((compare) => compareSucceeds(this.parts.keys, compare));
    for (const operation of succeeded ? success : failure) {
      if (operation.kind === 'txn') this.add(operation);
      else if (operation.kind === 'deleteRange') this.delete(operation);
      else if (operation.kind === 'put') this.put(operation.key, operation.value, operation.lease);
    }
    if (!succeeded || !registry) return;
    this.bytes += LEASE_BYTES * (registry.grants.length - registry.releases.length);
    for (const { action, key, json } of registry.instances) {
      if (action === 'deregister') this.delete({ key, end: undefined });
      else this.put(key, json);
    }
  }

  private put(key: Key, value: Uint8Array, lease?: LeaseId): void {
    const { kind, bytes, surcharge } = growthOfPut(this.parts, key, value, lease);
    // Renewing an expired Consul TTL check restores its timer record. A new check also creates other records.
    if (kind === 'new' && !key.startsWith(ttlRoot)) this.created++;
    else this.replaced++;
    this.bytes += bytes;
    this.surcharge += surcharge;
  }

  private delete({ key, end }: Pick<DeleteRangeCommand, 'key' | 'end'>): void {
    const { keys } = this.parts;
    eachKey(keys, key, end, (each, entry) => {
      if (!entry.live) return true;
      this.deleted++;
      this.bytes -= memoryOfKey(each);
      this.surcharge -= keys.surcharges.of(each);
      return this.deleted < maxCountedDeletes;
    });
  }
}

/**
 * Returns the feature level of the records that an adapter's txn has read. It uses the reads, because a request that finds
 * no record writes nothing, but must be rejected too. Every txn on a directory reads its lock.
 */
