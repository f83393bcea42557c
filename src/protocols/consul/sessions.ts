/**
 * Sessions, by which clients hold keys. A session is a record on a lease of twice its TTL, and with it hangs every lock that it holds: when the lease ends, so do
 * they, on all members alike. Where there is a lock delay a second lease lives on for so long, and keeps others from the keys.
 */

import { randomBytes, randomUUID } from 'node:crypto';
import { type Key, type LeaseId, NO_LEASE, type Principal, type Revision, UNKNOWN_CALLER } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import { rangeQuery } from '../../instances/range-query.js';
import type { LeaseGrantCommand } from '../../machine/commands/lease-grant.js';
import type { Machine } from '../../machine/machine.js';
import { maxDurationMs } from '../../model/agent-record-reader.js';
import { delayRoot, lockRoot, sessionRoot } from '../../model/consul-keys.js';
import type { KeyVersion } from '../../model/key-version.js';
import { printableId, StoredFields } from '../../model/stored-fields.js';
import type { Access } from '../../server/access.js';
import type { RecordTxn } from '../../server/record-txn.js';
import { claimKey, sessionKey } from './names.js';
import { refusal } from './refusal.js';

export interface SessionRecord {
  readonly id: string;
  readonly name: string;
  /** The user who has made it; undefined: a caller without a name. */
  readonly user?: Principal | undefined;
  readonly node: string;
  readonly behavior: 'release' | 'delete';
  /** As it was asked for; '' for one that only ends when it is told to. */
  readonly ttl: string;
  readonly lockDelayMs: number;
  readonly nodeChecks: readonly string[] | null;
  readonly serviceChecks: readonly { readonly ID: string; readonly Namespace?: string }[] | null;
  readonly lease: LeaseId;
  /** That of the lock delay; '': there is none. */
  readonly delayLease: LeaseId;
}

/** A century: some sessions have no end. */
export const foreverMs = 100 * 365 * 86_400_000;
/** No lock delay lasts longer. */
export const mostDelayMs = 60_000;
const everything = { revision: 0 as Revision, limit: 0, keysOnly: false };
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

/** @throws QuorateError 500 for what is no id */
export function checkSessionId(id: string): string {
  if (uuid.test(id)) return id.toLowerCase();
  throw refusal(
    500,
    `invalid session "${id}": UUID must be 36 characters`.replace('invalid session ""', 'missing session id'),
  );
}

export function sessionIn(txn: RecordTxn, id: string): SessionRecord | undefined {
  const version = txn.get(sessionKey(id));
  return version && parseSession(version);
}

/** What asks for a lease of an id that is most likely free; should it not be, what is to hang on it is refused. */
export function leaseGrant(ttlMs: number): LeaseGrantCommand {
  const id = (randomBytes(8).readBigUInt64BE() >> 1n).toString(16) as LeaseId;
  return { kind: 'leaseGrant', id, ttlMs: Math.max(1, Math.ceil(ttlMs)) };
}

/** A new lease, there before anything that is sent after this by the same connection. */
export function newLease(call: Pick<Access, 'replicate' | 'waitUntil'>, ttlMs: number): LeaseId {
  const grant = leaseGrant(ttlMs);
  call.replicate(grant, '', call.waitUntil, () => {});
  return grant.id;
}

/** What hangs on a lease now, other than the session itself. */
export function heldBy(machine: Machine, { lease }: SessionRecord): readonly Key[] {
  return (machine.lease(lease)?.keys ?? []).filter((key) => !key.startsWith(sessionRoot));
}

/**
 * Ends a session: its keys are free, or gone, after the lock delay.
 * @param delayLease a new one of the length of the lock delay
 */
export function endSession(txn: RecordTxn, session: SessionRecord, delayLease: LeaseId): void {
  txn.delete(sessionKey(session.id));
  txn.delete(claimKey(session.id));
  for (const key of heldBy(txn.machine, session)) {
    if (!txn.get(key)) continue;
    txn.delete(key);
    if (key.startsWith(lockRoot) && delayLease !== NO_LEASE)
      txn.put(`${delayRoot}${key.slice(lockRoot.length)}` as Key, session.id, delayLease);
  }
}

/**
 * Ends the sessions that rest on one of these checks of a node, which has failed or is gone; `all`: the node is gone.
 * @param grant a lease of so many milliseconds
 */
export function endSessionsOn(
  txn: RecordTxn,
  node: string,
  checks: readonly string[] | 'all',
  grant: (ttlMs: number) => LeaseId,
): void {
  for (const session of sessionsOn(txn.machine, node)) {
    const restsOn = [...(session.nodeChecks ?? []), ...(session.serviceChecks ?? []).map(({ ID }) => ID)];
    if (!(checks === 'all' || restsOn.some((id) => checks.includes(id)))) continue;
    if (!txn.get(sessionKey(session.id))) continue;
    const delayMs = Math.min(session.lockDelayMs, mostDelayMs);
    endSession(txn, session, delayMs > 0 ? grant(delayMs) : NO_LEASE);
  }
}

export function sessionsOn(machine: Machine, node: string): readonly SessionRecord[] {
  const { items } = machine.range(rangeQuery(allSessions.key, allSessions.end, everything));
  return items.map((version) => parseSession(version)).filter((session) => session.node === node);
}
