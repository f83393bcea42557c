/**
 * Caches what every list and watch of an instance would otherwise compute again: its encoding, the fields that selectors
 * read, and its checksum share.
 */
import type { Key, Revision } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { instanceShare } from '../../base/registry/instance-checksum.js';
import { retainableValue } from '../../core/machine/kv/values.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instancePath } from '../../core/model/registry-keys.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import { Instance } from '../../wire/proto/gen/quorate.js';
import type { Selectable } from './selector.js';

/** A cache is emptied when it is full, which is cheaper than tracking use. See also `limits.instanceCacheBytes`. */
const maxShares = 50_000;
const entryOverheadBytes = 160;
/** The heap that a metadata entry takes beside its characters: two strings, and a slot in a dictionary. */
const metadataOverheadBytes = 100;

/** Keyed by identity: the state machine's value cache returns the same object until the instance changes. */
let encodings = new WeakMap<KeyVersion, Uint8Array>();
let selectables = new WeakMap<KeyVersion, Selectable>();
let cachedBytes = 0;
const shares = new Map<Key, { readonly revision: Revision; readonly share: number }>();

/** Returns the encoded Instance message. */
export function encodingOf(version: KeyVersion): Uint8Array {
  const known = encodings.get(version);
  if (known) return known;
  const encoding = retainableValue(Instance.encode(readInstance(version)));
  makeRoom(encoding.length);
  encodings.set(version, encoding);
  return encoding;
}

export function selectableOf(version: KeyVersion): Selectable {
  const known = selectables.get(version);
  if (known) return known;
  const { status, health, zone, version: label, metadata } = readInstance(version);
  const selectable = { status, health, zone, version: label, metadata };
  // A character takes up to two bytes.
  let bytes = entryOverheadBytes + 2 * (zone.length + label.length);
  for (const [key, value] of Object.entries(metadata)) bytes += metadataOverheadBytes + 2 * (key.length + value.length);
  makeRoom(bytes);
  selectables.set(version, selectable);
  return selectable;
}

function makeRoom(bytes: number): void {
  if (cachedBytes >= processMemory.budget('instanceCacheBytes')) {
    encodings = new WeakMap();
    selectables = new WeakMap();
    cachedBytes = 0;
  }
  cachedBytes += bytes + entryOverheadBytes;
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
