/** Compares the transcripts of two sessions. The newer one may have additional fields. */
import { revision } from '../../../src/base/ids.js';
import { catalog } from '../../../src/core/model/messages/catalog.js';
import { proposalKey } from '../../../src/core/model/proposal.js';
import type { Checks } from '../checks.js';
import { expectCompatible } from '../corrections.js';
import { isRecord, typeOf } from '../difference.js';
import type { Session } from './session.js';

type Noted = Pick<Session, 'transcript'>;

/** Fields that change while the stored data does not. */
const volatile = new Set(['remainingMs', 'lastRenewalTimestamp']);
/** Fields that are present only while the host is busy. */
const loadDependent = new Set(['cpuStarved']);
/** The cluster's revision, the next version numbers, and an instance's history, which is read from old revisions. */
const changedByRestore = new Set(['.body.revision', '.body.compactedRevision', '.body.nextVersion', '.body.history']);
/** Fields whose values programs branch on. */
const stable = new Set(['type', 'reason', 'code', 'state', 'status', 'Status', 'kind', 'health']);

/** For two sessions that read the same data: values must be equal. */
export function expectSameValues(checks: Checks, what: string, before: Noted, after: Noted): Promise<void> {
  return compare(checks, what, before, after, (field) => !volatile.has(field));
}

/** For a session that reads the same data after a restore, which skips ahead and compacts the cluster's revision. */
export function expectRestoredValues(checks: Checks, what: string, before: Noted, after: Noted): Promise<void> {
  const transcript = new Map(afterRestore([...before.transcript], before));
  const restored = {
    transcript: new Map([...after.transcript].map(([request, result]) => [request, withoutRestore(result)])),
  };
  return compare(checks, what, { transcript }, restored, (field) => !volatile.has(field), changedByRestore);
}

/** A restore adds an entry to the timeline, which is listed for every namespace and service. */
function withoutRestore(result: unknown): unknown {
  if (!isRecord(result) || !isRecord(result.body) || !Array.isArray(result.body.changes)) return result;
  const changes = result.body.changes.filter((entry) => !isRecord(entry) || entry.kind !== 'restore');
  return { ...result, body: { ...result.body, changes } };
}

function isScheduledProposal(item: Record<string, unknown>): boolean {
  return item.state === 'WAITING' && 'approvers' in item && Boolean(item.atMs);
}

/** Returns the record keys of the scheduled proposals that appear in a value. */
function scheduledKeysIn(value: unknown): string[] {
  if (isRecord(value) && isScheduledProposal(value))
    return [proposalKey({ namespace: String(value.namespace), id: revision(Number(value.id)) })];
  return isRecord(value) || Array.isArray(value) ? Object.values(value).flatMap(scheduledKeysIn) : [];
}

/**
 * A restore pauses the running releases and holds the scheduled proposals, which rewrites their records.
 * @param session has listed the proposals before the restore
 */
export function afterRestore<Value>(value: Value, session: Noted): Value {
  const held = new Set(scheduledKeysIn([...session.transcript.values()]));
  const isRecordKey = (key: unknown) =>
    typeof key === 'string' && (key.startsWith('/quorate/release/') || held.has(key));
  const visit = (item: unknown): unknown => {
    if (Array.isArray(item))
      return isRecordKey(item[0])
        ? [item[0], ...item.slice(1).map((each) => ({ $type: typeOf(each) }))]
        : item.map(visit);
    if (!isRecord(item)) return item;
    if (isRecord(item.key) && isRecordKey(item.key.text)) return { key: item.key };
    if (isScheduledProposal(item)) return { ...item, why: catalog.heldAfterFork() };
    if (item.state !== 'RUNNING' || !('byGuard' in item))
      return Object.fromEntries(Object.entries(item).map(([field, each]) => [field, visit(each)]));
    const { movedAtMs, movedBy, movedByUser, why, ...unchanged } = item;
    return { ...unchanged, state: 'WAITING' };
  };
  return visit(value) as Value;
}

/** For two runs of the scenario, whose ids and times differ: fields must keep their types. */
export function expectSameShapes(checks: Checks, what: string, before: Noted, after: Noted): Promise<void> {
  return compare(checks, what, before, after, (field) => stable.has(field));
}

async function compare(
  checks: Checks,
  what: string,
  before: Noted,
  after: Noted,
  keepsValue: (field: string) => boolean,
  changedPaths?: ReadonlySet<string>,
): Promise<void> {
  const pattern = (value: unknown, field: string, path = ''): unknown => {
    if (changedPaths?.has(path)) return { $type: typeOf(value) };
    if (Array.isArray(value)) return value.map((item) => pattern(item, field, path));
    if (isRecord(value))
      return Object.fromEntries(
        Object.entries(value)
          .filter(([key]) => !loadDependent.has(key))
          .map(([key, item]) => [key, pattern(item, key, `${path}.${key}`)]),
      );
    return keepsValue(field) ? value : { $type: typeOf(value) };
  };
  for (const [request, result] of before.transcript) {
    const name = `${what}: ${request}`;
    await checks.check(name, () => expectCompatible(name, after.transcript.get(request), pattern(result, '')));
  }
}
