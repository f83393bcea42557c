/** The metrics of one replica. */
import { Gauges } from '../reconcile/gauges.js';

const gauges = {
  active: ['quorate_region_sync_active', 'Whether this replica does the work.'],
  lastContact: [
    'quorate_region_sync_last_contact_timestamp_seconds',
    'When a quorum of the source last confirmed a read, in Unix time, or 0.',
  ],
  unreachable: ['quorate_region_sync_unreachable_seconds', 'How long a cluster has been unreachable, or 0.'],
  failovers: [
    'quorate_region_sync_services_in_failover',
    'Services with remote instances and too few healthy local ones.',
  ],
  instances: ['quorate_region_sync_remote_instances', 'Registered remote instances.'],
  problems: [
    'quorate_region_sync_problems',
    'Missing permissions, and services that are not in sync. The log says why.',
  ],
} as const;

export class RegionMetrics extends Gauges<keyof typeof gauges> {
  writes = 0;
  errors = 0;

  constructor() {
    super(gauges);
  }

  override toString(): string {
    const page = this.page();
    page.counter('quorate_region_sync_writes_total', 'Attempted changes to remote instances.', [[{}, this.writes]]);
    page.counter('quorate_region_sync_errors_total', 'Failed attempts to read or write.', [[{}, this.errors]]);
    return page.toString();
  }
}
