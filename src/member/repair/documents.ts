/**
 * A document is stored in two records that are written together: its value and its newest history entry. If one is
 * lost, the document is republished from the other.
 */

import { createHash } from 'node:crypto';
import { type Key, revision } from '../../base/ids.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import {
  type ConfigVersion,
  configKey,
  type DocumentName,
  parseConfigKey,
  parseHistoryKey,
} from '../../core/model/config-keys.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { ConfigChange } from '../../core/model/publication.js';
import { KEYED_HASH, looksEncrypted } from '../../core/model/secret.js';

/** Finds documents whose value record and newest history record have different revisions. */
export class InconsistentDocuments {
  private readonly revisions = new Map<string, { readonly name: DocumentName; document: number; history: number }>();

  /** Key versions must be added in revision order. */
  add({ key, modRevision, deleted }: KeyVersion): void {
    const history = deleted ? undefined : parseHistoryKey(key);
    if (history) this.of(history).history = modRevision;
    const document = history ? undefined : parseConfigKey(key);
    if (document) this.of(document).document = modRevision;
  }

  get names(): readonly DocumentName[] {
    return [...this.revisions.values()].filter(({ document, history }) => document !== history).map(({ name }) => name);
  }

  private of({ namespace, key }: DocumentName): { document: number; history: number } {
    const path = `${namespace}/${key}`;
    const known = this.revisions.get(path);
    if (known) return known;
    const fresh = { name: { namespace, key }, document: 0, history: 0 };
    this.revisions.set(path, fresh);
    return fresh;
  }
}

/** Returns the change that repairs the document, or undefined if it is intact. */
export function repairChange(machine: StateMachine, { namespace, key }: DocumentName): ConfigChange | undefined {
  const found = machine.stableConfig(namespace, key);
  // Ignore a version that belongs to a canary release whose record is lost: it was never promoted to the stable
  // version.
  const history = found?.release === undefined ? found : undefined;
  const document = current(machine, configKey(namespace, key));
  const change = (content: ConfigChange['content']): ConfigChange => ({
    namespace,
    key,
    content,
    ifVersion: undefined,
  });
  if (!document || (history && history.revision > document.modRevision)) {
    if (!history || (history.deleted && !document)) return undefined;
    return change(history.deleted ? 'delete' : contentOf(history));
  }
  if (history?.revision === document.modRevision) return undefined;
  // A repaired secret must stay marked as a secret. Its keyed hash is lost, so the hash of the ciphertext is used
  // instead.
  const sha256 =
    (looksEncrypted(document.value) ? KEYED_HASH : '') + createHash('sha256').update(document.value).digest('hex');
  return change({ value: document.value, contentType: found?.contentType ?? '', sha256, source: history?.source });
}

function contentOf({ value, contentType, sha256, source }: ConfigVersion): ConfigChange['content'] {
  return { value, contentType, sha256, source };
}

function current(machine: StateMachine, key: Key): KeyVersion | undefined {
  const ref = machine.versionBefore(key, revision(machine.revision + 1));
  return ref && machine.read(ref);
}
