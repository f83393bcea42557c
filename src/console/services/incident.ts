/** Decides whether a service has an incident, and names it. Every view and badge uses this, so that they agree. */
import type { Degradation } from '../../wire/http/change-log.js';
import type { ServiceName } from '../../wire/http/services.js';
import { count } from '../text/words.js';
import { attentionOf, type Counted, regionsText } from './states.js';

export interface Incident extends ServiceName {
  readonly tone: 'bad' | 'warn';
  /** Follows the service's name, such as "is down". */
  readonly verdict: string;
  readonly sinceMs: number | undefined;
  readonly summary: Counted;
  readonly degradation: Degradation | undefined;
}

/** @param reported It is read less often than the summary, and is ignored if the summary shows a recovery. */
export function incidentOf(
  summary: Counted & { readonly degradation?: Degradation | undefined },
  reported = summary.degradation,
): Incident | undefined {
  const { namespace, service, states, problem } = summary;
  const attention = attentionOf(summary);
  if (!attention && (reported?.removed || (states.usable ?? 0) >= (reported?.usableBefore ?? 0))) return undefined;
  const known = { namespace, service, summary, degradation: reported, sinceMs: reported?.sinceMs ?? problem?.sinceMs };
  // As in the timeline, a service without a usable instance is down, even if consumers try the others.
  if (!states.usable) return { ...known, tone: 'bad', verdict: states.suspect ? 'may be down' : 'is down' };
  const verdict = summary.failover ? `is in failover to ${regionsText(summary)}` : 'is degraded';
  return { ...known, tone: attention ?? 'warn', verdict };
}

/** Whether the service was shut down in order, and no consumer misses it. */
export function isRemoved(summary: Counted, reported: Degradation | undefined): boolean {
  return Boolean(reported?.removed) && summary.instances === 0 && !attentionOf(summary);
}

/** Reports the instances that are gone, which the states of the remaining ones cannot show. */
export function lossText({ summary: { instances }, degradation }: Incident): string {
  const before = degradation?.usableBefore ?? 0;
  if (instances >= before) return '';
  return `It had ${count(before, 'usable instance')}, and ${instances ? `only ${count(instances, 'is', 'are')}` : 'none is'} still registered.`;
}
