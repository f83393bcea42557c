/** The root that the typed views own. Raw commands may read it and not write there. */
import type { Key } from '../../../base/ids.js';
import { RESERVED_BOUND, RESERVED_ROOT, upperBound } from '../../../base/ranges.js';
import { failure } from '../failure.js';
import type { ErrorResult, Operation } from '../types.js';

interface Keys {
  /** Whether a key exists in from ≤ key < bound. */
  readonly index: { anyLive(from: Key, bound: Key): boolean };
}

/**
 * Whether a raw command (put, delete range, txn) writes under the reserved root: a put or delete of one key there always does, a delete of a range if
 * a key there exists in it. In a txn the operations of both branches count, so that the answer does not hang on its compares.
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
  return failure('RESERVED_KEY', `keys under ${RESERVED_ROOT} are written through the config and registry services`);
}

export function isReserved(key: Key): boolean {
  return key.startsWith(RESERVED_ROOT);
}

function deletesReserved(from: Key, bound: Key, { index }: Keys): boolean {
  const start = from > RESERVED_ROOT ? from : RESERVED_ROOT;
  const end = bound < RESERVED_BOUND ? bound : RESERVED_BOUND;
  return start < end && index.anyLive(start, end);
}
