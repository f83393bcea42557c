/**
 * Summaries of all services, loaded once and then updated from the event stream. Every view needs them for the
 * navigation badges.
 */
import type { Degradation } from '../../wire/http/change-log.js';
import type { Events } from '../../wire/http/events.js';
import type { Output } from '../../wire/http/routes.js';
import type { ServiceName, ServiceSummary } from '../../wire/http/services.js';
import { api } from './api.js';
import { onCatchUp } from './catch-up.js';
import { evacuations, withEvacuation } from './conditions.js';
import { Store } from './store.js';
import type { StreamEvent } from './stream-messages.js';
import { type Live, LiveRead } from './use-live.js';
import { slowPoll } from './use-slow-poll.js';

export interface Service extends ServiceSummary {
  /** The number of subscribers, or undefined while loading. */
  readonly subscribers?: number | undefined;
  /** The recorded decline. Unlike the states, it accounts for instances that are gone. */
  readonly degradation?: Degradation | undefined;
  readonly isEvacuated?: boolean;
}

/**
 * The minimum delay between service list updates. With the member's 250 ms batching delay, each change still shows
 * within a second.
 */
const restMs = 650;

const emptySummary = {
  revision: 0,
  instances: 0,
  called: 0,
  states: {},
  failOpen: false,
  versions: [],
  zones: [],
};
const unread = { data: undefined, error: undefined, reload() {} };

export const services = new Store<Live<readonly Service[]>>(unread);
/** Shows whether the services' `degradation` fields have loaded. */
export const degradations = new Store<Live<readonly Degradation[]>>(unread);

export function nameOf({ namespace, service }: ServiceName): string {
  return `${namespace}/${service}`;
}

export function changesService(event: StreamEvent, name: ServiceName): boolean {
  const isIt = ({ namespace, service }: ServiceName) => namespace === name.namespace && service === name.service;
  return event.name === 'changes' && (event.data.services.some(isIt) || event.data.removedServices.some(isIt));
}

/** Keeps the service list up to date. Returns a function that stops it. */
export function followServices(mayRead: boolean): () => void {
  const list = new ServiceList();
  const summaries = new LiveRead(async () => (mayRead ? list.read() : []), { restMs });
  const counts = new LiveRead(async () => (mayRead ? (await api('GET /subscribers/services', {})).services : []));
  const declines = new LiveRead(
    async () => (mayRead ? (await api('GET /degradations', { stale: true })).degradations : []),
    { backsOff: true },
  );
  const isDue = slowPoll();
  const show = () => {
    const state = summaries.state.value;
    services.set({
      ...state,
      data:
        state.data &&
        joined(state.data, counts.state.value.data, declines.state.value.data).map((each) =>
          withEvacuation(each, evacuations.value),
        ),
    });
    degradations.set(declines.state.value);
  };
  const cleanups = [
    summaries.state.subscribe(show),
    counts.state.subscribe(show),
    declines.state.subscribe(show),
    evacuations.subscribe(show),
    // Before the read is registered, so that it finds the list cleared.
    onCatchUp(async () => list.clear()),
    summaries.start((event) => list.onEvent(event)),
    counts.start((event) => event.name === 'subscribers' && event.data.services),
    declines.start((event) => isDue(event) || outdatesDegradations(event)),
  ];
  return () => {
    for (const end of cleanups) end();
    services.set(unread);
    degradations.set(unread);
  };
}

/** Only a service's change can start a degradation, but any change can undo one of its possible causes. */
function outdatesDegradations({ name, data }: StreamEvent): boolean {
  if (name !== 'changes') return false;
  return data.services.length > 0 || data.removedServices.length > 0 || Boolean(degradations.value.data?.length);
}

/**
 * Adds subscriber counts and degradations to the summaries. A service without instances has no summary, but is listed
 * if it has either.
 */
function joined(
  summaries: readonly ServiceSummary[],
  counts: Output<'GET /subscribers/services'>['services'] | undefined,
  declines: readonly Degradation[] = [],
): Service[] {
  const all = new Map<string, Service>(
    summaries.map((summary) => [nameOf(summary), { ...summary, subscribers: counts && 0 }]),
  );
  for (const counted of counts ?? [])
    all.set(nameOf(counted), { ...(all.get(nameOf(counted)) ?? emptySummary), ...counted });
  for (const degradation of declines) {
    const { namespace, service } = degradation;
    const known = all.get(nameOf(degradation)) ?? { ...emptySummary, namespace, service, subscribers: counts && 0 };
    all.set(nameOf(known), { ...known, degradation });
  }
  return [...all.values()];
}

class ServiceList {
  private known = new Map<string, ServiceSummary>();
  /** The revision of the last full read. */
  private revision = 0;
  private resets = 0;
  private readAtReset = -1;
  /** The latest update for each service since the last read. An entry without a summary is a removal. */
  private readonly updates = new Map<string, { revision: number; summary?: ServiceSummary }>();

  /** Records an event and returns true if the list needs updating. */
  onEvent(event: StreamEvent): boolean {
    if (event.name === 'changes') this.note(event.data);
    // A `reset` event reloads the service list, unless the stream starts at the revision that was just read. A
    // permission change needs no reload here, because it creates a new list.
    if (event.name === 'reset' && event.data.revision !== this.revision) this.clear();
    return this.updates.size > 0;
  }

  /** Makes the next read a full one. */
  clear(): void {
    this.resets++;
    this.updates.clear();
  }

  async read(): Promise<ServiceSummary[]> {
    if (this.readAtReset !== this.resets) await this.readAll();
    for (const [name, { revision, summary }] of this.updates) {
      if (revision < this.revision) continue;
      if (summary) this.known.set(name, summary);
      else this.known.delete(name);
    }
    this.updates.clear();
    return [...this.known.values()];
  }

  private note({ revision, services: changed, removedServices }: Events['changes']): void {
    for (const summary of changed) this.updates.set(nameOf(summary), { revision, summary });
    for (const name of removedServices) this.updates.set(nameOf(name), { revision });
  }

  private async readAll(): Promise<void> {
    const { resets } = this;
    const response = await api('GET /services', { stale: true });
    this.known = new Map(response.services.map((summary) => [nameOf(summary), summary]));
    this.revision = response.revision;
    this.readAtReset = resets;
  }
}
