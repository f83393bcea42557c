/** The delete-range command, alone or inside a txn. */
import { type Key, keyBytes, keyOf } from '../../../base/ids.js';
import type { DeleteRange, DeleteRangeIn } from '../../../wire/proto/gen/internal.js';
import type { KeyVersion } from '../../model/key-version.js';
import { missingForKeys } from '../auth/key-permissions.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { scopes } from '../gate.js';
import type { KeyEntry } from '../kv/key-index.js';
import { eachKey, sizeOf } from '../kv/range.js';
import { reservedKey, touchesReserved } from '../kv/reserved.js';
import type { Parts } from '../parts.js';
import type { DeleteRangeCommand, DeleteRangeResult } from '../types.js';
import type { CommandType } from './command-type.js';

export const deleteRange: CommandType<'deleteRange', DeleteRangeCommand> = {
  toMessage: deleteRangeToMessage,
  fromMessage: deleteRangeFromMessage,
  scope: scopes.noNamespace,
  timeline: { entries: ['instance'], omits: ['rawKeys'] },
  undo: undoOfInstance,
  apply(parts, command, detail) {
    if (touchesReserved(parts.keys, command)) return reservedKey();
    const result = runDeleteRange(parts, command, detail);
    parts.keys.commit();
    return result;
  },
  missingPermission: missingForKeys,
  growth: () => 'none',
};

export function deleteRangeToMessage(command: DeleteRangeCommand): DeleteRangeIn {
  const message: DeleteRangeIn = { key: keyBytes(command.key) };
  if (command.end !== undefined) message.rangeEnd = keyBytes(command.end);
  if (command.prevKv) message.prevKv = true;
  return message;
}

export function deleteRangeFromMessage({ key, rangeEnd, prevKv }: DeleteRange): DeleteRangeCommand {
  return { kind: 'deleteRange', key: keyOf(key), end: endOf(rangeEnd), prevKv };
}

/** Decodes a protobuf `range_end`. An empty value selects a single key and decodes to undefined. */
export function endOf(bytes: Buffer): Key | undefined {
  return bytes.length === 0 ? undefined : keyOf(bytes);
}

const NONE: DeleteRangeResult = { kind: 'deleteRange', deleted: 0, previous: [] };

/** Deletes the live keys of a range in key order. Without `detail` previous versions are not looked up. */
export function runDeleteRange(parts: Parts, command: DeleteRangeCommand, detail: boolean): DeleteRangeResult {
  const { keys } = parts;
  const found: { readonly key: Key; readonly entry: KeyEntry }[] = [];
  eachKey(keys, command.key, command.end, (key, entry) => {
    if (entry.live) found.push({ key, entry });
    return true;
  });
  if (found.length === 0) return NONE;
  const previous: KeyVersion[] = [];
  let bytes = 0;
  for (const { key, entry } of found) {
    if (command.prevKv && detail && bytes <= parts.maxResultBytes) {
      const version = keys.newest(entry);
      previous.push(version);
      bytes += sizeOf(version);
    }
    keys.delete(key, entry);
  }
  return { kind: 'deleteRange', deleted: found.length, previous };
}
