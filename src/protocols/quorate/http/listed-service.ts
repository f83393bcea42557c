import { trafficPlan } from '../../../base/registry/traffic.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { need } from '../../../core/model/grant.js';
import type { Permissions } from '../../../core/model/permissions.js';
import { instanceKey } from '../../../core/model/registry-keys.js';
import { settingsFromVersion } from '../../../core/model/service-settings.js';
import type { IndexedService } from '../../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import type { ServiceIndex } from '../../../server/registry/service-index.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import { remoteTallyOf } from '../../../server/registry/tally.js';
import type { Instance, ServiceName, ServiceSummary } from '../../../wire/http/services.js';
import { causeOf, changedAtMs, ownFieldsOf, stateOf } from './instance-state.js';

/** Maximum number of versions, and of zones, in a service summary. */
const maxLabels = 10;

/** Determines which instances get traffic, using the client's selection rule (docs/reference/load-balancing.md). */
export class TrafficSelection {
  readonly failOpen: boolean;
  private readonly plan;

  constructor({ name, instances, settings }: IndexedService) {
    this.plan = trafficPlan(instances.values(), settingsFromVersion(name.namespace, name.service, settings));
    this.failOpen = this.plan.panic;
  }

  of(listed: InstanceRow): Pick<Instance, 'state' | 'called' | 'share' | 'excludedBy' | 'replacedBy'> {
    const { replacedBy, ...allotment } = this.plan.of(listed);
    if (replacedBy) return { state: 'replaced', called: false, share: 0, replacedBy: replacedBy.id };
    return { state: stateOf(listed), called: allotment.share > 0, ...allotment };
  }
}

/** Returns the services that these permissions allow reading, sorted by name. */
export function visibleServices({ services }: ServiceIndex, permissions: Permissions): IndexedService[] {
  const sorted = [...services.keys()].sort().flatMap((path) => services.get(path) ?? []);
  return sorted.filter((service) => permissions.allows(service.need));
}

/** Returns a function that expands a row to the full instance, or to undefined if it has since been removed. */
export function describerOf(service: IndexedService) {
  const selection = new TrafficSelection(service);
  return (row: InstanceRow, machine: StateMachine): Instance | undefined => {
    const stored = currentVersion(machine, instanceKey(row.namespace, row.service, row.id));
    if (!stored) return undefined;
    const { metadata } = readInstance(stored);
    return { ...ownFieldsOf(row), metadata, origin: row.origin ?? undefined, ...selection.of(row) };
  };
}

export function summarize(service: IndexedService): ServiceSummary {
  const { name, revision, instances } = service;
  const all = [...instances.values()];
  const selection = new TrafficSelection(service);
  const states: ServiceSummary['states'] = {};
  let problem: ServiceSummary['problem'];
  let called = 0;
  for (const each of all) {
    const { state, called: isCalled } = selection.of(each);
    const { reason, sinceMs } = causeOf(each);
    states[state] = (states[state] ?? 0) + 1;
    if (isCalled) called++;
    if ((state === 'failing' || state === 'suspect') && (!problem || sinceMs < problem.sinceMs))
      problem = { id: each.id, reason, sinceMs };
  }
  const { remote, regions, failover } = service.view(remoteTallyOf);
  return {
    ...name,
    revision,
    instances: all.length,
    called,
    states,
    failOpen: selection.failOpen,
    versions: labelsOf(all, 'version'),
    zones: labelsOf(all, 'zone'),
    ...(remote > 0 && { remote, regions: regions.slice(0, maxLabels), failover }),
    changedAtMs: all.reduce((latest, each) => Math.max(latest, changedAtMs(each)), 0) || undefined,
    problem,
  };
}

function labelsOf(all: readonly InstanceRow[], field: 'version' | 'zone'): string[] {
  return [...new Set(all.map((row) => row[field]))].filter(Boolean).sort().slice(0, maxLabels);
}

export function mayReadService(permissions: Permissions, { namespace, service }: ServiceName): boolean {
  return permissions.isAdmin || permissions.allows(need.service('read', namespace, service));
}
