/**
 * The harm that docs/reference/canary-analysis.md promises to catch, and how fast. The thresholds leave room for chance.
 * Smaller harm may be rolled back or promoted.
 */
import type { Change, Harm, Service } from './scenario.js';

export function isTolerated({ harm, tolerate = [] }: Change): boolean {
  if (harm?.symptom === 'refuses requests') return tolerate.includes('refusals');
  return harm?.symptom === 'slows requests' && tolerate.includes('slowdown');
}

export function isBad(change: Change): boolean {
  return change.harm !== undefined && !isTolerated(change);
}

/** Returns true if the request counts of one instance must reveal the harm. */
export function showsInRequests({ symptom, share = 1, factor = 1, bursts }: Harm, service: Service): boolean {
  const { reportsCounts, traffic, outcomes, size } = service;
  if (!reportsCounts || traffic < 10 || bursts) return false;
  const isLarge = share >= (traffic >= 100 ? 0.3 : 0.7);
  // Without a control group, a service whose requests stop may just have lost its callers.
  const showsSilence = traffic >= 100 && size > 1;
  switch (symptom) {
    case 'fails requests':
      return isLarge;
    case 'hangs requests':
      return outcomes ? isLarge : share === 1 && showsSilence;
    case 'refuses requests':
      return outcomes !== undefined && isLarge && share >= 0.45;
    case 'slows requests':
      return outcomes !== undefined && isLarge && share >= 0.45 && factor >= 16 && outcomes.medianMs * factor >= 300;
    case 'stops serving':
      return showsSilence;
    default:
      return false;
  }
}

export function isSilence({ symptom }: Harm, { outcomes }: Service): boolean {
  return symptom === 'stops serving' || (symptom === 'hangs requests' && !outcomes);
}

/** Returns true if the harm must show once it has set in on the service's canaries. */
export function wouldShow(change: Change, service: Service): boolean {
  const { harm, conditions } = change;
  const { name, model, check, job, traffic, reportsCounts, outcomes } = service;
  if (!harm?.services.includes(name) || isTolerated(change)) return false;
  if (job && (!job.isNamed || job.everyMs > 40_000)) return false;
  if (harm.victims === 'others' || harm.bursts) return false;
  const { symptom, share = 1 } = harm;
  const hasMetrics = service.isScraped && conditions.length > 0;
  // As a group, the canaries reveal a smaller share than one instance does.
  const showsInGroup = reportsCounts && traffic >= 100 && share >= 0.12;
  const shows: Record<Harm['symptom'], boolean> = {
    rejects: model !== 'passive',
    crashes: (model !== 'sidecar' && model !== 'passive') || check !== undefined,
    exits: model === 'worker' && (harm.onset === 'at once' || service.restartMs <= 30_000),
    'fails checks': check !== undefined,
    'fails requests': showsInGroup || (hasMetrics && share === 1),
    'hangs requests': showsInGroup && outcomes !== undefined,
    'refuses requests': false,
    'slows requests': false,
    'breaks metrics': hasMetrics,
    'stops serving': (reportsCounts && traffic >= 100) || hasMetrics,
    'drives callers away': service.workload?.callers !== undefined,
  };
  return shows[symptom] || showsInRequests(harm, service);
}

/** Returns how long callers may suffer before the harm counts as shown. A window of counts is 30 s long. */
export function patienceMs(harm: Harm, service: Service): number {
  const isFailure = harm.symptom === 'fails requests' || harm.symptom === 'hangs requests';
  return isFailure && !isSilence(harm, service) ? 35_000 : 80_000;
}

/** Returns true if the service can never give the evidence that the release's policy demands. */
export function lacksEvidence({ policy, conditions }: Change, service: Service, minTraffic: number): boolean {
  const { reportsCounts, traffic, isScraped, check, job } = service;
  if (!policy || (reportsCounts && traffic >= minTraffic) || (isScraped && conditions.length > 0)) return false;
  return job ? job.cause !== 'orderly' : policy === 'requireTraffic' || !check;
}
