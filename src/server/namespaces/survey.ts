/** Lists the contents of a namespace, and the directories of `quorate apply` that end with it. */

import type { RangeSet } from '../../base/collections/range-set.js';
import type { Key } from '../../base/ids.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { keysOfNamespace, quotasOfNamespace } from '../../core/machine/namespaces/contents.js';
import { locationOf } from '../../core/machine/quotas/key-location.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { CONFIG_ROOT, HISTORY_ROOT } from '../../core/model/config-keys.js';
import {
  DIRECTORY_ROOT,
  namespaceOfResource,
  parseDirectoryRecord,
  parseOwnerKey,
} from '../../core/model/ownership.js';
import { NACOS_SERVICE_ROOT, SERVICE_ROOT } from '../../core/model/registry-keys.js';
import type { Call } from '../call/call.js';
import { ownershipKeys } from '../config/owner.js';
import { keysBelow, walkKeys } from '../paging/walk.js';

export interface Survey {
  /** The revision before the survey started. */
  readonly readAt: number;
  /** The number of versions of each document that has a history, by key. */
  readonly histories: ReadonlyMap<string, number>;
  /** The documents that are not deleted. */
  readonly documents: readonly string[];
  /** The services that have settings or a Nacos record. */
  readonly services: readonly string[];
  /** The number of stored records of all kinds, including quotas. */
  readonly records: number;
  readonly directories: readonly string[];
}

export async function surveyNamespace<Res>(call: Call<Res>, namespace: string): Promise<Survey> {
  const readAt = call.revision;
  const histories = new Map<string, number>();
  const documents: string[] = [];
  const services = new Set<string>();
  let records = quotasOfNamespace(call.machine.quotas, namespace).length;
  await eachKey(call, keysOfNamespace(namespace), (key) => {
    const { root, name } = locationOf(key);
    records++;
    if (root === HISTORY_ROOT) histories.set(name, (histories.get(name) ?? 0) + 1);
    else if (root === CONFIG_ROOT) documents.push(name);
    else if (root === SERVICE_ROOT || root === NACOS_SERVICE_ROOT) services.add(name);
  });
  const directories = await directoriesOf(call, namespace);
  return { readAt, histories, documents, services: [...services].sort(), records, directories };
}

/** Returns the directories that manage something in the namespace or have pruned something in it, and manage nothing else. */
async function directoriesOf<Res>(call: Call<Res>, namespace: string): Promise<string[]> {
  const [inside, outside] = [new Set<string>(), new Set<string>()];
  await eachKey(call, ownershipKeys, (key) => {
    const resource = parseOwnerKey(key);
    if (resource) (namespaceOfResource(resource) === namespace ? inside : outside).add(resource.directory);
  });
  const found: string[] = [];
  await eachKey(call, keysBelow(DIRECTORY_ROOT), (key, machine) => {
    const name = key.slice(DIRECTORY_ROOT.length);
    if (outside.has(name)) return;
    if (inside.has(name) || parseDirectoryRecord(currentVersion(machine, key)?.value).prunedIn === namespace)
      found.push(name);
  });
  return found;
}

function eachKey<Res>(call: Call<Res>, keys: RangeSet, visit: (key: Key, machine: StateMachine) => void) {
  const step = (key: Key, machine: StateMachine): boolean => {
    visit(key, machine);
    return true;
  };
  return new Promise((resolve) => call.over || walkKeys(call, keys, step, resolve));
}
