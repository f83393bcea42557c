import type { Key, Revision } from '../../../base/ids.js';
import type { KeyVersion } from '../../model/key-version.js';
import type { StateMachine } from '../state-machine.js';
import type { RangeQuery } from '../types.js';

const unbounded = 0 as Revision;

/** Returns the key's latest version on this member, or undefined if the key does not exist. */
export function currentVersion(machine: StateMachine, key: Key): KeyVersion | undefined {
  const { revision } = machine;
  return machine.range(rangeQuery(key, `${key}\0` as Key, { revision, limit: 1, keysOnly: false })).items[0];
}

/** Builds an unfiltered range query in key order. Revision 0 means the latest, and limit 0 means no limit. */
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

/** Returns the key's version just before `revision`, or undefined if it did not exist or has been compacted. */
export function previousVersion(machine: StateMachine, key: Key, revision: number): KeyVersion | undefined {
  const ref = machine.versionBefore(key, revision as Revision);
  return ref && machine.read(ref);
}
