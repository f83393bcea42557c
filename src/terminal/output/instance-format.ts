/** Formats instances for tables and single lines. JSON output uses the client's Instance type as is. */

import { healthReasonText } from '../../base/registry/health-reason.js';
import { exclusionTexts, formatShare, type TrafficPlan } from '../../base/registry/traffic.js';
import { formatAddress } from '../../base/settings/address.js';
import { type Instance, isUsable } from '../../client/registry/instance.js';
import { table, time } from './table.js';

export function instanceTable(instances: readonly Instance[], plan: TrafficPlan<Instance>): string {
  const hasOrigins = instances.some(({ origin }) => origin);
  const ifOrigins = (cell: string) => (hasOrigins ? [cell] : []);
  return table(
    [
      'INSTANCE',
      'STATUS',
      'HEALTH',
      'ADDRESS',
      'WEIGHT',
      'ZONE',
      'VERSION',
      'METADATA',
      ...ifOrigins('ORIGIN'),
      'SHARE',
      'REASON',
    ],
    instances.map((instance) => [
      instance.id,
      instance.status,
      instance.health,
      formatAddress({ host: instance.address, port: instance.port }),
      instance.weight,
      instance.zone,
      instance.version,
      metadata(instance),
      ...ifOrigins(instance.origin ? `${instance.origin.kind}/${instance.origin.name}` : ''),
      formatShare(plan.of(instance).share),
      [unhealthyReason(instance, time(instance.healthChangedAtMs)), shareReason(instance, plan), weightReason(instance)]
        .filter(Boolean)
        .join('; '),
    ]),
    ['METADATA', 'WEIGHT'],
  );
}

/** Explains a share that the instance's status and health do not. */
function shareReason(instance: Instance, plan: TrafficPlan<Instance>): string {
  const { share, replacedBy, excludedBy } = plan.of(instance);
  if (replacedBy) return `replaced by ${replacedBy.id} at the same address`;
  if (excludedBy) return exclusionTexts[excludedBy];
  if (share === 0 && isUsable(instance)) return 'not in use while a remote instance is healthy';
  return share > 0 && !isUsable(instance) ? 'in use because fewer than half are healthy' : '';
}

function weightReason({ weightOverride }: Instance): string {
  if (!weightOverride) return '';
  return `weight set by ${weightOverride.operator || 'an operator'} (its own is ${weightOverride.ownWeight})`;
}

function metadata(instance: Instance): string {
  return Object.entries(instance.metadata)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${value}`)
    .join(',');
}

/**
 * Returns the recorded reasons why an instance is not UP and PASSING, or an empty string if there are none.
 * @param since see healthReasonText()
 */
export function unhealthyReason(
  { status, statusReason, mark: override, health, healthReason }: Instance,
  since = '',
): string {
  const statusText =
    override?.status === status ? `${override.reason} (set by ${override.operator})`.trimStart() : statusReason;
  const reasons = [
    status === 'UP' ? '' : statusText,
    health === 'PASSING' ? '' : healthReasonText(healthReason, since),
  ];
  return reasons.filter((reason) => reason !== '').join('; ');
}
