import { byRole } from '../../base/candidate-roles.js';
import type { Service } from '../data/services.js';
import { type Incident, incidentOf } from '../services/incident.js';
import { rankOf } from '../services/states.js';

/** The incidents that share their likeliest cause, the worst first. They get one card. */
export type IncidentGroup = readonly [Incident, ...Incident[]];

export function incidentGroups(services: readonly Service[]): IncidentGroup[] {
  return byCause(services.flatMap((each) => incidentOf(each) ?? []).sort(worstFirst));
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
    const cause = byRole(incident.degradation?.candidates ?? []).causes[0]?.change.id ?? incident;
    const group = groups.get(cause);
    if (group) group.push(incident);
    else groups.set(cause, [incident]);
  }
  return [...groups.values()];
}
