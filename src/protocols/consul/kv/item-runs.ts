/** Serializes the entries of a list in runs of neighboring keys, so that a change costs only its own run. */
import type { Key } from '../../../base/ids.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { itemRoot, lockRoot } from '../../../core/model/consul-keys.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { DerivedCache } from '../../../server/registry/derived-cache.js';
import { companionKey } from '../names.js';
import { itemJson, itemOf, plainItemOf } from './items.js';

type Run = [first: KeyVersion, ...KeyVersion[]];

const averageRunLength = 32;
/** Large values would fill the cache and save little, because their cost is mostly copying. */
const maxCachedBytesPerKey = 1_024;
/** The memory of a version beside its value. A run keeps its versions alive. */
const versionBytes = 300;

/** By a run's first version. */
const cache = new DerivedCache<KeyVersion, { readonly run: Run; readonly json: string }>();

/** Returns the JSON of a page of keys in order, as pieces that each have one or more entries. */
export function runsJson(machine: StateMachine, versions: readonly KeyVersion[]): string[] {
  const runs: Run[] = [];
  for (const version of versions) {
    // A version decides by itself whether it starts a run, so a new key does not shift the runs after it.
    const current = (version.modRevision + version.sub) % averageRunLength === 0 ? undefined : runs.at(-1);
    if (current) current.push(version);
    else runs.push([version]);
  }
  return runs.map((run) => runJson(machine, run));
}

function runJson(machine: StateMachine, run: Run): string {
  const known = cache.get(run[0]);
  if (known?.run.length === run.length && known.run.every((version, at) => version === run[at])) return known.json;
  const accompanied = keysWithCompanions(machine, run);
  const json = run
    .map((version) => itemJson((accompanied.has(version.key) ? itemOf : plainItemOf)(machine, version)))
    .join();
  // A lock can end without a new version of its key, but no key gains a companion record without one.
  if (accompanied.size === 0 && json.length <= run.length * maxCachedBytesPerKey)
    cache.set(run[0], { run, json }, 3 * json.length + run.length * versionBytes);
  return json;
}

/** Includes the keys whose companion records have been deleted, until that is compacted. */
function keysWithCompanions(machine: StateMachine, run: Run): Set<string> {
  const [first, last = first] = [run[0], run.at(-1)];
  const keysUnder = (root: string) => {
    const range = { key: companionKey(root, first.key), end: `${companionKey(root, last.key)}\0` as Key };
    return machine.changedKeys(range, 0).map((key) => key.slice(root.length));
  };
  return new Set([...keysUnder(itemRoot), ...keysUnder(lockRoot)]);
}
