import { keyBytes, NO_LEASE } from '../../base/ids.js';
import { publicValue } from '../../core/model/check-secrets.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { KeyValueIn } from '../../wire/proto/gen/etcd.js';
import { int64OfLease } from './int64.js';

/**
 * Converts a key version to etcd's KeyValue. An empty value and an absent lease are omitted. A deletion has only its
 * key and mod revision.
 */
export function keyValueOf(version: KeyVersion): KeyValueIn {
  const key = keyBytes(version.key);
  if (version.deleted) return { key, mod_revision: version.modRevision };
  const keyValue: KeyValueIn = {
    key,
    create_revision: version.createRevision,
    mod_revision: version.modRevision,
    version: version.version,
  };
  if (version.value.byteLength > 0) keyValue.value = publicValue(version);
  if (version.lease !== NO_LEASE) keyValue.lease = int64OfLease(version.lease);
  return keyValue;
}
