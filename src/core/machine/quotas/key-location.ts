/**
 * Attributes stored keys to namespaces and key prefixes. Quota decisions depend on this, so a change needs a feature
 * level.
 */

import { type Interval, RangeSet } from '../../../base/collections/range-set.js';
import { type Key, keyOfText } from '../../../base/ids.js';
import type { QuotaTarget } from '../../../base/quotas/quotas.js';
import { ABOVE_ALL_KEYS, prefixEnd, RESERVED_ROOT, upperBound } from '../../../base/ranges.js';
import { CONFIG_ROOT, HISTORY_ROOT, PURGED_ROOT } from '../../model/config-keys.js';
import { SCHEMA_ROOT } from '../../model/config-schema.js';
import { consulRoot, delayRoot, itemRoot, lockRoot } from '../../model/consul-keys.js';
import { LAYERS_ROOT } from '../../model/layers.js';
import { NAMESPACE_ROOT } from '../../model/namespace-settings.js';
import { OWNER_ROOT } from '../../model/ownership.js';
import { PROPOSAL_ROOT } from '../../model/proposal.js';
import { splitQuotaName } from '../../model/quota.js';
import {
  EVACUATION_ROOT,
  NACOS_SERVICE_ROOT,
  PASSING_ROOT,
  REGISTRY_ROOT,
  SELF_PRESERVATION_ROOT,
  SERVICE_ROOT,
  STATUS_OVERRIDE_ROOT,
  WEIGHT_ROOT,
} from '../../model/registry-keys.js';
import { ANALYSIS_ROOT } from '../../model/releases/analysis.js';
import { RELEASE_ROOT } from '../../model/releases/release.js';
import { DATA_KEY_ROOT } from '../../model/secret.js';

/** Stands for the raw key space wherever a namespace is expected. */
export const RAW_KEYS = '';

/**
 * `version` is a record in a document's history, `service` a record of the registry or of Consul's catalog other than an
 * instance, and `record` any other internal record.
 */
export type KeyKind = 'key' | 'document' | 'version' | 'instance' | 'service' | 'record';

export const historyParts = ['data', 'services'] as const;
/**
 * An owner's history has two parts, which are compacted separately. Health changes rewrite services without any request
 * that could be rejected, and must not cost the documents and keys beside them anything.
 */
export type HistoryPart = (typeof historyParts)[number];

export function partOf(kind: KeyKind): HistoryPart {
  return kind === 'instance' || kind === 'service' ? 'services' : 'data';
}

export interface KeyLocation {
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
  [OWNER_ROOT, 'record'],
  [REGISTRY_ROOT, 'instance'],
  [SERVICE_ROOT, 'service'],
  [SELF_PRESERVATION_ROOT, 'service'],
  [STATUS_OVERRIDE_ROOT, 'service'],
  [WEIGHT_ROOT, 'service'],
  [EVACUATION_ROOT, 'service'],
  [PASSING_ROOT, 'service'],
  [NACOS_SERVICE_ROOT, 'service'],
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

export function locationOf(key: Key): KeyLocation {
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
  const isCatalog = companion === '' && root === consulRoot;
  return {
    root: companion,
    namespace: RAW_KEYS,
    name: key.slice(companion.length),
    kind: isCatalog ? 'service' : 'record',
  };
}

export function locationOfTarget({ scope, name }: QuotaTarget): {
  readonly namespace: string;
  readonly prefix: string;
} {
  return scope === 'prefix' ? { namespace: RAW_KEYS, prefix: keyOfText(name) } : splitQuotaName(name);
}

/** Returns key prefixes that cover all keys whose name starts with `prefix`, each with the root of its keys. */
export function rangesOf(namespace: string, prefix: string): (readonly [root: string, start: Key])[] {
  if (namespace === RAW_KEYS) return ['', ...companionRoots].map((root) => [root, (root + prefix) as Key]);
  const named = [...namedRoots.keys()].map((root) => [root, `${root}${namespace}/${prefix}` as Key] as const);
  return prefix === ''
    ? [...named, ...[...unnamedRoots].map((root) => [root, (root + namespace) as Key] as const)]
    : named;
}

/**
 * Returns the keys of one part of an owner's history. For the prefix `web/` of a namespace, this includes the history
 * records of the document `web`, although they belong to another owner.
 */
export function historyRangesOf(owner: QuotaTarget, part: HistoryPart): RangeSet {
  const { namespace, prefix } = locationOfTarget(owner);
  if (namespace === RAW_KEYS) {
    const own = new RangeSet([intervalOf(prefix)]).intersection(rawKeysOf[part]);
    return part === 'data' ? own.union(new RangeSet(companionRoots.map((root) => intervalOf(root + prefix)))) : own;
  }
  const named = [...namedRoots].flatMap(([root, kind]) =>
    partOf(kind) === part ? [intervalOf(`${root}${namespace}/${prefix}`)] : [],
  );
  const unnamed = (part === 'data' && prefix === '' ? [...unnamedRoots] : []).flatMap((root): Interval[] => [
    [root + namespace, `${root}${namespace}\0`],
    intervalOf(`${root}${namespace}/`),
  ]);
  return new RangeSet([...named, ...unnamed]);
}

/** The keys that belong to no namespace and are named by themselves. */
const rawKeysOf: Readonly<Record<HistoryPart, RangeSet>> = {
  data: allExcept([...namedRoots.keys(), ...unnamedRoots, consulRoot]),
  services: allExcept(companionRoots).intersection(new RangeSet([intervalOf(consulRoot)])),
};

function allExcept(prefixes: readonly string[]): RangeSet {
  const { intervals } = new RangeSet(prefixes.map(intervalOf));
  const starts = ['', ...intervals.map(([, bound]) => bound)];
  return new RangeSet(starts.map((from, at) => [from, intervals[at]?.[0] ?? ABOVE_ALL_KEYS]));
}

function intervalOf(prefix: string): Interval {
  return [prefix, upperBound(prefix as Key, prefixEnd(prefix as Key))];
}
