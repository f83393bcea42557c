/** Human-readable descriptions of instance and service states. */
import { isEvacuationOverride } from '../../base/registry/evacuation-override.js';
import type { Instance, InstanceEvent, InstanceState, ServiceSummary } from '../../wire/http/services.js';
import { count, list, number, quoted, sentence } from '../text/words.js';

/** How each state is displayed. `one` and `many` follow a count, and `why` follows "receives no traffic:". */
export const stateStyles = {
  failing: {
    tone: 'bad',
    icon: 'bad',
    word: 'failing',
    one: 'is failing its health check',
    many: 'are failing their health checks',
    why: 'its health check is failing',
  },
  suspect: {
    tone: 'warn',
    icon: 'warn',
    word: 'suspect',
    one: 'is suspect',
    many: 'are suspect',
    why: 'its lease has expired',
  },
  down: {
    tone: 'warn',
    icon: 'warn',
    word: 'down',
    one: 'reports that it is down',
    many: 'report that they are down',
    why: 'it reports that it is down',
  },
  draining: {
    tone: 'rest',
    icon: 'drain',
    word: 'draining',
    one: 'is draining',
    many: 'are draining',
    why: 'it is draining',
  },
  outOfService: {
    tone: 'rest',
    icon: 'out',
    word: 'out of service',
    one: 'is out of service',
    many: 'are out of service',
    why: 'it is out of service',
  },
  replaced: {
    tone: 'rest',
    icon: 'back',
    word: 'replaced',
    one: 'is replaced',
    many: 'are replaced',
    why: 'a newer instance has its address',
  },
  starting: {
    tone: 'ok',
    icon: 'start',
    word: 'starting',
    one: 'is starting',
    many: 'are starting',
    why: 'it is starting',
  },
  unchecked: {
    tone: 'ok',
    icon: 'start',
    word: 'not checked yet',
    one: 'is not checked yet',
    many: 'are not checked yet',
    why: 'no health check has passed yet',
  },
  usable: { tone: 'ok', icon: 'ok', word: 'usable', one: 'is usable', many: 'are usable', why: '' },
} as const satisfies Record<InstanceState, object>;

export const worstFirst = Object.keys(stateStyles) as readonly InstanceState[];

export type Counted = ServiceSummary & { readonly subscribers?: number | undefined };

/** Counts the usable instances as the CLI and the clients do: a suspect one still gets traffic. */
export function usableCount({ states: { usable = 0, suspect = 0 } }: Pick<ServiceSummary, 'states'>): number {
  return usable + suspect;
}

export function isUsable({ state }: Pick<Instance, 'state'>): boolean {
  return state === 'usable' || state === 'suspect';
}

/** Returns the status override that an operator can clear. That of an evacuation ends only with the evacuation. */
export function operatorOverride({ mark: override }: Pick<Instance, 'mark'>): Instance['mark'] {
  return isEvacuationOverride(override) ? undefined : override;
}

export function worstState({ states }: ServiceSummary): InstanceState {
  return worstFirst.find((state) => states[state]) ?? 'usable';
}

/** Describes how consumers use an instance that is not healthy. A suspect one may well be working. */
export function fallbackText(state: InstanceState): string {
  return state === 'suspect' ? 'still in use' : 'tried as a last resort';
}

/** Returns the singular or plural phrase for a state, such as "is draining". */
export function predicate(state: InstanceState, instances: number): string {
  return instances === 1 ? stateStyles[state].one : stateStyles[state].many;
}

/** Returns the severity of a service's problem, or undefined if it needs no attention. */
export function attentionOf(service: Counted): 'bad' | 'warn' | undefined {
  // A service with subscribers but no instance to call is always critical.
  if (service.called === 0 && service.subscribers) return 'bad';
  const { tone } = stateStyles[worstState(service)];
  if (tone === 'bad' || tone === 'warn') return tone;
  return service.failover ? 'warn' : undefined;
}

