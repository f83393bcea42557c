/**
 * Consul sessions, which clients use to lock keys. A session is a record attached to a lease of twice its TTL, and so
 * are its locks. They all expire with the lease, identically on every member. If the session has a lock delay, a second
 * lease outlives the first by that delay and keeps others from locking the keys.
 */

import { randomUUID } from 'node:crypto';
import { type Key, type LeaseId, NO_LEASE, type Principal, UNKNOWN_CALLER } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { maxDurationMs } from '../../../core/model/agent-record-reader.js';
import { delayRoot, lockRoot, sessionRoot } from '../../../core/model/consul-keys.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { printableId, StoredFields } from '../../../core/model/stored-fields.js';
import { consulError } from '../../../foreign/consul/error.js';
import type { RecordTxn } from '../../../server/call/record-txn.js';
import { recordsIn } from '../catalog/index-records.js';
import { claimKey, dependentsOn, lastLockKey, sessionKey } from '../names.js';

export interface SessionRecord {
  readonly id: string;
  readonly name: string;
  /** The user who created the session, or undefined if it was created anonymously. */
  readonly user?: Principal | undefined;
  readonly node: string;
  readonly behavior: 'release' | 'delete';
  /** The TTL as the client specified it. It is '' for a session that never expires. */
  readonly ttl: string;
  readonly lockDelayMs: number;
  readonly nodeChecks: readonly string[] | null;
  readonly serviceChecks: readonly { readonly ID: string; readonly Namespace?: string }[] | null;
  readonly lease: LeaseId;
  /** The lease that implements the lock delay, or '' if there is no delay. */
  readonly delayLease: LeaseId;
}

/** Longer lock delays are capped at this value. */
const maxDelayMs = 60_000;
/** The check that a session depends on by default. */
export const nodeAlive = 'serfHealth';
const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

export const allSessions = prefixRange(sessionRoot as Key);

/**
 * Reads a stored session. Invalid fields get their defaults, so the session still holds its locks and can be destroyed.
 * @param problems receives a message for each invalid field
 */
export function parseSession({ key, value, lease }: KeyVersion, problems: string[] = []): SessionRecord {
  const fields = StoredFields.parse(value, problems);
  const isReadable = typeof fields.raw('id') === 'string';
  const user = fields.raw('user');
  const delayLease = fields.raw('delayLease');
  const serviceChecks = fields.raw('serviceChecks') === null ? undefined : fields.objects('serviceChecks');
  return {
    id: key.slice(sessionRoot.length),
    name: fields.text('name') ?? '',
    // If the owner is unreadable, only administrators may use the session.
    user: isPrincipal(user) || (user === undefined && isReadable) ? user : UNKNOWN_CALLER,
    node: fields.requiredText('node') ?? '',
    behavior: fields.raw('behavior') === 'delete' ? 'delete' : 'release',
    ttl: fields.text('ttl') ?? '',
    lockDelayMs: Math.min(maxDurationMs, Math.max(0, fields.number('lockDelayMs') ?? 0)),
    nodeChecks: fields.raw('nodeChecks') === null ? null : (fields.texts('nodeChecks') ?? null),
    serviceChecks:
      serviceChecks?.map((check) => ({
        ID: check.requiredText('ID') ?? printableId(check.raw('ID')),
        Namespace: check.text('Namespace'),
      })) ?? null,
    lease,
    delayLease: isLeaseId(delayLease) ? delayLease : NO_LEASE,
  };
}

function isPrincipal(value: unknown): value is Principal {
  return Number.isSafeInteger(value);
}

function isLeaseId(value: unknown): value is LeaseId {
  return typeof value === 'string' && /^[\da-f]{1,16}$/.test(value);
}

export function newSessionId(): string {
  return randomUUID();
}

/** @throws QuorateError 500 if the ID is not a UUID */
export function checkSessionId(id: string): string {
  if (uuid.test(id)) return id.toLowerCase();
  throw consulError(
    500,
    `invalid session "${id}": UUID must be 36 characters`.replace('invalid session ""', 'missing session id'),
  );
}

export function sessionIn(txn: RecordTxn, id: string): SessionRecord | undefined {
  const version = txn.get(sessionKey(id));
  return version && parseSession(version);
}

/**
 * Stores a new session and creates its leases.
 * @param leaseMs how long the session lives without a renewal
 */
export function createSession(
  txn: RecordTxn,
  session: Omit<SessionRecord, 'lease' | 'delayLease'>,
  leaseMs: number,
): SessionRecord {
  const { id, node, lockDelayMs } = session;
  const delayMs = Math.min(lockDelayMs, maxDelayMs);
  const lease = txn.grant(leaseMs);
  const record: SessionRecord = {
    ...session,
    lease,
    delayLease: delayMs > 0 ? txn.grant(leaseMs + delayMs) : NO_LEASE,
  };
  txn.put(sessionKey(id), JSON.stringify(record), lease);
  if (delayMs > 0) txn.put(claimKey(id), '', record.delayLease);
  if (dependsOnChecks(record)) txn.put(`${dependentsOn(node).key}${id}` as Key, '', lease);
  return record;
}

