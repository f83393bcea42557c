/**
 * Detects a publication that was prepared from state that has since changed. The state machine only compares revisions.
 * It never validates or merges content, because regular expression support differs between Node versions and a slow
 * pattern would stall every member.
 */

import type { Key } from '../../../base/ids.js';
import { configKey, type DocumentName, fullName } from '../../model/config-keys.js';
import type { Layer } from '../../model/layers.js';
import { type Message, message } from '../../model/messages/message.js';
import type { ConfigChange, Publication } from '../../model/publication.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';

/** Returns the error that makes the member that received the request prepare its command again. */
export function staleError(reason: Message): ErrorResult {
  return failure('PUBLICATION_STALE', reason);
}

/** @param revision the revision at which the member read the record, or 0 if there was none */
export function checkUnchanged(
  { keys, level }: Parts,
  key: Key,
  revision: number | undefined,
): ErrorResult | undefined {
  if (revision === undefined || level < replaySince.fullTimeline) return undefined;
  const entry = keys.index.get(key);
  return (entry?.live ? entry.modRevision : 0) === revision ? undefined : staleError(message('changedSinceRead'));
}

/**
 * Returns an error if the state that a publication was validated or merged against has since changed.
 * @param stored true for a stored proposal. Schemas added since it was prepared have already been checked against it.
 */
export function checkFresh(parts: Parts, publication: Publication, stored: boolean): ErrorResult | undefined {
  const { changes, preparedAt = 0 } = publication;
  if (preparedAt === 0 && parts.rules.isEmpty) return undefined;
  if (changes.length === 0) return staleError(message('retryForgotten'));
  if (preparedAt === parts.keys.revision) return undefined;
  for (const change of changes) {
    const ruledSince =
      change.content === 'delete' ? parts.rules.protectedSince(change) : parts.rules.checkedSince(change);
    if (!stored && ruledSince > preparedAt) return staleError(message('rulesChanged', fullName(change)));
    if (parts.rules.mergedAt(change) > preparedAt || hasSourceChanged(parts, change, changes, preparedAt))
      return staleError(message('layersChanged', fullName(change)));
  }
  return undefined;
}

function hasSourceChanged(parts: Parts, change: ConfigChange, all: readonly ConfigChange[], since: number): boolean {
  if (change.content === 'delete' || !change.content.source) return false;
  if (change.derived && !parts.rules.layersOf(change)) return true;
  const { layers } = change.content.source;
  return changedAt(parts, change) > since || layers.some((layer) => layer.version !== versionAfter(parts, layer, all));
}

function changedAt({ keys }: Parts, { namespace, key }: DocumentName): number {
  return keys.index.get(configKey(namespace, key))?.modRevision ?? 0;
}

function versionAfter({ documents }: Parts, { namespace, key }: Layer, changes: readonly ConfigChange[]): number {
  return changes.some((change) => change.key === key && change.namespace === namespace)
    ? documents.nextVersion(namespace, key)
    : documents.currentVersion(namespace, key);
}
