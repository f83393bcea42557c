import type { Cluster } from '../../wire/http/cluster.js';
import { compare } from '../text/words.js';
import { api, staleReads } from './api.js';
import { markOutdated, onCatchUp } from './catch-up.js';
import { now, onEvent, paused, writes } from './live.js';
import { Store } from './store.js';
import { type Sample, sampleOf } from './traffic-sample.js';

/** The number of traffic samples to keep, which covers ten minutes. */
const keptSamples = 300;

export const cluster = new Store<Cluster | undefined>(undefined);
/** The traffic samples that this tab has collected, oldest first. Members keep no such history. */
export const traffic = new Store<readonly Sample[]>([]);

/** Returns the reason why the data of the member that serves the page may be old, or undefined if there is none. */
export function stalenessOf({ hasQuorum, members, servedBy }: Cluster): 'No quorum' | 'Behind' | undefined {
  if (!hasQuorum) return 'No quorum';
  return members.some(({ name, state }) => name === servedBy && state === 'behind') ? 'Behind' : undefined;
}

/** Keeps the cluster status up to date. Returns a function that stops it. */
export function followCluster(): () => void {
  let latest: Cluster | undefined;
  let samples: readonly Sample[] = [];
  const show = () => {
    if (paused.value || !latest) return;
    now.set(latest.atMs);
    cluster.set(latest);
    traffic.set(samples);
  };
  const onUpdate = (next: Cluster) => {
    if (latest && stalenessOf(latest) && !stalenessOf(next)) markOutdated();
    const sample = latest && sampleOf(latest, next);
    if (sample) samples = [...samples.slice(1 - keptSamples), sample];
    latest = { ...next, members: next.members.toSorted((a, b) => compare(a.name, b.name)) };
    show();
  };
  // This request only gets the cluster status sooner. Errors are ignored, because the event stream delivers the status
  // too.
  const refresh = () => api('GET /cluster', {}).then(onUpdate, () => {});
  void refresh();
  const cleanups = [
    onEvent((event) => event.name === 'cluster' && onUpdate(event.data)),
    paused.subscribe(show),
    writes.subscribe(refresh),
    onCatchUp(refresh),
    // A balancer has sent a read to a member that is cut off, although the events come from one that is not.
    staleReads.subscribe(() => !(latest && stalenessOf(latest)) && markOutdated()),
  ];
  return () => {
    for (const end of cleanups) end();
  };
}
