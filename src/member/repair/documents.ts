/**
 * A document is in two records, its bytes and the newest version of its history, which are written together. Where one of them is missing the other has all of it: the
 * document is published again.
 */

import { createHash } from 'node:crypto';
import { type Key, revision } from '../../base/ids.js';
import type { Machine } from '../../core/machine/machine.js';
import {
  type ConfigVersion,
  configKey,
  type DocumentName,
  parseConfigKey,
  parseHistoryKey,
} from '../../core/model/config-keys.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { ConfigChange } from '../../core/model/publication.js';
import { KEYED_HASH, looksSealed } from '../../core/model/secret.js';

/** Documents whose newest records are not of one revision. */
export class HalfDocuments {
  private readonly revisions = new Map<string, { readonly name: DocumentName; document: number; history: number }>();

  /** Sees versions in the order of their revisions. */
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

/** What makes the document whole again; undefined: it is. */
export function mended(machine: Machine, { namespace, key }: DocumentName): ConfigChange | undefined {
  const found = machine.configForAll(namespace, key);
  // A version whose release is lost was never for all.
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
  // A secret stays one. Its keyed hash is lost, and that of its sealed bytes stands in.
  const sha256 =
    (looksSealed(document.value) ? KEYED_HASH : '') + createHash('sha256').update(document.value).digest('hex');
  return change({ value: document.value, contentType: found?.contentType ?? '', sha256, source: history?.source });
}

function contentOf({ value, contentType, sha256, source }: ConfigVersion): ConfigChange['content'] {
  return { value, contentType, sha256, source };
}

function current(machine: Machine, key: Key): KeyVersion | undefined {
  const ref = machine.versionBefore(key, revision(machine.revision + 1));
  return ref && machine.read(ref);
}
