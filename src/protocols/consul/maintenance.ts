/** Maintenance mode of a service is an operator's status override (a mark), which by itself outlives the instance. */
import type { Key } from '../../base/ids.js';
import { current } from '../../core/machine/kv/range-query.js';
import { parseMark } from '../../core/machine/registry/instance-status-json.js';
import { markKey } from '../../core/model/registry-keys.js';
import type { RecordTxn } from '../../server/call/record-txn.js';

/** The operator of the marks that `agent/service/maintenance` sets. */
export const maintenanceOperator = 'consul';

/** False for an override that was set in another way, such as `quorate service status`. */
export function isInMaintenance(txn: RecordTxn, instance: Key): boolean {
  // Not read through the txn: deleting a large node would compare one more key for each service.
  const mark = current(txn.machine, markKey(instance));
  return mark !== undefined && parseMark(mark.value)?.operatorName === maintenanceOperator;
}

/** Deploy scripts enable maintenance, deregister, and expect the next registration to be healthy. */
export function deregisterAndEndMaintenance(txn: RecordTxn, instance: Key): void {
  txn.deregister(instance);
  // Read through the txn now, so that an override which replaces it meanwhile is not deleted.
  if (isInMaintenance(txn, instance) && txn.get(markKey(instance))) txn.delete(markKey(instance));
}
