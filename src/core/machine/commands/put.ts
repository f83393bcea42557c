/** The put command, alone or inside a txn. src/replica/codec/put-codec.ts is a faster encoder for the same message. */

import { asBuffer } from '../../../base/bytes.js';
import { keyBytes, keyOf, type LeaseId, NO_LEASE } from '../../../base/ids.js';
import type { Put, PutIn } from '../../../wire/proto/gen/internal.js';
import { message } from '../../model/messages/message.js';
import { missingForPut } from '../auth/key-permissions.js';
import { failure } from '../failure.js';
import { scopes } from '../gate.js';
import { growthOfPut } from '../growth.js';
import { isReserved, reservedKey } from '../kv/reserved.js';
import { leaseNotFound } from '../leases/grant.js';
import type { Parts } from '../parts.js';
import { checkPutQuota } from '../quotas/demand.js';
import { valueBytesOf } from '../quotas/txn-quota.js';
import type { ErrorResult, PutCommand, PutResult } from '../types.js';
import { checkRawPut } from '../znodes/discovery/raw-puts.js';
import type { CommandType } from './command-type.js';
import { hasNoEntry } from './command-type.js';

export const put: CommandType<'put', PutCommand> = {
  toMessage: putToMessage,
  fromMessage: putFromMessage,
  scope: scopes.noNamespace,
  timeline: { omits: ['rawKeys'] },
  undo: hasNoEntry,
  apply(parts, command, detail) {
    const error = checkPut(parts, command);
    if (error !== undefined) return error;
    const result = runPut(parts, command, detail);
    parts.keys.commit();
    return result;
  },
  check: checkPut,
  missingPermission: missingForPut,
  growth: (parts, { key, value, lease }) => growthOfPut(parts, key, value, lease),
};

export function putToMessage(put: PutCommand): PutIn {
  const message: PutIn = { key: keyBytes(put.key), value: asBuffer(put.value) };
  if (put.lease !== '') message.lease = put.lease;
  if (put.prevKv) message.prevKv = true;
  if (put.ignoreValue) message.ignoreValue = true;
  if (put.ignoreLease) message.ignoreLease = true;
  return message;
}

export function putFromMessage(message: Put): PutCommand {
  const { value, lease, prevKv, ignoreValue, ignoreLease } = message;
  return { kind: 'put', key: keyOf(message.key), value, lease: lease as LeaseId, prevKv, ignoreValue, ignoreLease };
}

/** The shared result of a put that does not return the previous version. */
const DONE: PutResult = { kind: 'put', previous: undefined };

/** Validates a standalone put. The lease is checked first, as in etcd. */
function checkPut(parts: Parts, command: PutCommand): ErrorResult | undefined {
  if (isReserved(command.key)) return reservedKey();
  const error = checkPutLease(parts, command) ?? checkPutIgnoreFlags(parts, command) ?? checkRawPut(parts, command.key);
  if (error !== undefined || !parts.quotas.limitsStorage) return error;
  return checkPutQuota(parts, command.key, valueBytesOf(parts, command));
}

/** Checks that the put's lease exists. */
export function checkPutLease(parts: Parts, { ignoreLease, lease }: PutCommand): ErrorResult | undefined {
  return ignoreLease || lease === NO_LEASE || parts.leases.getClientLease(lease) ? undefined : leaseNotFound(lease);
}

/** Checks that the key exists if the put sets `ignoreValue` or `ignoreLease`. */
export function checkPutIgnoreFlags(
  parts: Parts,
  { key, ignoreValue, ignoreLease }: PutCommand,
): ErrorResult | undefined {
  if ((!ignoreValue && !ignoreLease) || parts.keys.index.get(key)?.live) return undefined;
  return failure('KEY_NOT_FOUND', message('keyRequired'));
}

/**
 * Applies a validated put. Without `detail`, no caller on this member is waiting, so the previous version is not read.
 */
export function runPut(parts: Parts, command: PutCommand, detail: boolean): PutResult {
  const { keys } = parts;
  if (!command.ignoreValue && !command.ignoreLease && !(command.prevKv && detail)) {
    keys.put(command.key, command.value, command.lease);
    return DONE;
  }
  const entry = keys.index.get(command.key);
  const needed = entry?.live && (command.ignoreValue || (command.prevKv && detail));
  const previous = needed ? keys.newest(entry) : undefined;
  const value = command.ignoreValue && previous !== undefined ? previous.value : command.value;
  keys.put(command.key, value, command.ignoreLease ? (entry?.lease ?? NO_LEASE) : command.lease);
  return command.prevKv && detail ? { kind: 'put', previous } : DONE;
}
