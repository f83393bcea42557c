/**
 * Service maintenance mode is stored as a status override, which outlives the instance unless it is removed explicitly.
 */
import type { Key } from '../../../base/ids.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { parseStatusOverride } from '../../../core/machine/registry/instance-status-json.js';
import { statusOverrideKey } from '../../../core/model/registry-keys.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';

/** The operator name recorded in status overrides that `agent/service/maintenance` sets. */
export const maintenanceOperator = 'consul';

/**
 * Whether the instance is in Consul maintenance mode. Overrides set another way, such as with `quorate service status`,
 * do not count.
 */
export function isInMaintenance(txn: RecordTxn, instance: Key): boolean {
  // Read the status override outside the txn. Each read inside it adds a comparison, and deleting a large node would
  // need one per service.
  const overrideRecord = currentVersion(txn.machine, statusOverrideKey(instance));
  return (
    overrideRecord !== undefined && parseStatusOverride(overrideRecord.value)?.operatorName === maintenanceOperator
  );
}

/**
 * Deregisters an instance and ends its maintenance mode. Deploy scripts enable maintenance, deregister, and expect the
 * next registration to be healthy.
 */
export function deregisterAndEndMaintenance(txn: RecordTxn, instance: Key): void {
  txn.deregister(instance);
  // Read the status override through the txn before deleting it, so that the txn retries if the override is replaced
  // concurrently.
  if (isInMaintenance(txn, instance) && txn.get(statusOverrideKey(instance))) txn.delete(statusOverrideKey(instance));
}
