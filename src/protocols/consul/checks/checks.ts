/** Handles TTL check updates (pass, warn, fail and update). */

import type { Key, LeaseId } from '../../../base/ids.js';
import { wallNow } from '../../../base/wall-clock.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine as State } from '../../../core/machine/state-machine.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import { consulError } from '../../../foreign/consul/error.js';
import { outputEveryMs } from '../../../probes/stored-check.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import type { KeepAliveBatcher } from '../../../server/grpc/keep-alive.js';
import { indexedInstance } from '../catalog/index-records.js';
import { findAnyCheck, type OwnedCheck } from '../catalog/registrations.js';
import { ServicePermissions, toChangeSomeCheck } from '../catalog/service-permissions.js';
import { serviceOf } from '../catalog/views.js';
import type { ConsulRequest } from '../http/request.js';
import { isCopiedOwner } from '../import/import-markers.js';
import { checkKey, ttlKey } from '../names.js';
import { type Report, replaceCheck, restartTtl, withResult } from './check-writes.js';

/**
 * Finds the calling host's check with this ID and authorizes a change to it. Checks with the same ID on other hosts are
 * ignored.
 * @throws QuorateError 404
 */
export function ownCheckToChange(request: ConsulRequest, txn: RecordTxn, id: string): OwnedCheck {
  const owned = findAnyCheck(txn, request.clientHost.node, id);
  if (!owned || isCopiedOwner(txn.machine, owned))
    throw consulError(404, `Unknown check ID "${id}". Ensure that the check ID is passed, not the check name.`);
  new ServicePermissions(request, txn).changeCheck(owned.node, id);
  return owned;
}

/** Processes the status updates that services send for their TTL checks. */
export class ReportedChecks {
  constructor(private readonly batcher: KeepAliveBatcher) {}

  report(request: ConsulRequest, id: string, report: Report): void {
    const { call } = request;
    const { node } = request.clientHost;
    call.caller.requireAtLeast(toChangeSomeCheck(request));
    const known = this.renewalFor(call.machine, node, id, report);
    if (!known) {
      this.write(request, id, report);
      return;
    }
    const { lease, instance } = known;
    call.require(instancePermission('register', instance));
    // The status is unchanged, so only renew the TTL lease. Many renewals are batched into one command.
    call.after(this.batcher.renew(lease, call.caller.principal, call.connectionKey), (isRenewed) => {
      if (isRenewed) request.done();
      else this.write(request, id, report);
    });
  }

  /**
   * Returns the check's TTL lease and its instance if the update only needs to renew the lease. Returns undefined if it
   * must be written.
   */
  private renewalFor(
    machine: State,
    node: string,
    id: string,
    { status, output }: Report,
  ): { readonly lease: LeaseId; readonly instance: Key } | undefined {
    const index = currentVersion(machine, checkKey(node, id));
    const version = index && indexedInstance(machine, index);
    const check = version && serviceOf(version).checks.find((each) => each.id === id);
    if (check?.status !== status || check.definition?.ttlMs === undefined) return undefined;
    const isKnown = check.output === output || wallNow() - (check.reportedAtMs ?? 0) < outputEveryMs;
    const lease = machine.leaseOf(ttlKey(node, id));
    return version && isKnown && lease ? { lease, instance: version.key } : undefined;
  }

  private write(request: ConsulRequest, id: string, report: Report): void {
    const now = wallNow();
    request.call.caller.usage.isKeepAlive = true;
    transact(
      request.call,
      (txn) => {
        const owned = ownCheckToChange(request, txn, id);
        const ttlMs = owned.check.definition?.ttlMs;
        if (ttlMs === undefined) throw consulError(500, `CheckID "${id}" does not have associated TTL`);
        replaceCheck(txn, owned, withResult(owned, report, now, txn.machine), now);
        // Keep a lease for a critical check too, so that repeating the same failure only renews the lease.
        if (report.status === 'critical') restartTtl(txn, owned.node, id, ttlMs);
      },
      () => request.done(),
    );
  }
}
