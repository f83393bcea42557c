/** The Put and Delete RPCs of `quorate.v1.KeyService`. */

import { RangeSet } from '../../../base/collections/range-set.js';
import { QuorateError } from '../../../base/errors.js';
import { type Key, NO_LEASE } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixEnd, TO_THE_END } from '../../../base/ranges.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { isReserved } from '../../../core/machine/kv/reserved.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { Compare, Operation, TxnCommand, TxnResult } from '../../../core/machine/types.js';
import { companionRoots } from '../../../core/model/consul-keys.js';
import { type Names, namesBelow, need } from '../../../core/model/grant.js';
import { checkRequestId, checkRevision, invalidField } from '../../../core/model/validate.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { walkKeys } from '../../../server/paging/walk.js';
import type {
  DeleteKeysRequest,
  DeleteKeysResponseIn,
  PutKeyRequest,
  PutKeyResponseIn,
  ResponseHeaderIn,
} from '../../../wire/proto/gen/quorate.js';
import {
  checkKey,
  keyNotFound,
  keysWith,
  readOnlyReason,
  reservedText,
  selectionOf,
  shownKey,
  spansOf,
} from './raw-key.js';

type DeleteCall = UnaryCall<DeleteKeysResponseIn>;

/** A put is attempted again if its key gains or loses a lease before the put is applied. */
const maxAttempts = 20;

export function onPutKey(request: PutKeyRequest, call: UnaryCall<PutKeyResponseIn>): void {
  const key = checkKey(request.key);
  const expected = authorize(call, request, key);
  const readOnly = readOnlyReason(call.machine, key);
  if (readOnly) throw new QuorateError('RESERVED_KEY', readOnly);
  const bytes = key.length + request.value.length;
  if (bytes > limits.commandBytes)
    throw new QuorateError(
      'REQUEST_TOO_LARGE',
      `the key and value have ${bytes} bytes; the limit is ${limits.commandBytes}`,
    );
  // Copy the value, because the command may outlive the request's buffer.
  const value = Buffer.from(request.value);
  const attempt = (number: number): void => {
    // Consul's flags and lock and a znode's metadata are separate records, so only the lease needs to be kept.
    const ignoreLease = expected === undefined ? Boolean(call.machine.leaseOf(key)) : expected > 0;
    const put: Operation = { kind: 'put', key, value, lease: NO_LEASE, prevKv: false, ignoreValue: false, ignoreLease };
    const compare = expected !== undefined ? writtenAt(key, expected) : ignoreLease ? exists(key) : hasNoLease(key);
    // A client's retry finds the cached outcome of each attempt in turn, and so stops at the one that succeeded.
    const requestId = number === 1 || request.requestId === '' ? request.requestId : `${request.requestId}\n${number}`;
    commit(call, { compares: [compare], success: [put] }, requestId, ({ succeeded }, header) => {
      if (succeeded) call.reply({ header });
      else if (expected !== undefined) throw mismatch(call.machine, key, expected);
      else if (number < maxAttempts) attempt(number + 1);
      else throw new QuorateError('OVERLOADED', `the lease of key ${shownKey(key)} keeps changing; try again`);
    });
  };
  attempt(1);
}

export function onDeleteKeys(request: DeleteKeysRequest, call: DeleteCall): void {
  const { key, isPrefix } = selectionOf(request);
  if (isPrefix && request.ifRevision !== undefined) throw invalidField('if_revision', 'requires a key, not a prefix');
  if (!isPrefix && request.dryRun) throw invalidField('dry_run', 'requires a prefix, not a key');
  const expected = authorize(call, request, key, isPrefix);
  if (isPrefix)
    call.readAt(undefined, () => (request.dryRun ? count(call, key) : deleteBatch(call, key, request.requestId)));
  else {
    const compares = [exists(key), ...(expected === undefined ? [] : [writtenAt(key, expected)])];
    commit(call, { compares, success: deletesOf({ key }) }, request.requestId, ({ succeeded }, header) => {
      if (succeeded) call.reply({ header, deleted: 1 });
      else if (expected !== undefined && currentVersion(call.machine, key)) throw mismatch(call.machine, key, expected);
      else throw keyNotFound(call.machine, key);
    });
  }
}

