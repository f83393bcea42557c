/** Converts etcd's Range requests to queries. */
import type { Key } from '../../base/ids.js';
import { keyOf } from '../../base/ids.js';
import type { RangeQuery } from '../../core/machine/types.js';
import type { RangeRequest } from '../../wire/proto/gen/etcd.js';
import { etcdError } from './errors.js';
import { numberOf, revisionOfInt64 } from './int64.js';

const sortOrders = ['none', 'ascend', 'descend'] as const;
const sortTargets = ['key', 'version', 'create', 'mod', 'value'] as const;

/**
 * Converts a request to a query. A negative limit or revision counts as unset, which the state machine handles.
 * @throws QuorateError EmptyKey, or InvalidSortOption as in etcd 3.5 (3.4 ignores an unknown order and crashes on an
 * unknown target)
 */
export function rangeQueryOf(request: RangeRequest): RangeQuery {
  const key = keyOfRequest(request.key);
  const sortOrder = sortOrders[request.sort_order];
  const sortTarget = sortTargets[request.sort_target];
  if (sortOrder === undefined || sortTarget === undefined) throw etcdError('InvalidSortOption');
  return {
    kind: 'range',
    key,
    end: endOfRequest(request.range_end),
    limit: Math.max(0, numberOf(request.limit)),
    revision: revisionOfInt64(request.revision),
    sortOrder,
    sortTarget,
    keysOnly: request.keys_only,
    countOnly: request.count_only,
    minModRevision: revisionOfInt64(request.min_mod_revision),
    maxModRevision: revisionOfInt64(request.max_mod_revision),
    minCreateRevision: revisionOfInt64(request.min_create_revision),
    maxCreateRevision: revisionOfInt64(request.max_create_revision),
  };
}

/** @throws QuorateError EmptyKey */
export function keyOfRequest(bytes: Buffer): Key {
  if (bytes.length === 0) throw etcdError('EmptyKey');
  return keyOf(bytes);
}

/** Converts a range end. Returns undefined if it is empty, which means a single key. */
export function endOfRequest(bytes: Buffer): Key | undefined {
  return bytes.length === 0 ? undefined : keyOf(bytes);
}
