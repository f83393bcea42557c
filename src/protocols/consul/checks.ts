/** What services say of their checks. */

import { asBuffer } from '../../base/bytes.js';
import { type Key, type LeaseId, NO_LEASE } from '../../base/ids.js';
import { current } from '../../instances/range-query.js';
import type { Machine as State } from '../../machine/machine.js';
import type { CheckRecord, CheckStatus, NodeRecord } from '../../model/agent-record.js';
import { instanceNeed } from '../../model/instance-need.js';
import type { KeepAliveBatcher } from '../../server/keep-alive.js';
import { type RecordTxn, transact } from '../../server/record-txn.js';
import { allChecks, checkKey, nodeAndId, ttlKey } from './names.js';
import { refusal } from './refusal.js';
import { forgetCheck, nodeIn, putChecks, putNode, type Registration, registrationAt } from './registrations.js';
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
  const found = placeOn(txn, node, id);
  if (found) return found;
  const [only, ...more] = nodesWith(txn.machine, id);
  return only !== undefined && more.length === 0 ? placeOn(txn, only, id) : undefined;
}

/** The same of this node alone. */
export function placeOn(txn: RecordTxn, node: string, id: string): Place | undefined {
  const found = txn.get(checkKey(node, id));
  if (!found) return undefined;
  const pointer = asBuffer(found.value).toString();
  const isIt = (check: CheckRecord) => check.id === id;
  if (pointer !== '') {
    const registration = registrationAt(txn, pointer as Key);
    const check = registration?.json.agent.checks?.find(isIt);
    return registration && check && { node, check, registration };
  }
  const nodeRecord = nodeIn(txn, node);
  const check = nodeRecord?.checks?.find(isIt);
  return nodeRecord && check && { node, check, nodeRecord };
}

/** All nodes with a check of this id. */
function nodesWith(machine: State, id: string): readonly string[] {
  const { keys } = machine.keysAt({
    ...allChecks,
    end: allChecks.end,
    revision: machine.revision,
    limit: Number.MAX_SAFE_INTEGER,
  });
  return keys.map(nodeAndId).flatMap(([node, other]) => (other === id ? [node] : []));
}

/** Another check in the place of one. */
export function replaceCheck(txn: RecordTxn, place: Place, check: CheckRecord, now: number): void {
  changeChecks(txn, place, (all) => all.map((each) => (each.id === check.id ? check : each)), now);
}

export function removeCheck(txn: RecordTxn, place: Place, now: number): void {
  changeChecks(txn, place, (all) => all.filter(({ id }) => id !== place.check.id), now);
  forgetCheck(txn, place.node, place.check);
}

function changeChecks(
  txn: RecordTxn,
  place: Place,
  change: (all: readonly CheckRecord[]) => CheckRecord[],
  now: number,
): void {
  if ('registration' in place)
    putChecks(txn, place.registration, change(place.registration.json.agent.checks ?? []), now);
  else putNode(txn, { ...place.nodeRecord, checks: change(place.nodeRecord.checks ?? []) }, now);
}

export function reported(check: CheckRecord, { status, output }: Report, now: number): CheckRecord {
  return {
    ...check,
    status,
    output,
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
    const pointer = current(machine, checkKey(node, id));
    const version =
      pointer && pointer.value.length > 0 ? current(machine, asBuffer(pointer.value).toString() as Key) : undefined;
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
        const { check } = place;
        const ttlMs = check.definition?.ttlMs;
        if (ttlMs === undefined) throw refusal(500, `CheckID "${id}" does not have associated TTL`);
        replaceCheck(txn, place, reported(check, report, now), now);
        if (report.status === 'critical') endSessionsOn(txn, place.node, [id], (ms) => newLease(call, ms));
        if (lease === NO_LEASE) lease = newLease(call, ttlMs);
        txn.put(ttlKey(place.node, id), '', lease);
      },
      () => request.done(),
    );
  }
}