/** Validates the common fields and requires the permissions. Returns the revision of a compare-and-swap, if any. */
function authorize<Res extends object>(
  call: UnaryCall<Res>,
  { requestId, ifRevision }: Pick<PutKeyRequest, 'requestId' | 'ifRevision'>,
  key: Key,
  isPrefix = false,
): number | undefined {
  checkRequestId(requestId);
  if (isReserved(key)) throw new QuorateError('RESERVED_KEY', reservedText);
  if (key.length > limits.editedKeyBytes)
    throw new QuorateError('INVALID_KEY', `the key has ${key.length} bytes; the limit is ${limits.editedKeyBytes}`, {
      field: 'key',
    });
  const expected = ifRevision === undefined ? undefined : checkRevision(ifRevision, 'if_revision');
  const names: Names = isPrefix ? namesBelow(key) : { key };
  // As in etcd, a comparison reveals the key's state, so it needs read permission.
  call.require(need.keys(expected === undefined ? 'write' : 'readwrite', names.key, names.end));
  return expected;
}

function count(call: DeleteCall, prefix: Key): void {
  let deleted = 0;
  const reply = (): void => call.reply({ header: headerOf(call.replica, call.revision), deleted });
  walkKeys(call, keysWith(prefix), () => ++deleted > 0, reply);
}

/** Deletes the first keys of a prefix, as many as one revision and one watch message can hold. */
function deleteBatch(call: DeleteCall, prefix: Key, requestId: string): void {
  const all = keysWith(prefix);
  const isRetry = call.machine.hasCachedOutcome(requestId, call.caller.principal);
  let [keys, bytes] = [0, 0];
  let bound: Key | undefined;
  const visit = (key: Key): boolean => {
    const isFull = keys++ >= limits.keysPerDelete || bytes >= limits.pageBytes;
    if (isFull && key.length <= limits.editedKeyBytes) bound = key;
    bytes += key.length;
    return bound === undefined;
  };
  walkKeys(call, all, visit, () => {
    const batch = bound === undefined ? all : all.intersection(new RangeSet([['', bound]]));
    const success = spansOf(batch).flatMap(deletesOf);
    commit(call, { compares: [], success }, requestId, ({ responses }, header) =>
      call.reply({
        header,
        deleted: deletedKeys(responses),
        more: bound !== undefined || (isRetry && hasKeys(call.machine, all)),
      }),
    );
  });
}

/** Deletes raw keys together with their Consul records, as a Consul delete does. A lock delay would outlast the key. */
function deletesOf({ key, end }: Names): Operation[] {
  const under = (root: string): Operation => ({
    kind: 'deleteRange',
    key: (root + key) as Key,
    end: end === TO_THE_END ? prefixEnd(root as Key) : end && ((root + end) as Key),
    prevKv: false,
  });
  return [{ kind: 'deleteRange', key, end, prevKv: false }, ...companionRoots.map(under)];
}

/** Counts the raw keys in the results of `deletesOf`. */
function deletedKeys(responses: TxnResult['responses']): number {
  const ofKeys = responses.filter((_, at) => at % (1 + companionRoots.length) === 0);
  return ofKeys.reduce((sum, each) => sum + (each.kind === 'deleteRange' ? each.deleted : 0), 0);
}

function hasKeys(machine: StateMachine, keys: RangeSet): boolean {
  return spansOf(keys).some(
    (span) => machine.keysAt({ ...span, revision: machine.revision, limit: 1 }).keys.length > 0,
  );
}

function commit<Res extends object>(
  call: UnaryCall<Res>,
  changes: Pick<TxnCommand, 'compares' | 'success'>,
  requestId: string,
  done: (result: TxnResult, header: ResponseHeaderIn) => void,
): void {
  const txn: TxnCommand = { kind: 'txn', ...changes, failure: [], ownsRecords: true, needs: call.caller.needs };
  call.executeOrFail(txn, requestId, 'txn', (result, revision) => done(result, headerOf(call.replica, revision)));
}

function exists(key: Key): Compare {
  return { operator: 'greater', key, end: undefined, target: { kind: 'modRevision', value: 0 } };
}

/** Also holds for a missing key. */
function hasNoLease(key: Key): Compare {
  return { operator: 'equal', key, end: undefined, target: { kind: 'lease', value: NO_LEASE } };
}

function writtenAt(key: Key, revision: number): Compare {
  return { operator: 'equal', key, end: undefined, target: { kind: 'modRevision', value: revision } };
}

function mismatch(machine: StateMachine, key: Key, expected: number): QuorateError {
  const actual = currentVersion(machine, key)?.modRevision ?? 0;
  const state = actual === 0 ? 'does not exist' : `was last written at revision ${actual}`;
  const wanted = expected === 0 ? 'no such key' : `revision ${expected}`;
  return new QuorateError('REVISION_MISMATCH', `key ${shownKey(key)} ${state}, but the request expected ${wanted}`, {
    expected: String(expected),
    actual: String(actual),
  });
}
