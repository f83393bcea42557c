/** New versions of documents, each with its history record. */
import { type Key, NO_LEASE } from '../../base/ids.js';
import { configKey, historyKey, historyRecord } from '../../model/config-keys.js';
import type { ConfigChange, Label } from '../../model/publication.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { EMPTY_VALUE } from '../values.js';
import { writeLayers } from './layering.js';

/** Undefined: the document has this version, 0 for one that does not exist. */
export function checkVersion(parts: Parts, namespace: string, key: string, expected: number): ErrorResult | undefined {
  const actual = parts.documents.currentVersion(namespace, key);
  if (actual === expected) return undefined;
  const found = actual === 0 ? 'does not exist' : `has version ${actual}`;
  const wanted = expected === 0 ? 'must not exist' : `must have version ${expected}`;
  return failure('VERSION_MISMATCH', `${namespace}/${key} ${found} and ${wanted}`, {
    namespace,
    key,
    expected: String(expected),
    actual: String(actual),
  });
}

/** Writes the document, its history record, and forgets the history record that is too many. */
export function publish(parts: Parts, change: ConfigChange, label: Label): number {
  const { keys, documents, bounds } = parts;
  const { namespace, key, content } = change;
  const version = documents.lastVersion(namespace, key) + 1;
  const { author, comment, publishedAtMs } = label;
  if (content === 'delete') {
    deleteIfLive(keys, configKey(namespace, key));
    const head = { version, contentType: '', sha256: '', author, comment, publishedAtMs, deleted: true };
    keys.put(historyKey(namespace, key, version), historyRecord(head, EMPTY_VALUE), NO_LEASE);
  } else {
    const { value, contentType, sha256, source } = content;
    keys.put(configKey(namespace, key), value, NO_LEASE);
    const head = { version, contentType, sha256, author, comment, publishedAtMs, deleted: false, source };
    keys.put(historyKey(namespace, key, version), historyRecord(head, value), NO_LEASE);
  }
  writeLayers(parts, namespace, key, content === 'delete' ? undefined : content.source);
  if (version > bounds.keptVersions) deleteIfLive(keys, historyKey(namespace, key, version - bounds.keptVersions));
  documents.published(namespace, key, version);
  return version;
}

function deleteIfLive(keys: Parts['keys'], key: Key): void {
  const entry = keys.index.get(key);
  if (entry?.live) keys.delete(key, entry);
}
