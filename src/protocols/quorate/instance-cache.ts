/**
 * Caches what every list and watch of an instance would otherwise compute again: its encoding, the fields that selectors
 * read, and its checksum share.
 */
import type { Key, Revision } from '../../base/ids.js';
import { instanceShare } from '../../base/registry/instance-checksum.js';
import { retainableValue } from '../../core/machine/kv/values.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instancePath } from '../../core/model/registry-keys.js';
import { cachedPer, entryOverheadBytes } from '../../server/registry/derived-cache.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import { Instance } from '../../wire/proto/gen/quorate.js';
import type { Selectable } from './selector.js';

/** The shares are dropped when there are this many, which is cheaper than tracking use. */
const maxShares = 50_000;
/** The heap that a metadata entry takes beside its characters: two strings, and a slot in a dictionary. */
const metadataOverheadBytes = 100;

const shares = new Map<Key, { readonly revision: Revision; readonly share: number }>();

/** Returns the encoded Instance message. */
export const encodingOf = cachedPer(
  (version: KeyVersion) => retainableValue(Instance.encode(readInstance(version))),
  ({ length }) => length,
);

export const selectableOf = cachedPer((version: KeyVersion): Selectable => {
  const { status, health, zone, version: label, metadata } = readInstance(version);
  return { status, health, zone, version: label, metadata };
}, bytesOfSelectable);

function bytesOfSelectable({ zone, version, metadata }: Selectable): number {
  // A character takes up to two bytes.
  let bytes = entryOverheadBytes + 2 * (zone.length + version.length);
  for (const [key, value] of Object.entries(metadata)) bytes += metadataOverheadBytes + 2 * (key.length + value.length);
  return bytes;
}

/** Returns the contribution of an instance's version to a checksum. */
export function shareOf(key: Key, revision: Revision): number {
  const known = shares.get(key);
  if (known?.revision === revision) return known.share;
  const share = instanceShare(instancePath(key), revision);
  if (shares.size >= maxShares) shares.clear();
  shares.set(key, { revision, share });
  return share;
}
