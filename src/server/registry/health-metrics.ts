import { isRemote } from '../../base/registry/origin.js';
import { type MetricsPage, maxSeries } from '../../net/http/metrics-page.js';
import type { Replica } from '../../replica/types.js';
import type { IndexedService } from './indexed-service.js';
import type { ServiceIndex } from './service-index.js';
import { remoteTallyOf } from './tally.js';

/**
 * Exports the services that have unhealthy or remote instances. Counting needs the service index in memory, so only the leader
 * does, and its first scrape starts loading the index.
 */
export function addInstanceHealthMetrics(
  page: MetricsPage,
  index: ServiceIndex,
  { leadsSinceMs, machine }: Pick<Replica, 'leadsSinceMs' | 'machine'>,
): void {
  const isKnown = leadsSinceMs !== undefined && index.use().revision > 0;
  const services = isKnown ? [...index.services.values()] : [];
  const worst = services
    .map((each) => ({ labels: labelsOf(each), ...each.view(countUnhealthy) }))
    .filter(({ unhealthy }) => unhealthy > 0)
    .sort((a, b) => b.ratio - a.ratio)
    .slice(0, maxSeries);
  page.gauges(
    'quorate_service_unhealthy_instances',
    'Number of local instances that fail a check, report DOWN or are SUSPECT. Only the leader reports it.',
    worst.map(({ labels, unhealthy }) => [labels, unhealthy]),
  );
  page.gauges(
    'quorate_service_unhealthy_ratio',
    'Fraction of the local instances that are unhealthy, among those not starting or withdrawn. Only the leader reports it.',
    worst.map(({ labels, ratio }) => [labels, ratio]),
  );
  const withRemote = services
    .map((each) => ({ labels: labelsOf(each), ...each.view(remoteTallyOf), name: each.name }))
    .filter(({ remote }) => remote > 0)
    .map(({ name, ...each }) => ({
      ...each,
      failover: each.failover && !machine.isEvacuated(`${name.namespace}/${name.service}`),
    }))
    .sort((a, b) => Number(b.failover) - Number(a.failover));
  page.gauges(
    'quorate_service_remote_instances',
    'Number of instances from other regions. Only the leader reports it.',
    withRemote.slice(0, maxSeries).map(({ labels, remote }) => [labels, remote]),
  );
  page.gauges(
    'quorate_services_in_failover',
    'Number of services that have remote instances and too few healthy local ones, and are not evacuated. Only the leader reports it.',
    isKnown ? [[{}, withRemote.filter(({ failover }) => failover).length]] : [],
  );
}

/** The Prometheus Operator sets the labels `namespace` and `service` itself. */
function labelsOf({ name }: IndexedService) {
  return { quorate_namespace: name.namespace, quorate_service: name.service };
}

function countUnhealthy({ instances }: IndexedService): { unhealthy: number; ratio: number } {
  const counts = { serving: 0, preserved: 0, failed: 0, starting: 0, withdrawn: 0 };
  for (const row of instances.values()) if (!isRemote(row)) counts[row.condition]++;
  const unhealthy = counts.failed + counts.preserved;
  return { unhealthy, ratio: unhealthy / (unhealthy + counts.serving) };
}
