/** The documents that a watch selects, and their ranges in the key space. */
import { QuorateError } from '../../../base/errors.js';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import { configKey, configPrefix, historyPrefix } from '../../../core/model/config-keys.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { checkAtMost, checkConfigKey, checkConfigPrefix, checkNamespace } from '../../../core/model/validate.js';
import type { Span } from '../../../server/paging/key-pages.js';
import type { WatchConfigRequest } from '../../../wire/proto/gen/quorate.js';

export interface ConfigSelection {
  /** Identifies the selection: two selections have the same name only if they are equal. */
  readonly name: string;
  readonly needs: readonly RequiredPermission[];
  readonly documents: readonly Span[];
  /**
   * The key ranges of the documents' history. Each history key holds one version with all its metadata, which the
   * document's own key lacks.
   */
  readonly history: readonly Span[];
  readonly selects: (key: string) => boolean;
}

/** @throws QuorateError INVALID_NAME, INVALID_KEY, INVALID_FIELD */
export function selectionOf({ namespace, key, keys, prefix }: WatchConfigRequest): ConfigSelection {
  checkNamespace(namespace);
  if (key !== undefined) checkConfigKey(key);
  if (prefix !== undefined) checkConfigPrefix(prefix);
  if (keys.length === 0) return key === undefined ? byPrefix(namespace, prefix ?? '') : byKeys(namespace, [key]);
  if (key !== undefined || prefix !== undefined)
    throw new QuorateError('INVALID_FIELD', 'keys cannot be combined with key or prefix', { field: 'keys' });
  checkAtMost('keys', keys.length, 'entries', limits.keysPerWatch);
  for (const each of keys) checkConfigKey(each, 'keys');
  return byKeys(namespace, keys);
}

function byKeys(namespace: string, wanted: readonly string[]): ConfigSelection {
  const set = new Set(wanted);
  const keys = [...set].sort();
  return {
    name: `keys ${namespace}/${keys.join()}`,
    needs: keys.map((key) => need.document('read', namespace, key)),
    documents: keys.map((key) => ({ key: configKey(namespace, key), end: `${configKey(namespace, key)}\0` as Key })),
    // Matches only this document's versions: the suffix is ten digits, and ':' sorts right after '9'.
    history: keys.map((key) => ({
      key: historyPrefix(namespace, `${key}/0`),
      end: historyPrefix(namespace, `${key}/:`),
    })),
    selects: (key) => set.has(key),
  };
}

function byPrefix(namespace: string, prefix: string): ConfigSelection {
  return {
    name: `prefix ${namespace}/${prefix}`,
    needs: [need.documents('read', namespace, prefix)],
    documents: [prefixRange(configPrefix(namespace, prefix))],
    history: [prefixRange(historyPrefix(namespace, prefix))],
    selects: (key) => key.startsWith(prefix),
  };
}
