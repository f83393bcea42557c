/** The command that removes the history of deleted documents. */

import type { DocumentName } from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import type { ResourceState } from '../changes/resource-entries.js';
import { undoOfHistory } from '../changes/undo-rules.js';
import { prune } from '../config/publishing.js';
import { levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface ConfigPurgeCommand {
  readonly kind: 'configPurge';
  readonly namespace: string;
  /** The documents to purge, each with its last version. A document that has since gained a version is skipped. */
  readonly documents: readonly { readonly key: string; readonly version: number }[];
}

export const configPurge: CommandType<'configPurge', ConfigPurgeCommand> = {
  ...asJson,
  /** Admin only: writers must not be able to hide what they wrote. */
  missingPermission: () => need.admin,
  // A purge removes the versions that an undo would restore.
  scope: (_parts, command) => scopes.ordinary([command]),
  timeline: {
    entries: ['history'],
    resources: (parts, { namespace, documents }) => documents.map(({ key }) => historyState(parts, namespace, key)),
  },
  undo: undoOfHistory,
  /** The result has the number of versions removed from each document. */
  apply(parts, command) {
    if (parts.level < replaySince.stableHistory) return levelTooLow('purging needs feature level 10');
    const { namespace } = command;
    const pending = parts.proposals.pendingKeys(namespace);
    const purged: string[] = [];
    const versions = command.documents.map(({ key, version }) => {
      if (parts.documents.lastVersion(namespace, key) !== version) return 0;
      if (!isDeleted(parts, { namespace, key }) || pending.has(key)) return 0;
      const kept = parts.documents.keptVersions(namespace, key);
      for (const each of kept) prune(parts, { namespace, key }, each);
      purged.push(key);
      return kept.length;
    });
    parts.documents.purged(namespace, purged);
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  growth: () => 'none',
};

export function historyState({ documents }: Parts, namespace: string, key: string): ResourceState {
  const fields = documents.keptVersions(namespace, key).length > 0 ? {} : undefined;
  return { resource: { kind: 'history', namespace, name: '', key }, fields };
}

interface State {
  readonly documents: Pick<Parts['documents'], 'currentVersion'>;
  readonly releases: Pick<Parts['releases'], 'openReleaseOf'>;
}

/** Returns true if no consumer receives the document, not even through an open release. */
export function isDeleted({ documents, releases }: State, { namespace, key }: DocumentName): boolean {
  return documents.currentVersion(namespace, key) === 0 && !releases.openReleaseOf(namespace, key);
}
