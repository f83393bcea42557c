import { keyOf } from '../../base/ids.js';
import { TO_THE_END } from '../../base/ranges.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { WatchCreateRequest } from '../../wire/proto/gen/etcd.js';
import { _etcdserverpb_WatchCreateRequest_FilterType as FilterType } from '../../wire/proto/gen/etcdserverpb/WatchCreateRequest.js';
import { numberOf } from './int64.js';
import type { EventOptions } from './watch-events.js';

/** The parameters of a watch. */
export interface WatchSpec {
  readonly range: KeyRange;
  /** 0 starts from the current revision. A future revision is allowed. */
  readonly startRevision: number;
  readonly form: EventOptions;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
}

export function watchedKeysOf(request: WatchCreateRequest): KeyRange {
  // As in etcd, an empty key means the smallest possible key.
  const key = keyOf(request.key.length === 0 ? Buffer.of(0) : request.key);
  const end = request.range_end.length === 0 ? undefined : keyOf(request.range_end);
  return { key, end };
}

/** Parses a create request. Returns undefined if the range is empty, which etcd rejects for a watch. */
export function watchSpecOf(request: WatchCreateRequest): WatchSpec | undefined {
  const { key, end } = watchedKeysOf(request);
  if (end !== undefined && end !== TO_THE_END && end <= key) return undefined;
  return {
    range: { key, end },
    startRevision: numberOf(request.start_revision),
    form: {
      puts: !request.filters.includes(FilterType.NOPUT),
      deletes: !request.filters.includes(FilterType.NODELETE),
      previous: request.prev_kv,
    },
    fragment: request.fragment,
    progressNotify: request.progress_notify,
  };
}

/** Estimates a watch's heap usage. Its keys count twice, because the WatchHub's index keeps a second copy. */
export function memoryOf({ range: { key, end } }: WatchSpec): number {
  return 1_024 + 2 * (key.length + (end?.length ?? 0));
}
