import type { Key, Revision } from '../../../base/ids.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { Machine } from '../machine.js';
import type { RangeQuery } from '../types.js';

const unbounded = 0 as Revision;

/** A key as this member has it now; undefined: it does not exist. */
export function current(machine: Machine, key: Key): KeyVersion | undefined {
  const { revision } = machine;
  return machine.range(rangeQuery(key, `${key}\0` as Key, { revision, limit: 1, keysOnly: false })).items[0];
}

/** A plain read of a range in key order; 0 for revision or limit: the current one, no limit. */
export function rangeQuery(
  key: Key,
  end: Key,
  { revision, limit, keysOnly }: { revision: Revision; limit: number; keysOnly: boolean },
): RangeQuery {
  return {
    kind: 'range',
    key,
    end,
    limit,
    revision,
    sortOrder: 'none',
    sortTarget: 'key',
    keysOnly,
    countOnly: false,
    minModRevision: unbounded,
    maxModRevision: unbounded,
    minCreateRevision: unbounded,
    maxCreateRevision: unbounded,
  };
}

/** What a key was before a revision; undefined: it did not exist, or that is compacted. */
export function previous(machine: Machine, key: Key, revision: number): KeyVersion | undefined {
  const ref = machine.versionBefore(key, revision as Revision);
  return ref && machine.read(ref);
}
