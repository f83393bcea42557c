/**
 * The command that removes a namespace. Each one does a bounded amount of work, so a large namespace takes several:
 * first for its documents, and then for everything else.
 */

import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { fullName, HISTORY_ROOT, purgedKey } from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import { type Message, message } from '../../model/messages/message.js';
import { DIRECTORY_LOCK_ROOT, DIRECTORY_ROOT } from '../../model/ownership.js';
import { instanceOverrideRoots, SERVICE_ROOT } from '../../model/registry-keys.js';
import type { ResourceState } from '../changes/resource-entries.js';
import {
  undoOfFailover,
  undoOfHistory,
  undoOfInstance,
  undoOfPolicy,
  undoOfPublication,
} from '../changes/undo-rules.js';
import { attributeToCaller } from '../config/attribution.js';
import { prune, publish } from '../config/publishing.js';
import { failure } from '../failure.js';
import { scopes } from '../gate.js';
import type { KeyEntry } from '../kv/key-index.js';
import { adminOwnerKeys, hasRecords, keysOfNamespace, quotasOfNamespace } from '../namespaces/contents.js';
import { markRemoved, wasJustRemoved } from '../namespaces/handover.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType, isLive, restoresEarlier } from './command-type.js';
import { historyState } from './config-purge.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface RemoveNamespaceCommand {
  readonly kind: 'removeNamespace';
  readonly namespace: string;
  /** The documents to delete and purge. A layer must not come in an earlier command than its dependents. */
  readonly documents: readonly string[];
  /** Set if these are the last documents. The command then also removes the other records. */
  readonly finish?: Finish | undefined;
}

interface Finish {
  /** The directories of `quorate apply` that managed only this namespace at revision `readAt`. */
  readonly directories: readonly string[];
  readonly readAt: number;
}

export const removeNamespace: CommandType<'removeNamespace', RemoveNamespaceCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  validate(parts, command) {
    if (parts.level < replaySince.namespaceRemoval) return failure('LEVEL_NOT_KNOWN', message('removalNotSupported'));
    return checkUnused(parts, command);
  },
  scope: (_parts, command) => scopes.ordinary([command]),
  timeline: {
    entries: ['namespace', 'history', 'document', 'policy', 'settings', 'override', 'drain', 'failover'],
    resources: (parts, { namespace, documents, finish }) =>
      finish ? [namespaceState(parts, namespace)] : documents.map((key) => historyState(parts, namespace, key)),
  },
  undo: {
    namespace: () => 'its data is erased, and only a backup has it',
    settings: restoresEarlier,
    ...undoOfHistory,
    ...undoOfPublication,
    ...undoOfPolicy,
    ...undoOfInstance,
    ...undoOfFailover,
  },
  apply(parts, command) {
    removeDocuments(parts, command);
    if (command.finish) removeRecords(parts, command.namespace, command.finish);
    parts.keys.commit();
    return { kind: 'ok' };
  },
  growth: () => 'none',
};

function namespaceState(parts: Parts, namespace: string): ResourceState {
  const { keys, quotas, level } = parts;
  // A namespace that only had instances has no records, but its past needs the entry of the removal to end it.
  const hasPast = level >= replaySince.namespaceHandover && !wasJustRemoved(parts, namespace);
  const exists = hasPast || hasRecords(keys.usage, namespace) || quotasOfNamespace(quotas, namespace).length > 0;
  return { resource: { kind: 'namespace', namespace, name: '' }, fields: exists ? {} : undefined };
}

/** The member that sends the command has checked all this, and also the consumers, which only members know. */
function checkUnused(parts: Parts, { namespace, documents, finish }: RemoveNamespaceCommand): ErrorResult | undefined {
  const inUse = (reason: Message) => failure('NAMESPACE_IN_USE', reason, { namespace });
  const usage = parts.keys.usage.of(namespace, '');
  if (usage.instances > 0) return inUse(message('namespaceHasInstances', namespace));
  const [release] = parts.releases.open(namespace);
  if (release) return inUse(message('namespaceHasRelease', namespace, release.id));
  const listed = new Set(documents);
  const dependent = documents
    .flatMap((key) => parts.rules.dependentsOf({ namespace, key }))
    .find((each) => each.namespace !== namespace || !listed.has(each.key));
  if (dependent) return inUse(message('namespaceHasDependent', namespace, fullName(dependent)));
  // A document that stayed would lose its schema and its data key.
  return finish && parts.documents.hasOthers(namespace, listed)
    ? inUse(message('namespaceWritten', namespace))
    : undefined;
}

function removeDocuments(parts: Parts, { namespace, documents: keys }: RemoveNamespaceCommand): void {
  const { documents, wallMs } = parts;
  const label = attributeToCaller(parts, { author: '', comment: '', publishedAtMs: wallMs });
  for (const key of keys)
    if (documents.currentVersion(namespace, key) > 0)
      publish(parts, { namespace, key, content: 'delete', ifVersion: undefined }, label);
  // Watchers and webhooks learn of a deletion from its history record, which therefore needs a revision of its own.
  parts.keys.commit();
  for (const key of keys)
    for (const version of documents.keptVersions(namespace, key)) prune(parts, { namespace, key }, version);
  documents.purged(namespace, keys);
  parts.keys.commit();
}

function removeRecords(parts: Parts, namespace: string, finish: Finish): void {
  const { keys, documents, quotas, removedVersions } = parts;
  // Proposals go first and at once, so that none is published without its data key or a part of its content.
  parts.proposals.removeAll(namespace);
  const { records, more } = nextRecords(parts, namespace);
  const settings = records.flatMap(([key, entry]) => (key.startsWith(SERVICE_ROOT) ? entry.version : []));
  const document = documents.forgetNamespace(namespace);
  if (records.length > 0 || document > 0) removedVersions.raise({ document, settings: Math.max(0, ...settings) });
  for (const [key, entry] of records) removeRecord(parts, key, entry);
  if (more) return;
  for (const quota of quotasOfNamespace(quotas, namespace)) quotas.delete(quota);
  for (const key of adminOwnerKeys(keys, namespace)) keys.deleteIfLive(key);
  for (const name of finish.directories) {
    const key = (DIRECTORY_ROOT + name) as Key;
    const isIdle = !isLive(keys, (DIRECTORY_LOCK_ROOT + name) as Key);
    if (isIdle && (keys.index.get(key)?.modRevision ?? 0) <= finish.readAt) keys.deleteIfLive(key);
  }
  parts.webhooks.forgetOutagesIn(namespace);
  parts.releases.forgetCompacted();
  if (parts.level >= replaySince.namespaceHandover) markRemoved(parts, namespace);
}

function nextRecords({ keys }: Parts, namespace: string) {
  const records: (readonly [Key, KeyEntry])[] = [];
  const hasRoom = () => records.length <= limits.purgedVersionsPerCommand;
  for (const [from, bound] of keysOfNamespace(namespace).intervals)
    if (hasRoom() && !from.startsWith(HISTORY_ROOT))
      keys.index.scan(from as Key, bound as Key, (key, entry) => {
        if (entry.live && key !== purgedKey(namespace)) records.push([key, entry]);
        return hasRoom();
      });
  return { records: records.slice(0, limits.purgedVersionsPerCommand), more: !hasRoom() };
}

function removeRecord({ rules, leases }: Parts, key: Key, { lease: id }: KeyEntry): void {
  const lease = instanceOverrideRoots.some((root) => key.startsWith(root)) ? leases.get(id) : undefined;
  rules.write(key, undefined);
  if (lease) leases.remove(lease);
}