/** Returns a sort key (lower is worse) based on the worst state and then the healthy fraction. */
export function rankOf(service: Counted): number {
  if (service.called === 0 && service.subscribers) return -1;
  if (service.failover) return -0.5;
  if (service.instances === 0) return worstFirst.length + 1;
  return worstFirst.indexOf(worstState(service)) + (service.states.usable ?? 0) / service.instances;
}

function lacksLocal({ called, remote = 0 }: Counted): boolean {
  return called <= remote;
}

/** Names the regions of a service's remote instances, such as "region eu". */
export function regionsText({ regions = [] }: ServiceSummary): string {
  return `${regions.length === 1 ? 'region' : 'regions'} ${list(regions, 3)}`;
}

/** Summarizes a service's worst state, such as "3 of 12 instances are draining". */
export function troubleText(service: ServiceSummary): string {
  const state = worstState(service);
  const affected = service.states[state] ?? 0;
  if (service.instances === 0) return 'no instances are registered';
  if (service.failover)
    return `${lacksLocal(service) ? 'no local instance is' : 'too few local instances are'} healthy, so it has failed over to ${regionsText(service)}`;
  const who =
    service.instances === 1 ? 'its only instance' : `${number(affected)} of ${number(service.instances)} instances`;
  return `${who} ${predicate(state, affected)}`;
}

/** Describes the effect on clients when some instances are not usable. */
export function callersText(service: Counted): string {
  const { failOpen, called, subscribers, instances, states } = service;
  const { usable = 0, suspect = 0 } = states;
  if (failOpen) {
    // A traffic split, or checks that have never passed, can leave out instances that are up.
    const up = usable + suspect + (states.failing ?? 0) + (states.unchecked ?? 0);
    if (up === 1) return 'No other instance is up, so consumers try it as a last resort.';
    const tried =
      called === 2 && up === 2 ? 'both' : `${called === up ? 'all' : `${number(called)} of the`} ${number(up)}`;
    return `${usable ? 'Fewer than half are healthy, so consumers' : 'Consumers'} try ${tried} as a last resort.`;
  }
  if (service.failover && lacksLocal(service) && called > 0)
    return `Consumers use ${count(called, 'remote instance')}.`;
  if (called > 0 && called < usable + suspect) return `Consumers send their requests to ${count(called, 'instance')}.`;
  const those = (amount: number, word: string) =>
    `the ${amount === 1 ? 'one that is' : `${number(amount)} that are`} ${word}`;
  if (called > 0 && suspect > 0)
    return `Consumers still use ${those(suspect, 'suspect')}${usable > 0 ? `, and ${those(usable, 'usable')}` : ''}.`;
  if (called > 0 && called + (states[worstState(service)] ?? 0) === instances)
    return `Consumers use the other ${called === 1 ? 'one' : number(called)}.`;
  if (called > 0) return `Consumers use ${those(usable, 'usable')}.`;
  return `${subscribers ? count(subscribers, 'consumer has', 'consumers have') : 'Consumers have'} no instance to call.`;
}

/**
 * Summarizes a service, such as "9 of 12 instances are usable. 3 are draining; all of them run 2.14.1, the others
 * 2.14.0."
 */
export function serviceText(service: Counted, instances: readonly Instance[]): string {
  const { remote, failover } = service;
  if (!remote) return statesText(service, instances);
  const from = `${count(remote, 'instance is', 'instances are')} from ${regionsText(service)}.`;
  const cause = `${lacksLocal(service) ? 'No local instance is' : 'Too few local instances are'} healthy.`;
  return [...(failover ? [cause] : []), from, statesText(service, instances)].join(' ');
}

