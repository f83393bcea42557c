import type { Revision } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { scopes } from '../gate.js';
import type { TenantHistory } from '../quotas/history-floors.js';
import { replaySince } from '../replay-levels.js';
import type { CommandType } from './command-type.js';
import { hasNoEntry } from './command-type.js';

export interface CompactCommand {
  readonly kind: 'compact';
  /** The revision to compact to. For the whole cluster, 0 means the current revision at apply time. */
  readonly revision: Revision;
  /** Limits the compaction to one tenant. Stored in the log as JSON. */
  readonly tenant?: TenantHistory;
}

export const compact: CommandType<'compact', CompactCommand> = {
  toMessage: ({ revision, tenant }) => ({ revision, ...(tenant && { tenant: JSON.stringify(tenant) }) }),
  fromMessage: ({ revision, tenant }) => ({
    kind: 'compact',
    revision: revision as Revision,
    ...(tenant !== '' && { tenant: JSON.parse(tenant) as TenantHistory }),
  }),
  scope: scopes.noNamespace,
  timeline: { omits: ['housekeeping'] },
  undo: hasNoEntry,
  // Earlier versions ignore the tenant.
  apply: ({ compaction, level }, { revision, tenant }) =>
    tenant && level >= replaySince.tenantHistory ? compaction.beginFor(tenant, revision) : compaction.begin(revision),
  missingPermission: (permissions) => permissions.missing(need.admin),
  growth: () => 'none',
};
