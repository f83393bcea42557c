/**
 * Attributes stored keys to namespaces and key prefixes. Quota decisions depend on this, so a change needs a feature
 * level.
 */
import type { Key } from '../../../base/ids.js';
import { RESERVED_ROOT } from '../../../base/ranges.js';
import { ANALYSIS_ROOT } from '../../model/canary-analysis.js';
import { CONFIG_ROOT, HISTORY_ROOT, PURGED_ROOT } from '../../model/config-keys.js';
import { SCHEMA_ROOT } from '../../model/config-schema.js';
import { delayRoot, itemRoot, lockRoot } from '../../model/consul-keys.js';
import { LAYERS_ROOT } from '../../model/layers.js';
import { NAMESPACE_ROOT } from '../../model/namespace-settings.js';
import { PROPOSAL_ROOT } from '../../model/proposal.js';
import {
  OVERRIDE_ROOT,
  PASSING_ROOT,
  REGISTRY_ROOT,
  SELF_PRESERVATION_ROOT,
  SERVICE_ROOT,
} from '../../model/registry-keys.js';
import { RELEASE_ROOT } from '../../model/release.js';
import { DATA_KEY_ROOT } from '../../model/secret.js';

/** Stands for the raw key space wherever a namespace is expected. */
export const RAW_KEYS = '';

/** `version` is a record in a document's history, and `record` is any other internal record. */
export type KeyKind = 'key' | 'document' | 'version' | 'instance' | 'record';

export interface Place {
  /** The part of the key before the namespace, or before the name if there is no namespace. */
  readonly root: string;
  readonly namespace: string;
  /** The text that a quota's prefix is matched against. Empty for a record of the namespace as a whole. */
  readonly name: string;
  readonly kind: KeyKind;
}

/** Records whose keys continue with `{namespace}/{document or service}`. */
const namedRoots = new Map<string, KeyKind>([
  [CONFIG_ROOT, 'document'],
  [HISTORY_ROOT, 'version'],
  [LAYERS_ROOT, 'record'],
  [SCHEMA_ROOT, 'record'],
  [REGISTRY_ROOT, 'instance'],
  [SERVICE_ROOT, 'record'],
  [SELF_PRESERVATION_ROOT, 'record'],
  [OVERRIDE_ROOT, 'record'],
  [PASSING_ROOT, 'record'],
]);
/** Records whose keys continue with the namespace, and possibly a number. */
const unnamedRoots = new Set<string>([
  NAMESPACE_ROOT,
  PURGED_ROOT,
  PROPOSAL_ROOT,
  RELEASE_ROOT,
  ANALYSIS_ROOT,
  DATA_KEY_ROOT,
]);
/** Consul's records about a raw key, whose keys continue with that key. */
const companionRoots = [itemRoot, lockRoot, delayRoot];

export function placeOf(key: Key): Place {
  if (!key.startsWith(RESERVED_ROOT)) return { root: '', namespace: RAW_KEYS, name: key, kind: 'key' };
  const root = key.slice(0, key.indexOf('/', RESERVED_ROOT.length) + 1);
  const kind = namedRoots.get(root);
  const slash = key.indexOf('/', root.length);
  const namespace = key.slice(root.length, slash < 0 ? key.length : slash);
  if (namespace !== '' && unnamedRoots.has(root)) return { root, namespace, name: '', kind: 'record' };
  if (namespace !== '' && kind && slash > 0)
    return {
      root,
      namespace,
      name: key.slice(slash + 1, kind === 'version' ? key.lastIndexOf('/') : key.length),
      kind,
    };
  const companion = companionRoots.find((each) => key.startsWith(each)) ?? '';
  return { root: companion, namespace: RAW_KEYS, name: key.slice(companion.length), kind: 'record' };
}

/** Returns key prefixes that cover all keys whose name starts with `prefix`, each with the root of its keys. */
export function rangesOf(namespace: string, prefix: string): (readonly [root: string, start: Key])[] {
  if (namespace === RAW_KEYS) return ['', ...companionRoots].map((root) => [root, (root + prefix) as Key]);
  const named = [...namedRoots.keys()].map((root) => [root, `${root}${namespace}/${prefix}` as Key] as const);
  return prefix === ''
    ? [...named, ...[...unnamedRoots].map((root) => [root, (root + namespace) as Key] as const)]
    : named;
}
