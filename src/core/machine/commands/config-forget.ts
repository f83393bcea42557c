/** The command that redacts an old version of a document by erasing its value. */

import { NO_LEASE } from '../../../base/ids.js';
import { historyKey, historyRecord } from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { undoOfHistory } from '../changes/undo-rules.js';
import { configVersion } from '../config/config-view.js';
import { eraseQuotes } from '../config/quotes.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import { EMPTY_VALUE } from '../kv/values.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { CommandType } from './command-type.js';

export interface ConfigForgetCommand {
  readonly kind: 'configForget';
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
}

export const configForget: CommandType<'configForget', ConfigForgetCommand> = {
  toMessage: ({ kind: _, ...message }) => message,
  fromMessage: ({ namespace, key, version }) => ({ kind: 'configForget', namespace, key, version }),
  /** Admin only: writers must not be able to hide what they wrote. */
  missingPermission: () => need.admin,
  scope: scopes.exempt('a leaked value must be erased at once'),
  timeline: {
    entries: ['history'],
    resources({ keys }, { namespace, key, version }) {
      const fields = configVersion(keys, namespace, key, version)?.forgotten ? undefined : {};
      return [{ resource: { kind: 'history', namespace, name: '', key, version }, fields }];
    },
  },
  undo: undoOfHistory,
  apply(parts, command) {
    if (parts.level < replaySince.secrets) return levelTooLow('forgetting needs all members to know it');
    const { namespace, key, version } = command;
    const found = configVersion(parts.keys, namespace, key, version);
    const name = `${namespace}/${key}`;
    const metadata = { namespace, key, version: String(version) };
    if (!found || found.deleted)
      return failure(
        'VERSION_NOT_FOUND',
        message(found ? 'versionIsDeletion' : 'versionNotKept', name, version),
        metadata,
      );
    if (isServed(parts, command)) return failure('VERSION_IN_FORCE', message('versionInUse', name, version), metadata);
    if (!found.forgotten) {
      // Erase the hash too, because it would allow a brute-force search for a leaked password.
      const head = { ...found, sha256: '', source: undefined, forgotten: { revision: found.revision } };
      parts.keys.put(historyKey(namespace, key, version), historyRecord(head, EMPTY_VALUE), NO_LEASE);
    }
    // Also for a version that was redacted at a lower feature level.
    eraseQuotes(parts, command, version);
    parts.keys.commit();
    return { kind: 'configPublish', versions: [version] };
  },
  growth: () => 'none',
};

interface State {
  readonly documents: Pick<Parts['documents'], 'stableVersion' | 'lastVersion'>;
  readonly releases: Pick<Parts['releases'], 'openReleaseOf'>;
}

export function isServed(
  { documents, releases }: State,
  { namespace, key, version }: Omit<ConfigForgetCommand, 'kind'>,
): boolean {
  if (version === documents.stableVersion(namespace, key)) return true;
  return version === documents.lastVersion(namespace, key) && releases.openReleaseOf(namespace, key) !== undefined;
}
