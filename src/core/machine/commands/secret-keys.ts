/** The command that stores wrapped data keys for secrets. The state machine never sees an unwrapped key. */
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import {
  dataKeyRecord,
  isSameMaster,
  MASTER_KEY_RECORD,
  type MasterKeyId,
  type WrappedKey,
} from '../../model/secret.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { Result } from '../types.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export type SecretKeysCommand = { readonly kind: 'secretKeys' } & (
  | { readonly action: 'use'; readonly master: MasterKeyId }
  | { readonly action: 'add'; readonly key: WrappedKey }
  | { readonly action: 'rewrap'; readonly keys: readonly WrappedKey[] }
);

export const secretKeys: CommandType<'secretKeys', SecretKeysCommand> = {
  ...asJson,
  /** Any writer may add a namespace's first data key, because it is created along with the first secret. */
  missingPermission: (permissions, command) =>
    command.action === 'add' && command.key.number === 1
      ? permissions.missing(need.some(need.documents('write', command.key.namespace, '')))
      : need.admin,
  scope: scopes.exempt('a new key changes no value'),
  timeline: {
    entries: ['encryption'],
    resources: ({ secrets: { master } }) => [
      {
        resource: { kind: 'encryption', namespace: '', name: '' },
        fields: master && { masterKey: master.name, fingerprint: master.fingerprint },
      },
    ],
    omits: ['housekeeping'],
  },
  undo: { encryption: () => 'every member must have the earlier key; use "quorate secrets use"' },
  apply(parts, command) {
    if (parts.level < replaySince.secrets) return levelTooLow('secrets need all members to know them');
    if (command.action === 'use') return write(parts, [[MASTER_KEY_RECORD, command.master]]);
    const keys = command.action === 'add' ? [command.key] : command.keys;
    const { master } = parts.secrets;
    if (!keys.every((key) => isSameMaster(key.master, master)))
      return failure('CHANGE_IN_PROGRESS', message('masterKeyChanged'));
    const due = keys.filter((key) => isDue(parts, command.action, key));
    return write(
      parts,
      due.map((key) => [dataKeyRecord(key), key]),
    );
  },
  growth: (_parts, { action }) => (action === 'add' ? 'new' : 'change'),
};

function isDue({ secrets, level }: Parts, action: 'add' | 'rewrap', key: WrappedKey): boolean {
  const stored = secrets.dataKey(key);
  // If two members add the same key number, the first one wins and both use that key.
  if (action === 'add') return !stored;
  // The namespace may have been removed since, and may have a new key with the same number.
  return level < replaySince.namespaceRemoval || (stored !== undefined && !isSameMaster(stored.master, key.master));
}

function write({ keys }: Parts, records: readonly (readonly [Key, MasterKeyId | WrappedKey])[]): Result {
  for (const [key, record] of records) keys.put(key, Buffer.from(JSON.stringify(record)), NO_LEASE);
  keys.commit();
  return { kind: 'configPublish', versions: [] };
}
