/** How much a command counts toward a user's write rate. Whatever removes something or keeps it alive is free. */
import type { Key } from '../../base/ids.js';
import type { Command } from '../../core/machine/commands/all.js';
import { isReserved } from '../../core/machine/kv/reserved.js';
import type { Operation, TxnCommand } from '../../core/machine/types.js';
import { lockRoot } from '../../core/model/consul-keys.js';
import type { ConfigChange } from '../../core/model/publication.js';

export function writeCostOf(command: Command): number {
  switch (command.kind) {
    case 'put':
    case 'leaseGrant':
    case 'register':
    case 'setWeight':
    case 'putService':
    case 'putNamespace':
    case 'configRollback':
      return 1;
    case 'putSchema':
      return command.text === undefined ? 0 : 1;
    // A leaked token may be the cause of the load, and the removal of a namespace must not stop halfway.
    case 'changeAuth':
      return ['revokeToken', 'narrowToken', 'revokeGrants'].includes(command.change.action) ? 0 : 1;
    case 'txn':
      return command.ownsRecords ? costOfRecordTxn(command) : putsIn(command);
    case 'configPublish':
      return documentsIn(command.changes);
    case 'releaseBegin':
    case 'propose':
      return Math.max(1, documentsIn(command.changes));
    case 'znodeWrite':
      return command.transactions.flat().filter(({ kind }) => kind !== 'delete' && kind !== 'check').length;
    case 'bulk':
      return command.operations.reduce((sum, each) => sum + (each.kind === 'error' ? 0 : writeCostOf(each)), 0);
    // Taking an instance out of service is the first step of deregistering it.
    case 'setStatus':
      return command.status === 'DRAINING' || command.status === 'DOWN' ? 0 : 1;
    case 'setEvacuation':
      return command.step === 'request' ? 1 : 0;
    case 'deleteRange':
    case 'deregister':
    case 'leaseRevoke':
    case 'leaseKeepAlive':
    case 'configForget':
    case 'configPurge':
    case 'removeNamespace':
    case 'compact':
    // A release or proposal was charged when it was made.
    case 'releaseMove':
    case 'proposalMove':
    // Only administrators and members send the rest.
    case 'putQuota':
    case 'changeWebhook':
    case 'webhookReport':
    case 'secretKeys':
    case 'releaseJudge':
    case 'setHealth':
    case 'znodeSession':
    case 'auditHeads':
      return 0;
  }
}

function documentsIn(changes: readonly ConfigChange[]): number {
  return changes.filter(({ content, derived }) => content !== 'delete' && !derived).length;
}

/** The branch is chosen only when the txn is applied, so the one with more puts counts. */
function putsIn({ success, failure }: TxnCommand): number {
  const costOf = (operations: readonly Operation[]): number =>
    operations.reduce((sum, each) => sum + (each.kind === 'txn' ? putsIn(each) : Number(each.kind === 'put')), 0);
  return Math.max(costOf(success), costOf(failure));
}

/** A protocol's own records accompany keys and instances, and are also rewritten when something is removed. */
function costOfRecordTxn({ success, registry }: TxnCommand): number {
  const deleted = new Set(success.flatMap((each) => (each.kind === 'deleteRange' ? each.key : [])));
  const puts = success.flatMap((each) => (each.kind === 'put' ? each.key : []));
  // Releasing a Consul lock rewrites its key.
  const keys = puts.filter((key) => !isReserved(key) && !deleted.has((lockRoot + key) as Key)).length;
  const actions = registry?.instances.map(({ action }) => action) ?? [];
  const cost = keys + actions.filter((action) => action === 'register').length;
  const removes = deleted.size > 0 || actions.includes('deregister');
  return cost === 0 && !removes && puts.length + actions.length > 0 ? 1 : cost;
}
