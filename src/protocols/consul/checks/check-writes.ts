/**
 * Every change to the checks of a service or node goes through `reconcileChecks`, which keeps the dependent records
 * consistent: the index, TTL leases, the previous owner of a check ID, and sessions.
 */
import type { Key } from '../../../base/ids.js';
import { isUnderPressure } from '../../../core/machine/quotas/ceilings.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { type CheckRecord, type CheckStatus, nodeKey } from '../../../core/model/agent-record.js';
import { checkGrowth, truncateOutput } from '../../../foreign/consul/record-limits.js';
import { shouldStore } from '../../../probes/stored-check.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { deleteIndex, deleteTtl, pointsTo, pointTo, recordsIn } from '../catalog/index-records.js';
import {
  checksOfOwner,
  checksWithIds,
  findCheck,
  keyOfOwner,
  type OwnedCheck,
  type Owner,
  putNode,
  sized,
} from '../catalog/registrations.js';
import { checkKey, checksOf, ttlKey } from '../names.js';
import { endSessionsOn, nodeAlive } from '../sessions/sessions.js';

export interface Report {
  readonly status: CheckStatus;
  readonly output: string;
  /** The definition that was probed, if it is known. */
  readonly definition?: CheckRecord['definition'];
}

/** A list of checks and their owner: the key of an instance, or '' for the node. */
interface Owned {
  readonly owner: Key | '';
  readonly checks: readonly CheckRecord[];
}

/**
 * Adds checks to a service or node. Each one replaces any check with the same ID on that node, whoever owns it.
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

/**
 * Replaces one check of a service or node.
 * @param maxBytes the record size limit; undefined when storing a check result, which is never rejected
 */
export function replaceCheck(
  txn: RecordTxn,
  owned: OwnedCheck,
  check: CheckRecord,
  now: number,
  maxBytes?: number,
): void {
  const checks = checksOfOwner(owned).map((each) => (each.id === check.id ? check : each));
  setChecks(txn, owned, checks, now, maxBytes);
}

export function removeCheck(txn: RecordTxn, owned: OwnedCheck, now: number): void {
  setChecks(txn, owned, othersAt(owned), now);
}

/**
 * Returns the check record updated with a new result.
 * @param machine the state whose quotas may limit the output
 */
export function withResult(
  owned: OwnedCheck,
  { status, output }: Report,
  now: number,
  machine?: StateMachine,
): CheckRecord {
  const { check } = owned;
  const isQuotaTight = machine && isUnderPressure(machine.quotas, keyOfOwner(owned) || nodeKey(owned.node));
  return {
    ...check,
    status,
    output: truncateOutput(output, checksOfOwner(owned).length, isQuotaTight),
    reportedAtMs: now,
    changedAtMs: check.status === status ? check.changedAtMs : now,
  };
}

/**
 * Stores probe results for the checks of one service or node, by check ID. Skips results that bring no news, and those
 * of a definition that has been replaced.
 */
export function storeResults(txn: RecordTxn, owner: Owner, results: ReadonlyMap<string, Report>, now: number): void {
  const before = checksOfOwner(owner);
  const after = before.map((check) => {
    const result = results.get(check.id);
    return result && isSameDefinition(check, result.definition ?? check.definition) && shouldStore(check, result, now)
      ? withResult({ ...owner, check }, result, now, txn.machine)
      : check;
  });
  if (after.some((check, at) => check !== before[at])) setChecks(txn, owner, after, now);
}

export function isSameDefinition(check: CheckRecord, definition: CheckRecord['definition']): boolean {
  return JSON.stringify(check.definition) === JSON.stringify(definition);
}

/** As in Consul's agent, a redefined check keeps the last result of the check with the same ID. */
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

/**
 * Replaces all checks of a service or node.
 * @param maxBytes the record size limit; undefined for check results and removals, which are never rejected
 */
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
  reconcileChecks(txn, owner.node, { owner: key, checks: checksOfOwner(owner) }, { owner: key, checks }, now);
}

/**
 * Updates the records that depend on a list of checks. Call this after writing the owner's record, and do not write any
 * record that was read before the call. A check counts as unchanged if both lists contain the same object.
 */
export function reconcileChecks(txn: RecordTxn, node: string, before: Owned, after: Owned, now: number): void {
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
    // No session can depend on a new check, unless it is the default check (`serfHealth`).
    const mayHaveSessions = check.id === nodeAlive || txn.get(checkKey(node, check.id)) !== undefined;
    takeOver(txn, node, check.id, after.owner, now);
    const ttlMs = check.definition?.ttlMs;
    if (ttlMs === undefined || check.status === 'critical') deleteTtl(txn, ttlKey(node, check.id));
    else restartTtl(txn, node, check.id, ttlMs);
    if (check.status === 'critical' && mayHaveSessions) lost.push(check.id);
  }
  endSessionsOn(txn, node, lost);
}

/** Restarts a check's TTL. The check turns critical unless it is updated again within `ttlMs`. */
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

/**
 * Moves a check ID to a new owner. Each ID belongs to one service on the node or to the node itself, and dependent
 * sessions follow the ID.
 */
function takeOver(txn: RecordTxn, node: string, id: string, owner: Key | '', now: number): void {
  const index = checkKey(node, id);
  if (pointsTo(txn, index, owner)) return;
  const previous = findCheck(txn, node, id);
  if (previous) storeChecks(txn, previous, othersAt(previous), now);
  pointTo(txn, index, owner);
}

function othersAt(owned: OwnedCheck): readonly CheckRecord[] {
  return checksOfOwner(owned).filter(({ id }) => id !== owned.check.id);
}

function storeChecks(txn: RecordTxn, owner: Owner, checks: readonly CheckRecord[], now: number): void {
  if ('nodeRecord' in owner) putNode(txn, { ...owner.nodeRecord, checks }, now);
  else {
    const { key, json } = owner.registration;
    txn.update(key, { ...json, agent: { ...json.agent, checks } }, now);
  }
}

/**
 * Deletes the index records that still point to a service or node for checks that it no longer has. They are found by
 * scanning, because a check with an invalid ID is indexed under a different ID.
 */
function deleteStrayCheckIndexes(txn: RecordTxn, node: string, owner: Key | '', kept: ReadonlySet<string>): void {
  const needed = new Set([...kept].map((id) => checkKey(node, id)));
  for (const { key } of recordsIn(txn.machine, checksOf(node)))
    if (!needed.has(key) && pointsTo(txn, key, owner)) deleteIndex(txn, key);
}
