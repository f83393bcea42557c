/**
 * Every change to the checks of a service or node goes through `settleChecks`, which keeps the records that depend on
 * them in step: the index, the TTL leases, the previous owner of an ID, and sessions.
 */
import type { Key } from '../../base/ids.js';
import type { CheckRecord, CheckStatus } from '../../core/model/agent-record.js';
import type { RecordTxn } from '../../server/call/record-txn.js';
import { deleteIndex, deleteTtl, pointsTo, pointTo, recordsIn } from './index-records.js';
import { checkKey, checksOf, ttlKey } from './names.js';
import { checkGrowth, truncateOutput } from './record-limits.js';
import {
  checksOfOwner,
  checksWithIds,
  keyOfOwner,
  type Owner,
  type Place,
  placeOn,
  putNode,
  sized,
} from './registrations.js';
import { endSessionsOn, nodeAlive } from './sessions.js';

export interface Report {
  readonly status: CheckStatus;
  readonly output: string;
}

/** A list of checks, and the key of the instance that has them; '' for the node. */
interface Owned {
  readonly owner: Key | '';
  readonly checks: readonly CheckRecord[];
}

/**
 * Adds checks to a service or node. Each replaces the check with its ID, whichever service or node has that.
 * @throws QuorateError 413
 */
export function addChecks(
  txn: RecordTxn,
  owner: Owner,
  checks: readonly CheckRecord[],
  now: number,
  maxBytes: number,
): void {
  const ids = new Set(checks.map(({ id }) => id));
  setChecks(txn, owner, [...checksOfOwner(owner).filter(({ id }) => !ids.has(id)), ...checks], now, maxBytes);
}

/** @param maxBytes undefined for a result, which is never rejected */
export function replaceCheck(txn: RecordTxn, place: Place, check: CheckRecord, now: number, maxBytes?: number): void {
  const checks = checksOfOwner(place).map((each) => (each.id === check.id ? check : each));
  setChecks(txn, place, checks, now, maxBytes);
}

export function removeCheck(txn: RecordTxn, place: Place, now: number): void {
  setChecks(txn, place, othersAt(place), now);
}

/** The check after a result. */
export function reported(place: Place, { status, output }: Report, now: number): CheckRecord {
  const { check } = place;
  return {
    ...check,
    status,
    output: truncateOutput(output, checksOfOwner(place).length),
    reportedAtMs: now,
    changedAtMs: check.status === status ? check.changedAtMs : now,
  };
}

/** As in Consul's agent, a check that is defined again keeps the result of the check with its ID. */
export function withLastResults(txn: RecordTxn, node: string, checks: readonly CheckRecord[]): CheckRecord[] {
  const known = checksWithIds(
    txn,
    node,
    checks.map(({ id }) => id),
  );
  return checks.map((check) => {
    const last = known.get(check.id);
    if (!last || last.problem !== undefined) return check;
    const { status, output, changedAtMs } = last;
    return { ...check, status, ...(output !== undefined && { output }), changedAtMs };
  });
}

/** @param maxBytes undefined for results and removals, which are never rejected */
export function setChecks(
  txn: RecordTxn,
  owner: Owner,
  checks: readonly CheckRecord[],
  now: number,
  maxBytes?: number,
): void {
  if (maxBytes !== undefined) {
    const before = 'registration' in owner ? sized(owner.registration.json) : owner.nodeRecord;
    checkGrowth('registration' in owner ? 'service' : 'node', before, { ...before, checks }, maxBytes);
  }
  storeChecks(txn, owner, checks, now);
  const key = keyOfOwner(owner);
  settleChecks(txn, owner.node, { owner: key, checks: checksOfOwner(owner) }, { owner: key, checks }, now);
}

/**
 * Call this after the owner's record has been written, and write no record that was read before it.
 * A check counts as unchanged if both lists hold the same object.
 */
export function settleChecks(txn: RecordTxn, node: string, before: Owned, after: Owned, now: number): void {
  const kept = new Set(after.checks.map(({ id }) => id));
  const removed = before.checks.filter(({ id }) => !kept.has(id));
  const lost = removed.map(({ id }) => id).filter((id) => pointsTo(txn, checkKey(node, id), before.owner));
  for (const id of lost) deleteIndex(txn, checkKey(node, id));
  if (removed.some(({ problem }) => problem !== undefined)) deleteStrayCheckIndexes(txn, node, before.owner, kept);
  const unchanged = new Set(before.checks);
  for (const check of after.checks) {
    if (unchanged.has(check)) {
      const index = checkKey(node, check.id);
      if (before.owner !== after.owner && pointsTo(txn, index, before.owner)) pointTo(txn, index, after.owner);
      continue;
    }
    // No session can depend on a check that is new, except on the default one.
    const mayHaveSessions = check.id === nodeAlive || txn.get(checkKey(node, check.id)) !== undefined;
    takeOver(txn, node, check.id, after.owner, now);
    const ttlMs = check.definition?.ttlMs;
    if (ttlMs === undefined || check.status === 'critical') deleteTtl(txn, ttlKey(node, check.id));
    else restartTtl(txn, node, check.id, ttlMs);
    if (check.status === 'critical' && mayHaveSessions) lost.push(check.id);
  }
  endSessionsOn(txn, node, lost);
}

/** The check turns critical unless its service reports again within `ttlMs`. */
export function restartTtl(txn: RecordTxn, node: string, id: string, ttlMs: number): void {
  const key = ttlKey(node, id);
  const lease = txn.get(key)?.lease;
  if (lease && txn.machine.leaseTimes(lease)?.ttlMs === Math.ceil(ttlMs)) {
    txn.renew(lease);
    return;
  }
  deleteTtl(txn, key);
  txn.put(key, '', txn.grant(ttlMs));
}

/** A check ID belongs to one service of a node, or to the node. Sessions that depend on it follow it. */
function takeOver(txn: RecordTxn, node: string, id: string, owner: Key | '', now: number): void {
  const index = checkKey(node, id);
  if (pointsTo(txn, index, owner)) return;
  const previous = placeOn(txn, node, id);
  if (previous) storeChecks(txn, previous, othersAt(previous), now);
  pointTo(txn, index, owner);
}

function othersAt(place: Place): readonly CheckRecord[] {
  return checksOfOwner(place).filter(({ id }) => id !== place.check.id);
}

function storeChecks(txn: RecordTxn, owner: Owner, checks: readonly CheckRecord[], now: number): void {
  if ('nodeRecord' in owner) putNode(txn, { ...owner.nodeRecord, checks }, now);
  else {
    const { key, json } = owner.registration;
    txn.update(key, { ...json, agent: { ...json.agent, checks } }, now);
  }
}

/** A check with an invalid ID is indexed under another one. */
function deleteStrayCheckIndexes(txn: RecordTxn, node: string, owner: Key | '', kept: ReadonlySet<string>): void {
  const needed = new Set([...kept].map((id) => checkKey(node, id)));
  for (const { key } of recordsIn(txn.machine, checksOf(node)))
    if (!needed.has(key) && pointsTo(txn, key, owner)) deleteIndex(txn, key);
}
