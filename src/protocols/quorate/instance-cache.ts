/** Caches what every watcher of an instance would otherwise compute again: its encoding and its checksum share. */
import type { Key, Revision } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { instanceShare } from '../../base/registry/instance-checksum.js';
import { owned } from '../../core/machine/kv/values.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instancePath } from '../../core/model/registry-keys.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import { RegistrySnapshot } from '../../wire/proto/gen/quorate.js';

/** A cache is emptied when it is full, which is cheaper than tracking use. See also `limits.instanceCacheBytes`. */
const maxShares = 50_000;
const entryOverheadBytes = 160;

/** Keyed by identity: the state machine's value cache returns the same object until the instance changes. */
let encodings = new WeakMap<KeyVersion, Uint8Array>();
let encodedBytes = 0;
const shares = new Map<Key, { readonly revision: Revision; readonly share: number }>();

/** Returns a RegistrySnapshot with only this instance. Concatenated, these form a snapshot with all of them. */
export function snapshotEntryOf(version: KeyVersion): Uint8Array {
  const known = encodings.get(version);
  if (known) return known;
  const entry = owned(RegistrySnapshot.encode({ instances: [readInstance(version)] }));
  if (encodedBytes >= processMemory.budget('instanceCacheBytes')) {
    encodings = new WeakMap();
    encodedBytes = 0;
  }
  encodedBytes += entry.length + entryOverheadBytes;
  encodings.set(version, entry);
  return entry;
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
