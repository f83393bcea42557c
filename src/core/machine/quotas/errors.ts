/** The error for a request that exceeds a tenant quota. Its text is replicated state and must stay byte for byte. */
import type { QuotaResource } from '../../../base/quotas.js';
import { quotaOwnerText, type TenantQuota } from '../../model/quota.js';
import { failure } from '../failure.js';
import type { ErrorResult } from '../types.js';

const advice: Readonly<Record<QuotaResource, string>> = {
  bytes: 'delete data or write less often, and wait for the history to be compacted',
  documents: 'delete documents',
  instances: 'deregister instances',
  leases: 'revoke leases',
  sessions: 'close sessions',
  proposals: 'withdraw proposals or have them approved',
  watches: 'cancel watches',
  connections: 'close connections',
  writesPerSecond: 'write less often',
};

/**
 * @param quota the owner, and the limits that apply to it
 * @param detail continues the statement of how much is in use
 */
export function quotaExceeded(quota: TenantQuota, resource: QuotaResource, used: number, detail = ''): ErrorResult {
  const max = quota.limits[resource] ?? 0;
  const text = resource === 'bytes' ? sizeText : String;
  const limit = `the ${resource} quota of ${quotaOwnerText(quota)} is ${text(max)}`;
  return failure(
    'QUOTA_EXCEEDED',
    `quota exceeded: ${limit}, with ${text(used)} in use${detail}: ${advice[resource]}, or ask an administrator to raise the quota`,
    { scope: quota.scope, name: quota.name, resource, max: String(max), used: String(used) },
  );
}

export function sizeText(bytes: number): string {
  const power = [3, 2, 1].find((each) => bytes >= 2 ** (10 * each)) ?? 0;
  return `${Math.round((10 * bytes) / 2 ** (10 * power)) / 10} ${['B', 'KiB', 'MiB', 'GiB'][power]}`;
}
