/**
 * The reserved key prefix, which holds configuration and registry data. Raw key commands can read it but not write it.
 */
import type { Key } from '../../../base/ids.js';
import { RESERVED_BOUND, RESERVED_ROOT, upperBound } from '../../../base/ranges.js';
import { message } from '../../model/messages/message.js';
import { failure } from '../failure.js';
import type { ErrorResult, Operation } from '../types.js';

interface Keys {
  /** Returns true if there is a live key in [from, bound). */
  readonly index: { anyLive(from: Key, bound: Key): boolean };
}

/**
 * Returns true if a put, delete or txn writes under the reserved prefix. A single-key operation there always counts. A
 * range delete counts only if it covers a live reserved key. Both branches of a txn count, so the result does not
 * depend on its compares.
 */
export function touchesReserved(keys: Keys, command: Operation): boolean {
  switch (command.kind) {
    case 'put':
      return isReserved(command.key);
    case 'deleteRange':
      if (command.end === undefined) return isReserved(command.key);
      return deletesReserved(command.key, upperBound(command.key, command.end), keys);
    case 'txn':
      return (
        command.success.some((operation) => touchesReserved(keys, operation)) ||
        command.failure.some((operation) => touchesReserved(keys, operation))
      );
    default:
      return false;
  }
}

export function reservedKey(): ErrorResult {
  return failure('RESERVED_KEY', message('reservedKey', RESERVED_ROOT));
}

export function isReserved(key: Key): boolean {
  return key.startsWith(RESERVED_ROOT);
}

function deletesReserved(from: Key, bound: Key, { index }: Keys): boolean {
  const start = from > RESERVED_ROOT ? from : RESERVED_ROOT;
  const end = bound < RESERVED_BOUND ? bound : RESERVED_BOUND;
  return start < end && index.anyLive(start, end);
}
