/**
 * Limits the history that a layer's edits add to its dependents. Rejecting them would let any dependent block the
 * layer, so under a nearly full quota they replace each other instead.
 */

import { type ConfigVersion, configKey, type DocumentName } from '../../model/config-keys.js';
import { configVersion } from '../config/config-view.js';
import { differsOnlyByLayers } from '../config/proposal-table.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { isUnderPressure } from './ceilings.js';

/**
 * Returns the stable version if the next change of a layer is to replace it. That requires that a layer's change caused
 * it too, so that no version is lost that the document's owner wrote.
 */
export function replaceableVersion(parts: Parts, name: DocumentName): ConfigVersion | undefined {
  const { documents, keys, quotas } = parts;
  const { namespace, key } = name;
  if (parts.level < replaySince.quotaCeilings || !isUnderPressure(quotas, configKey(namespace, key))) return undefined;
  const unstable = documents.unstableVersions(namespace, key);
  const [before, stable] = documents
    .keptVersions(namespace, key)
    .filter((version) => !unstable.includes(version))
    .slice(-2)
    .map((version) => configVersion(keys, namespace, key, version));
  return before && stable && differsOnlyByLayers(before, stable) && !isInProposal(parts, stable) ? stable : undefined;
}

/** An open proposal needs the version that it was made for, and a temporary one also the version that it published. */
function isInProposal({ proposals }: Parts, { namespace, key, revision }: ConfigVersion): boolean {
  return proposals
    .heads(namespace)
    .filter(({ isOpen, changedAt }) => isOpen && changedAt >= revision)
    .some(({ id }) => proposals.get(id)?.changes.some((change) => change.key === key));
}
