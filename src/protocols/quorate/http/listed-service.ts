import { preferred } from '../../../base/traffic.js';
import { current } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { need } from '../../../core/model/grant.js';
import { instanceFromVersion } from '../../../core/model/instance.js';
import { instanceKey } from '../../../core/model/registry-keys.js';
import type { Rights } from '../../../core/model/rights.js';
import type { Instance, ServiceName, ServiceSummary } from '../../../wire/http/services.js';
import { changedAtMs, type ListedInstance } from './instance-state.js';

/** Maximum number of versions, and of zones, in a service summary. */
const maxLabels = 10;

/** Determines which instances receive traffic, using the client's selection rule (docs/guides/load-balancing.md). */
class TrafficSelection {
  readonly failOpen: boolean;
  private readonly chosen: ReadonlySet<ListedInstance>;
  private readonly newest = new Map<string, ListedInstance>();

  constructor(all: Iterable<ListedInstance>) {
    const { chosen, panic } = preferred(all);
    this.failOpen = panic;
    this.chosen = new Set(chosen);
    for (const each of chosen)
      if (each.own.port !== 0 && each.createRevision > (this.newest.get(each.endpoint)?.createRevision ?? 0))
        this.newest.set(each.endpoint, each);
  }

  of(listed: ListedInstance): Pick<Instance, 'state' | 'called' | 'replacedBy'> {
    const isChosen = this.chosen.has(listed);
    const newest = (isChosen && this.newest.get(listed.endpoint)) || listed;
    if (newest !== listed) return { state: 'replaced', called: false, replacedBy: newest.own.id };
    return { state: listed.own.state, called: isChosen };
  }
}

/** A service in the catalog. Its summary is computed on demand and cached until the next change. */
export class ListedService {
  readonly instances = new Map<string, ListedInstance>();
  hasSettings = false;
  /** Revision of the service's last change. */
  revision = 0;
  private cachedSummary: ServiceSummary | undefined;

  constructor(readonly name: ServiceName) {}

  onChanged(revision: number): void {
    this.revision = Math.max(this.revision, revision);
    this.cachedSummary = undefined;
  }

  isVisibleTo(rights: Rights): boolean {
    return mayReadService(rights, this.name);
  }

  get summary(): ServiceSummary {
    this.cachedSummary ??= this.summarize();
    return this.cachedSummary;
  }

  /**
   * Returns a function that expands a catalog entry to the full current instance, or to undefined if the instance has
   * since been removed.
   */
  describer(): (listed: ListedInstance, machine: StateMachine) => Instance | undefined {
    const { namespace, service } = this.name;
    const selection = new TrafficSelection(this.instances.values());
    return (listed, machine) => {
      const stored = current(machine, instanceKey(namespace, service, listed.own.id));
      if (!stored) return undefined;
      const { ports, metadata } = instanceFromVersion(stored);
      return { ...listed.own, ports, metadata, ...selection.of(listed) };
    };
  }

  private summarize(): ServiceSummary {
    const all = [...this.instances.values()];
    const selection = new TrafficSelection(all);
    const states: ServiceSummary['states'] = {};
    let problem: ServiceSummary['problem'];
    let called = 0;
    for (const each of all) {
      const { state, called: isCalled } = selection.of(each);
      const { id, reason, sinceMs } = each.own;
      states[state] = (states[state] ?? 0) + 1;
      if (isCalled) called++;
      if ((state === 'failing' || state === 'suspect') && (!problem || sinceMs < problem.sinceMs))
        problem = { id, reason, sinceMs };
    }
    return {
      ...this.name,
      revision: this.revision,
      instances: all.length,
      called,
      states,
      failOpen: selection.failOpen,
      versions: labelsOf(all, 'version'),
      zones: labelsOf(all, 'zone'),
      changedAtMs: all.reduce((latest, each) => Math.max(latest, changedAtMs(each)), 0) || undefined,
      problem,
    };
  }
}

function labelsOf(all: readonly ListedInstance[], field: 'version' | 'zone'): string[] {
  return [...new Set(all.map(({ own }) => own[field]))].filter(Boolean).sort().slice(0, maxLabels);
}

export function mayReadService(rights: Rights, { namespace, service }: ServiceName): boolean {
  return rights.isAdmin || rights.allows(need.service('read', namespace, service));
}
