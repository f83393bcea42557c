import type { Revision } from '../../base/ids.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { instanceFromVersion, isUsable } from '../../core/model/instance.js';
import { instanceKey, settingsKey } from '../../core/model/registry-keys.js';
import { settingsFromVersion } from '../../core/model/service-settings.js';
import type { DrainQuery } from '../../replica/types.js';
import { refreshMarginMs } from '../../replica/watch/readers.js';

/**
 * Returns what the drain of an instance must wait for.
 * @param askedAtMs the timestamp in the request's own status change. Caches age from its commit, which is later.
 */
export function drainQuery(
  machine: StateMachine,
  { namespace, service, id }: { readonly namespace: string; readonly service: string; readonly id: string },
  revision: Revision,
  askedAtMs = Date.now(),
): DrainQuery {
  const query = { namespace, service, revision };
  const version = currentVersion(machine, instanceKey(namespace, service, id));
  const instance = version && instanceFromVersion(version);
  // Other workers keep a shared instance in service, so cached lists stay valid.
  if (instance && isUsable(instance)) return query;
  return withCaches(machine, query, askedAtMs - (instance?.statusChangedAtMs ?? askedAtMs));
}

/** Makes a drain also wait for the lists that consumers cached before a change that is `elapsedMs` old. */
export function withCaches(machine: StateMachine, query: DrainQuery, elapsedMs: number): DrainQuery {
  const { namespace, service } = query;
  const { minDrainMs = 0 } = settingsFromVersion(
    namespace,
    service,
    currentVersion(machine, settingsKey(namespace, service)),
  );
  // A ZooKeeper client reads a service again only when its watch fires.
  const cachedMs = machine.basePaths.some((base) => base.namespace === namespace) ? refreshMarginMs : 0;
  return { ...query, caches: { minDrainMs, cachedMs, elapsedMs: Math.max(0, elapsedMs) } };
}
