/** The command that sets or removes a tenant quota. */

import { limits } from '../../../base/limits.js';
import { amountsOf, type QuotaLimits, type QuotaResource, type QuotaTarget } from '../../../base/quotas/quotas.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { quotaOwnerText, splitQuotaName } from '../../model/quota.js';
import { userNotFound } from '../auth/errors.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface PutQuotaCommand extends QuotaTarget {
  readonly kind: 'putQuota';
  /** The limits to change, or undefined to remove the quota. Other limits keep their values. */
  readonly limits?: QuotaLimits | undefined;
  /** The limits to remove. A quota without limits is removed. */
  readonly unset: readonly QuotaResource[];
}

export const putQuota: CommandType<'putQuota', PutQuotaCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  scope: scopes.exempt('a quota may be what ends an incident'),
  timeline: {
    entries: ['quota'],
    resources({ quotas }, { scope, name }) {
      const namespace = scope === 'namespace' ? splitQuotaName(name).namespace : '';
      return [{ resource: { kind: 'quota', namespace, scope, name }, fields: quotas.get({ scope, name })?.limits }];
    },
  },
  undo: { quota: () => 'set the earlier limits with "quorate quota set", or use "quorate quota remove"' },
  apply: (parts, command) => applyChange(parts, command) ?? { kind: 'ok' },
  // An operator must be able to stop the tenant that has filled the cluster.
  growth: () => 'none',
};

function applyChange({ quotas, auth, level }: Parts, command: PutQuotaCommand): ErrorResult | undefined {
  if (level < replaySince.quotas) return levelTooLow('quotas need feature level 13');
  const { scope, name } = command;
  const known = quotas.get(command);
  if (!known && !command.limits)
    return failure('QUOTA_NOT_FOUND', message('quotaNotFound', quotaOwnerText(command)), { scope, name });
  const unset = Object.fromEntries(command.unset.map((resource) => [resource, undefined]));
  const merged = amountsOf(command.limits && { ...known?.limits, ...command.limits, ...unset });
  if (Object.keys(merged).length === 0) quotas.delete(command);
  else if (scope === 'user' && !auth.users.get(name)) return userNotFound(name);
  else if (known || quotas.size < limits.quotas) quotas.set(command, merged);
  else return failure('TOO_MANY_QUOTAS', message('tooManyQuotas', limits.quotas));
  return undefined;
}
