/** The region syncs, with their evacuations and the services that use their remote instances. */
import type { SyncFacts } from '../../base/conditions/regions.js';
import { isRemote, regionOriginKind, syncNamespace } from '../../base/registry/origin.js';
import { remoteUseOf } from '../../base/registry/remote-use.js';
import { activeOf, liveReplicas, replicaHealthOf } from '../../base/registry/replicas.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { covers } from '../../core/model/evacuation.js';
import { need } from '../../core/model/grant.js';
import type { Permissions } from '../../core/model/permissions.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { grantFor, parsePattern } from '../../core/model/service-pattern.js';
import type { InstanceRow } from '../registry/instance-row.js';
import type { ServiceIndex } from '../registry/service-index.js';
import { readInstance } from '../registry/stored-instance.js';

/** @param index without it, only the evacuations are known */
export function syncFacts(
  machine: StateMachine,
  index: ServiceIndex | undefined,
  permissions: Permissions,
): SyncFacts[] {
  const started = [...machine.evacuations.values()]
    .filter((each) => each.started && mayReadSome(permissions, each.pattern))
    .sort((a, b) => (a.pattern < b.pattern ? -1 : 1));
  const services = (index ? machine.servicesAcrossRegions() : []).flatMap((path) => {
    const service = index?.services.get(path);
    return service && permissions.allows(service.need) ? { path, rows: [...service.instances.values()] } : [];
  });
  const rows = services.flatMap((each) => each.rows).filter(({ origin }) => origin?.kind === regionOriginKind);
  const replicas = liveReplicas(rows.filter(({ namespace }) => namespace === syncNamespace));
  const names = new Set([
    ...replicas.map(({ service }) => service),
    ...rows.filter(isRemote).flatMap(({ origin }) => origin?.name ?? []),
    ...started.map(({ region }) => region),
  ]);
  return [...names].sort().map((name) => {
    const own = replicas.filter(({ service }) => service === name);
    const active = activeOf(own);
    const { always, problem } = healthOf(machine, active);
    const lastContactAtMs = Math.max(0, ...own.map((each) => healthOf(machine, each).lastContactAtMs ?? 0)) || null;
    const evacuations = started.filter(({ region }) => region === name);
    const isEvacuated = (path: string) => evacuations.some((each) => covers(each, path));
    const seesReplicas = index && permissions.allows(need.service('read', syncNamespace, name));
    return {
      name,
      isActive: seesReplicas ? active !== undefined : undefined,
      problem,
      evacuations: evacuations.map((each) => ({
        ...each,
        services: services.flatMap(({ path }) => (covers(each, path) ? path : [])),
      })),
      services: services.flatMap(
        (each) => remoteUseOf({ name, always, lastContactAtMs }, each.path, each.rows, isEvacuated(each.path)) ?? [],
      ),
    };
  });
}

function mayReadSome(permissions: Permissions, text: string): boolean {
  const pattern = parsePattern(text);
  return pattern !== undefined && permissions.allows(need.some(grantFor('read', pattern)));
}

function healthOf(machine: StateMachine, replica: InstanceRow | undefined) {
  const stored = replica && currentVersion(machine, instanceKey(replica.namespace, replica.service, replica.id));
  return replicaHealthOf(stored ? readInstance(stored).metadata : {});
}
