/** All services, summed up: read once, then kept up by the stream. Every view has them, for the marks in the bar. */
import type { Events } from '../../wire/http/events.js';
import type { Output } from '../../wire/http/routes.js';
import type { ServiceName, ServiceSummary } from '../../wire/http/services.js';
import { api } from './api.js';
import { Store } from './store.js';
import type { StreamEvent } from './stream-messages.js';
import { type Live, LiveRead } from './use-live.js';

export interface Service extends ServiceSummary {
  /** Undefined: not known yet. */
  readonly subscribers?: number | undefined;
}

/** With the 250 ms for which a member gathers changes, each shows within a second. */
const restMs = 650;

const nothing = { revision: 0, instances: 0, called: 0, states: {}, failOpen: false, versions: [], zones: [] };
const unread = { data: undefined, error: undefined, reload() {} };

export const services = new Store<Live<readonly Service[]>>(unread);

export function nameOf({ namespace, service }: ServiceName): string {
  return `${namespace}/${service}`;
}

export function changesService(event: StreamEvent, name: ServiceName): boolean {
  const isIt = ({ namespace, service }: ServiceName) => namespace === name.namespace && service === name.service;
  return event.name === 'changes' && (event.data.services.some(isIt) || event.data.removedServices.some(isIt));
}

/** @returns what ends it */
export function followServices(mayRead: boolean): () => void {
  const list = new ServiceList();
  const summaries = new LiveRead(async () => (mayRead ? list.read() : []), { restMs });
  const counts = new LiveRead(async () => (mayRead ? (await api('GET /subscribers/services', {})).services : []));
  const show = () => {
    const state = summaries.state.value;
    services.set({ ...state, data: state.data && joined(state.data, counts.state.value.data) });
  };
  const ends = [
    summaries.state.subscribe(show),
    counts.state.subscribe(show),
    summaries.start((event) => list.hear(event)),
    counts.start((event) => event.name === 'subscribers' && event.data.services),
  ];
  return () => {
    for (const end of ends) end();
    services.set(unread);
  };
}

/** A service that has lost its last instance has no summary. That programs still follow it is what tells of it. */
function joined(
  summaries: readonly ServiceSummary[],
  counts: Output<'GET /subscribers/services'>['services'] | undefined,
): Service[] {
  const all = new Map<string, Service>(
    summaries.map((summary) => [nameOf(summary), { ...summary, subscribers: counts && 0 }]),
  );
  for (const counted of counts ?? [])
    all.set(nameOf(counted), { ...(all.get(nameOf(counted)) ?? nothing), ...counted });
  return [...all.values()];
}

class ServiceList {
  private known = new Map<string, ServiceSummary>();
  /** Of the last whole read. */
  private revision = 0;
  private resets = 0;
  private readAtReset = -1;
  /** The newest word on each service since the last read; without a summary it is gone. */
  private readonly news = new Map<string, { revision: number; summary?: ServiceSummary }>();

  /** Whether there is something new to show. */
  hear(event: StreamEvent): boolean {
    if (event.name === 'changes') this.note(event.data);
    // The stream mostly begins where the list was read. Who gets other rights gets another list.
    if (event.name === 'reset' && event.data.revision !== this.revision) {
      this.resets++;
      this.news.clear();
    }
    return this.news.size > 0;
  }

  async read(): Promise<ServiceSummary[]> {
    if (this.readAtReset !== this.resets) await this.readWhole();
    for (const [name, { revision, summary }] of this.news) {
      if (revision < this.revision) continue;
      if (summary) this.known.set(name, summary);
      else this.known.delete(name);
    }
    this.news.clear();
    return [...this.known.values()];
  }

  private note({ revision, services: changed, removedServices }: Events['changes']): void {
    for (const summary of changed) this.news.set(nameOf(summary), { revision, summary });
    for (const name of removedServices) this.news.set(nameOf(name), { revision });
  }

  private async readWhole(): Promise<void> {
    const { resets } = this;
    const answer = await api('GET /services', { stale: true });
    this.known = new Map(answer.services.map((summary) => [nameOf(summary), summary]));
    this.revision = answer.revision;
    this.readAtReset = resets;
  }
}
