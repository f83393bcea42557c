/** All services, summed up: read once, then kept up by the stream. Every view has them, for the marks in the bar. */
import type { Events } from '../../api/events.js';
import type { ServiceName, ServiceSummary } from '../../api/services.js';
import { api } from './api.js';
import { Store } from './store.js';
import type { StreamEvent } from './stream-messages.js';
import { type Live, LiveRead } from './use-live.js';

const unread = { data: undefined, error: undefined, reload() {} };

export const services = new Store<Live<readonly ServiceSummary[]>>(unread);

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
  const live = new LiveRead<readonly ServiceSummary[]>(async () => (mayRead ? list.read() : []));
  const unsubscribe = live.state.subscribe((state) => services.set(state));
  const stop = live.start((event) => list.hear(event));
  return () => {
    stop();
    unsubscribe();
    services.set(unread);
  };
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
    if (event.name === 'reset') {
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