/** Returns the keys attached to a session's lease, other than the session record itself. */
export function heldBy(machine: StateMachine, { lease }: SessionRecord): readonly Key[] {
  return (machine.lease(lease)?.keys ?? []).filter((key) => !key.startsWith(sessionRoot));
}

/** The maximum number of keys that an ending session releases in one step. More keys take several steps. */
const keysPerStep = 200;
/** The number of records stored for each session, not counting those of its locks. */
const recordsPerSession = 4;

/** Ends a session and releases or deletes its keys. They can be locked again after the lock delay. */
export function endSession(txn: RecordTxn, session: SessionRecord): void {
  const held = heldBy(txn.machine, session);
  let released = 0;
  for (; held.length - released > keysPerStep; released += keysPerStep) {
    const keys = held.slice(released, released + keysPerStep);
    txn.cleanUp(2 * keysPerStep, (step) => releaseKeys(step, session, keys));
  }
  txn.cleanUp(recordsPerSession + 2 * (held.length - released), (step) => {
    if (!step.get(sessionKey(session.id))) return;
    // Reading this key makes the txn retry if the session concurrently acquires another lock.
    step.get(lastLockKey(session.id));
    step.delete(sessionKey(session.id));
    step.delete(claimKey(session.id));
    releaseKeys(step, session, step.keysOn(session.lease));
    step.release(session.lease);
    step.release(session.delayLease);
  });
}

function releaseKeys(txn: RecordTxn, session: SessionRecord, keys: readonly Key[]): void {
  const delayMs = Math.min(session.lockDelayMs, maxDelayMs);
  let delayLease: LeaseId | undefined;
  for (const key of keys) {
    if (key.startsWith(sessionRoot) || txn.get(key)?.lease !== session.lease) continue;
    txn.delete(key);
    if (!key.startsWith(lockRoot) || delayMs === 0) continue;
    delayLease ??= txn.grant(delayMs);
    txn.put(`${delayRoot}${key.slice(lockRoot.length)}` as Key, session.id, delayLease);
  }
}

/**
 * Ends the sessions that depend on any of these critical or removed checks of a node. Pass `all` if the node itself was
 * removed.
 */
export function endSessionsOn(txn: RecordTxn, node: string, checks: readonly string[] | 'all'): void {
  if (checks.length === 0) return;
  const isAll = checks === 'all' || checks.includes(nodeAlive);
  if (isAll) txn.unchanged(allSessions);
  for (const session of isAll ? sessionsOn(txn.machine, node) : dependentSessions(txn, node)) {
    const isAffected = checks === 'all' || checkIdsOf(session).some((id) => checks.includes(id));
    if (isAffected) endSession(txn, session);
  }
}

function checkIdsOf({ nodeChecks, serviceChecks }: SessionRecord): readonly string[] {
  return [...(nodeChecks ?? []), ...(serviceChecks ?? []).map(({ ID }) => ID)];
}

/**
 * Whether a session belongs in the index of dependent sessions. Most sessions use only the default check, which is
 * rarely written, so they are not indexed.
 */
function dependsOnChecks(session: SessionRecord): boolean {
  return checkIdsOf(session).some((id) => id !== nodeAlive);
}

/** Returns the sessions that depend on a node's checks. The txn retries if another one is created concurrently. */
function dependentSessions(txn: RecordTxn, node: string): readonly SessionRecord[] {
  const { machine } = txn;
  const range = dependentsOn(node);
  const indexed = txn.list(range).map(({ key }) => key.slice(range.key.length));
  return [...indexed, ...unindexedSessions(machine).flatMap((each) => (each.node === node ? [each.id] : []))].flatMap(
    (id) => {
      const version = currentVersion(machine, sessionKey(id));
      return version ? [parseSession(version)] : [];
    },
  );
}

const unindexed = new WeakMap<StateMachine, readonly SessionRecord[]>();

/** Returns the dependent sessions that 0.2.0 stored without an index record. No new ones appear, so one scan is enough. */
function unindexedSessions(machine: StateMachine): readonly SessionRecord[] {
  const found =
    unindexed.get(machine) ??
    storedSessions(machine).filter(
      (session) =>
        dependsOnChecks(session) && !currentVersion(machine, `${dependentsOn(session.node).key}${session.id}` as Key),
    );
  unindexed.set(machine, found);
  return found;
}

function storedSessions(machine: StateMachine): readonly SessionRecord[] {
  return recordsIn(machine, allSessions).map((version) => parseSession(version));
}

export function sessionsOn(machine: StateMachine, node: string): readonly SessionRecord[] {
  return storedSessions(machine).filter((session) => session.node === node);
}
