/** What services say of their checks. */

import { type Key, type LeaseId, NO_LEASE } from '../../base/ids.js';
import { current } from '../../instances/range-query.js';
import type { Machine as State } from '../../machine/machine.js';
import type { CheckRecord, CheckStatus, NodeRecord } from '../../model/agent-record.js';
import { instanceNeed } from '../../model/instance-need.js';
import type { KeepAliveBatcher } from '../../server/keep-alive.js';
import { type RecordTxn, transact } from '../../server/record-txn.js';
import { indexedInstance, indexTarget, onlyWithId } from './index-records.js';
import { allChecks, checkKey, ttlKey } from './names.js';
import { truncateOutput } from './record-limits.js';
import { refusal } from './refusal.js';
import {
  forgetCheck,
  nodeIn,
  ownerOfInvalidCheck,
  pointsTo,
  putChecks,
  putNode,
  type Registration,
  registrationAt,
  removeService,
} from './registrations.js';
import type { ConsulRequest } from './request.js';
import { ServiceRights, someService } from './service-rights.js';
import { endSessionsOn, newLease } from './sessions.js';
import { serviceOf } from './views.js';

/** What a check says beside its status changes often, and is worth a write so often only. */
export const outputEveryMs = 300_000;

export interface Report {
  readonly status: CheckStatus;
  readonly output: string;
}

/** Where a check is: with an instance, or with the node itself. */
export type Place = { readonly node: string; readonly check: CheckRecord } & (
  | { readonly registration: Registration }
  | { readonly nodeRecord: NodeRecord }
);

/** The check of this id of a node; of another one, if it is the only one that has such a check. */
export function placeOf(txn: RecordTxn, node: string, id: string): Place | undefined {
  return findPlaceOn(txn, node, id) ?? onlyWithId(txn.machine, allChecks, id, (other) => placeOn(txn, other, id));
}

/** The same of this node alone. */
export function placeOn(txn: RecordTxn, node: string, id: string): Place | undefined {
  const index = txn.get(checkKey(node, id));
  return index && placeAt(txn, node, id, indexTarget(index));
}

/** Like placeOn, but also finds an invalid check that has no index record, by reading all services of the node. */
export function findPlaceOn(txn: RecordTxn, node: string, id: string): Place | undefined {
  const index = txn.get(checkKey(node, id));
  const owner = index ? indexTarget(index) : ownerOfInvalidCheck(txn.machine, node, id);
  return owner === undefined ? undefined : placeAt(txn, node, id, owner);
}

function placeAt(txn: RecordTxn, node: string, id: string, owner: Key | ''): Place | undefined {
  const isIt = (check: CheckRecord) => check.id === id;
  if (owner !== '') {
    const registration = registrationAt(txn, owner);
    const check = registration?.json.agent.checks?.find(isIt);
    return registration && check && { node, check, registration };
  }
  const nodeRecord = nodeIn(txn, node);
  const check = nodeRecord?.checks?.find(isIt);
  return nodeRecord && check && { node, check, nodeRecord };
}

/** All checks of the service or node that the check belongs to. */
function checksAt(place: Place): readonly CheckRecord[] {
  return ('registration' in place ? place.registration.json.agent : place.nodeRecord).checks ?? [];
}

/** @param maxBytes undefined for a result, which is never rejected */
export function replaceCheck(txn: RecordTxn, place: Place, check: CheckRecord, now: number, maxBytes?: number): void {
  const checks = checksAt(place).map((each) => (each.id === check.id ? check : each));
  putChecksAt(txn, place, checks, now, maxBytes);
}

export function removeCheck(txn: RecordTxn, place: Place, now: number): void {
  const others = checksAt(place).filter(({ id }) => id !== place.check.id);
  putChecksAt(txn, place, others, now);
  forgetCheck(txn, place.node, place.check, 'registration' in place ? place.registration.key : '');
}

/**
 * Deletes a service, and ends the sessions that depend on its checks.
 * @param grant returns a new lease, for the lock delay of a session that ends
 */
export function deregisterService(txn: RecordTxn, registration: Registration, grant: (ttlMs: number) => LeaseId): void {
  const { node, checks = [] } = registration.json.agent;
  // Another service may have taken the ID of a check.
  const owned = checks.map(({ id }) => id).filter((id) => pointsTo(txn, checkKey(node, id), registration.key));
  removeService(txn, registration);
  endSessionsOn(txn, node, owned, grant);
}

function putChecksAt(
  txn: RecordTxn,
  place: Place,
  checks: readonly CheckRecord[],
  now: number,
  maxBytes?: number,
): void {
  if ('registration' in place) putChecks(txn, place.registration, checks, now, maxBytes);
  else putNode(txn, { ...place.nodeRecord, checks }, now, maxBytes);
}

/** The check after a result. */
export function reported(place: Place, { status, output }: Report, now: number): CheckRecord {
  const { check } = place;
  return {
    ...check,
    status,
    output: truncateOutput(output, checksAt(place).length),
    reportedAtMs: now,
    changedAtMs: check.status === status ? check.changedAtMs : now,
  };
}

/** Takes what a service says of a check that it has to tell in time. */
export class ReportedChecks {
  constructor(private readonly batcher: KeepAliveBatcher) {}

  report(request: ConsulRequest, id: string, report: Report): void {
    const { call } = request;
    const { node } = request.machine;
    call.requireAtLeast(someService('register'));
    const known = this.isNoNews(call.machine, node, id, report);
    if (!known) {
      this.write(request, id, report);
      return;
    }
    const { lease, instance } = known;
    call.require(instanceNeed('register', instance));
    // Nothing has changed: only the clock begins anew, with those of many others in one command.
    call.after(this.batcher.renew(lease, call.principal), (isRenewed) => {
      if (isRenewed) request.done();
      else this.write(request, id, report);
    });
  }

  /** The lease that keeps the check alive, and whose it is, if that is all that is to be done. */
  private isNoNews(
    machine: State,
    node: string,
    id: string,
    { status, output }: Report,
  ): { readonly lease: LeaseId; readonly instance: Key } | undefined {
    const index = current(machine, checkKey(node, id));
    const version = index && indexedInstance(machine, index);
    const check = version && serviceOf(version).checks.find((each) => each.id === id);
    if (check?.status !== status || check.definition?.ttlMs === undefined) return undefined;
    const isKnown = check.output === output || Date.now() - (check.reportedAtMs ?? 0) < outputEveryMs;
    const lease = machine.leaseOf(ttlKey(node, id));
    return version && isKnown && lease ? { lease, instance: version.key } : undefined;
  }

  private write(request: ConsulRequest, id: string, report: Report): void {
    const { call } = request;
    const { node } = request.machine;
    let lease: LeaseId = NO_LEASE;
    const now = Date.now();
    transact(
      call,
      (txn) => {
        const place = placeOf(txn, node, id);
        if (!place)
          throw refusal(404, `Unknown check ID "${id}". Ensure that the check ID is passed, not the check name.`);
        new ServiceRights(request, txn).changeCheck(place.node, id);
        const ttlMs = place.check.definition?.ttlMs;
        if (ttlMs === undefined) throw refusal(500, `CheckID "${id}" does not have associated TTL`);
        replaceCheck(txn, place, reported(place, report, now), now);
        if (report.status === 'critical') endSessionsOn(txn, place.node, [id], (ms) => newLease(call, ms));
        if (lease === NO_LEASE) lease = newLease(call, ttlMs);
        txn.put(ttlKey(place.node, id), '', lease);
      },
      () => request.done(),
    );
  }
}
