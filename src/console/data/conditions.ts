/** The cluster's conditions, as the member finds them. No event reports them, so they are polled. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import type { ServiceName, ServiceSummary } from '../../wire/http/services.js';
import { api } from './api.js';
import { changesNamespace } from './in-progress.js';
import { now } from './live.js';
import { Store, useStore } from './store.js';
import { type Live, LiveRead } from './use-live.js';

const unread = { data: undefined, error: undefined, reload() {} };

export const conditions = new Store<Live<readonly ClusterCondition[]>>(unread);
/** Changes only with the evacuations, because the list of services is derived from it. */
export const evacuations = new Store<readonly ClusterCondition[]>([]);

/** Keeps the conditions up to date. Returns a function that stops it. */
export function followConditions(): () => void {
  const live = new LiveRead(read);
  const show = (state: Live<readonly ClusterCondition[]>) => {
    const evacuated = state.data?.filter(({ kind }) => kind === 'evacuation') ?? [];
    if (JSON.stringify(evacuated) !== JSON.stringify(evacuations.value)) evacuations.set(evacuated);
    conditions.set(state);
  };
  const cleanups = [
    live.state.subscribe(show),
    live.start((event) => event.name === 'cluster' || changesNamespace(event)),
  ];
  return () => {
    for (const end of cleanups) end();
    show(unread);
  };
}

async function read(): Promise<readonly ClusterCondition[]> {
  return (await api('GET /conditions', {})).conditions;
}

/** Returns the freezes in effect. It checks the time, so that one that has expired goes before the next poll. */
export function useFreezes() {
  const nowMs = useStore(now);
  return (useStore(conditions).data ?? []).flatMap(
    ({ kind, subject: namespace, author = '', reason = '', untilMs = 0 }) =>
      kind === 'freeze' && untilMs > nowMs ? { namespace, author, reason, untilMs } : [],
  );
}

export function evacuationOf(all: readonly ClusterCondition[], { namespace, service }: ServiceName) {
  return all.find(({ affected }) => affected?.includes(`${namespace}/${service}`));
}

/** An evacuated service is expected to use remote instances, so that is no failover, even without local ones. */
export function withEvacuation<T extends ServiceSummary>(service: T, all: readonly ClusterCondition[]) {
  return evacuationOf(all, service) ? { ...service, failover: false, isEvacuated: true } : service;
}
