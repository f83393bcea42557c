/** Checks a publication against the tenant quotas, and shortens document histories before they fill a quota. */

import { configKey, type DocumentName, historyKey } from '../../model/config-keys.js';
import type { ConfigContent, Publication } from '../../model/publication.js';
import type { Release } from '../../model/releases/release.js';
import type { Rollout } from '../../model/releases/rollout.js';
import { configVersion } from '../config/config-view.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { isUnderPressure, OVERDRAFT_FACTOR } from './ceilings.js';
import { demandOf, type StorageDemand } from './demand.js';
import { replaceableVersion } from './derived-versions.js';

/** The versions that a document keeps while one of its byte quotas is under pressure. */
export const KEPT_UNDER_PRESSURE = 10;
/** An estimate for the metadata line of a history record. */
const VERSION_HEAD_BYTES = 256;

/** Returns how many stable versions, and how many aborted ones, a document keeps when it gets a new version. */
export function versionsToKeep({ quotas, proposals, bounds, level }: Parts, name: DocumentName): number {
  const measure = level < replaySince.tenantHistory ? 'bytes' : 'lastingBytes';
  const isTight = isUnderPressure(quotas, configKey(name.namespace, name.key), measure);
  // A temporary change needs the version before it, for its undo.
  return isTight && !proposals.activeTemporary(name)
    ? Math.min(KEPT_UNDER_PRESSURE, bounds.keptVersions)
    : bounds.keptVersions;
}

/** @param rollout set if the publication starts a release */
export function checkPublicationQuota(
  parts: Parts,
  publication: Publication,
  rollout?: Rollout,
): ErrorResult | undefined {
  return demandOfPublication(parts, publication, parts.principal, rollout)?.check();
}

/**
 * A document that changes only because of its layers must fit the accounts that the layers share. It may overdraw its
 * other accounts, so that a namespace that is merely full cannot block another one.
 */
export function demandOfPublication(
  parts: Parts,
  { changes }: Publication,
  principal = parts.principal,
  rollout?: Rollout,
): StorageDemand | undefined {
  const demand = demandOf(parts, principal);
  if (!demand) return undefined;
  for (const change of changes) {
    const { namespace, key, content, derived } = change;
    // A release of a deletion can be aborted and repeated, and leaves a record each time.
    if (content === 'delete' && rollout) demand.overdraw(configKey(namespace, key), VERSION_HEAD_BYTES);
    if (content === 'delete') continue;
    const versionBytes = bytesOfContent(content);
    if (surplusBytes(parts, change) >= content.value.length + versionBytes) continue;
    demand.put(configKey(namespace, key), content.value.length, derived);
    demand.put(historyKey(namespace, key, 1), versionBytes, derived);
    if (!derived) continue;
    // A release replaces a version only when it is promoted.
    const replaced = !rollout && replaceableVersion(parts, change);
    const freed =
      (parts.keys.index.get(configKey(namespace, key))?.valueBytes ?? 0) + (replaced ? bytesOfContent(replaced) : 0);
    demand.overdraw(configKey(namespace, key), content.value.length + versionBytes - freed);
  }
  for (const { namespace, key, content } of changes) if (content === 'delete') demand.delete(configKey(namespace, key));
  return demand;
}

/**
 * A release was checked when it began, so promoting existing documents always succeeds. New ones are checked again,
 * because many open releases could each have counted on the same free slot.
 */
export function checkPromotionQuota(parts: Parts, { namespace, versions }: Release): ErrorResult | undefined {
  const demand = demandOf(parts);
  if (!demand) return undefined;
  const released = versions.flatMap(({ key, version }) => configVersion(parts.keys, namespace, key, version) ?? []);
  for (const { key, value, deleted } of released)
    if (!deleted && parts.documents.currentVersion(namespace, key) === 0)
      demand.put(configKey(namespace, key), value.length);
  for (const { key, deleted } of released) if (deleted) demand.delete(configKey(namespace, key));
  return demand.check(OVERDRAFT_FACTOR);
}

/** Estimates the size of the record that stores this content in a history or a proposal. */
export function bytesOfContent({ value, source }: ConfigContent): number {
  return VERSION_HEAD_BYTES + value.length + (source ? JSON.stringify(source).length : 0);
}

/**
 * Returns the size of the stable versions that an existing document has beyond its limit. Its next version prunes
 * them, so that version is accepted if it is smaller. Otherwise a quota that is full of history would stay full.
 */
function surplusBytes(parts: Parts, name: DocumentName): number {
  const { documents, keys } = parts;
  const { namespace, key } = name;
  if (documents.currentVersion(namespace, key) === 0) return 0;
  const unstable = documents.unstableVersions(namespace, key);
  return documents
    .keptVersions(namespace, key)
    .filter((version) => !unstable.includes(version))
    .slice(0, -versionsToKeep(parts, name))
    .reduce((sum, version) => sum + (keys.index.get(historyKey(namespace, key, version))?.valueBytes ?? 0), 0);
}