function statesText(service: Counted, instances: readonly Instance[]): string {
  const usable = usableCount(service);
  if (service.instances === 0) return callersText(service);
  const idle = instances.filter(({ excludedBy }) => excludedBy === 'split').length;
  const split = idle > 0 ? [`The traffic split sends no requests to ${count(idle, 'instance')}.`] : [];
  if (service.states.usable === service.instances)
    return usable === 1
      ? 'Its only instance is usable.'
      : [`All ${number(usable)} instances are usable.`, ...split].join(' ');
  if (service.instances === 1) return `${sentence(troubleText(service))} ${callersText(service)}`;
  const others = worstFirst.flatMap((state) => {
    const affected = service.states[state];
    if (!affected || state === 'usable') return [];
    return `${number(affected)} ${predicate(state, affected)}${state === worstState(service) ? sharedBy(state, instances) : ''}.`;
  });
  const effect = service.failOpen || service.called === 0 || service.states.suspect ? [callersText(service)] : [];
  // The timeline reports an outage if only suspect instances are left.
  const total = service.states.usable
    ? `${number(usable)} of ${count(service.instances, 'instance')} ${predicate('usable', usable)}.`
    : `No instance is ${usable ? 'known to be ' : ''}usable.`;
  return [total, ...others, ...effect, ...split].join(' ');
}

/** Describes a version, address or zone that all instances in this state share and no usable instance has. */
function sharedBy(state: InstanceState, instances: readonly Instance[]): string {
  const affected = instances.filter((instance) => instance.state === state);
  const usable = instances.filter((instance) => instance.state === 'usable');
  if (affected.length < 2 || usable.length === 0) return '';
  for (const [field, verb, preposition] of [
    ['version', 'run', ''],
    ['address', 'are on', 'on '],
    ['zone', 'are in zone', 'in '],
  ] as const) {
    const [value, another] = new Set(affected.map((instance) => instance[field]));
    const others = [...new Set(usable.map((instance) => instance[field]))].sort();
    if (!value || another !== undefined || others.includes(value)) continue;
    return `; all of them ${verb} ${value}${others.includes('') ? '' : `, the others ${preposition}${list(others, 3)}`}`;
  }
  return '';
}

/**
 * @param who The affected instances, such as "c-04 and c-07".
 * @param instances How many instances `who` refers to.
 */
export function eventText(
  { what, status, health, version, reason, by }: InstanceEvent,
  who: string,
  instances = 1,
): string {
  if (what === 'registered') return `${who} registered${version && `, version ${version}`}`;
  if (what === 'health') {
    if (health === 'PASSING')
      return `${who} ${instances === 1 ? 'is passing its health check' : 'are passing their health checks'}`;
    return `${who} ${predicate(({ FAILING: 'failing', SUSPECT: 'suspect', UNCHECKED: 'unchecked' } as const)[health], instances)}`;
  }
  if (status === 'UP') return `${who} ${instances === 1 ? 'is' : 'are'} up`;
  if (by && status === 'DRAINING') return `${by} started draining ${who}${quoted(reason)}`;
  if (by && status === 'DOWN') return `${by} took ${who} out of service${quoted(reason)}`;
  return `${who} ${predicate(({ DRAINING: 'draining', DOWN: 'down', STARTING: 'starting' } as const)[status], instances)}${quoted(reason)}`;
}

const maxTicks = 60;

/**
 * Returns the number of ticks for each state: one per instance, or scaled to 60 in total with at least one per state.
 */
export function ticksOf({
  states,
  instances,
}: Pick<ServiceSummary, 'states' | 'instances'>): [InstanceState, number][] {
  const total = Math.min(instances, maxTicks);
  const marks = worstFirst
    .filter((state) => states[state])
    .map((state): [InstanceState, number] => [state, Math.ceil(((states[state] ?? 0) * total) / instances)]);
  const [largest] = marks.toSorted((a, b) => b[1] - a[1]);
  if (largest) largest[1] -= marks.reduce((sum, [, each]) => sum + each, 0) - total;
  return marks;
}

export function addressOf({ address, port }: { address: string; port: number }): string {
  return `${address.includes(':') && !address.startsWith('[') ? `[${address}]` : address}:${port}`;
}
