import { useMemo } from 'preact/hooks';
import { api } from '../data/api.js';
import { emptySummary, nameOf, services } from '../data/services.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';
import { type Incident, incidentOf } from '../services/incident.js';
import { rankOf } from '../services/states.js';

/** The incidents that share their likeliest cause, the worst first. They get one card. */
export type IncidentGroup = readonly [Incident, ...Incident[]];

/** Joins the services' current states with the degradations that the cluster has recorded. */
export function useIncidents() {
  const mayRead = useSession().may.readServices.length > 0;
  const isDue = useSlowPoll();
  const degradations = useLive(
    async () => (mayRead ? (await api('GET /degradations', { stale: true })).degradations : []),
    [mayRead],
    (event) => isDue(event) || event.name === 'changes',
    { backsOff: true },
  );
  const summaries = useStore(services).data;
  const groups = useMemo(() => {
    if (!summaries) return [];
    const reported = new Map(degradations.data?.map((each) => [nameOf(each), each]));
    const all = new Map(summaries.map((each) => [nameOf(each), each]));
    // A service that has lost all of its instances has no summary.
    for (const [name, { namespace, service }] of reported)
      if (!all.has(name)) all.set(name, { ...emptySummary, namespace, service });
    return byCause(
      [...all].flatMap(([name, summary]) => incidentOf(summary, reported.get(name)) ?? []).sort(worstFirst),
    );
  }, [summaries, degradations.data]);
  return { groups, degradations };
}

/** The cluster reports only the worst degradations, so those come first. */
function worstFirst(a: Incident, b: Incident): number {
  return (
    Number(a.tone === 'warn') - Number(b.tone === 'warn') ||
    Number(!a.degradation) - Number(!b.degradation) ||
    rankOf(a.summary) - rankOf(b.summary)
  );
}

function byCause(incidents: readonly Incident[]): IncidentGroup[] {
  const groups = new Map<number | Incident, [Incident, ...Incident[]]>();
  for (const incident of incidents) {
    const cause = incident.degradation?.candidates[0]?.change.id ?? incident;
    const group = groups.get(cause);
    if (group) group.push(incident);
    else groups.set(cause, [incident]);
  }
  return [...groups.values()];
}
