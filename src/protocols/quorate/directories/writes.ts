/** Locks a directory and changes what it owns. Every request is idempotent, so none needs a request ID. */

import { isCommitHash } from '../../../base/documents/provenance.js';
import { QuorateError } from '../../../base/errors.js';
import { type Key, revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import { splitNamespace } from '../../../core/model/config-keys.js';
import { allNames, need } from '../../../core/model/grant.js';
import {
  DIRECTORY_LOCK_ROOT,
  DIRECTORY_ROOT,
  type DirectoryLock,
  type DirectoryRecord,
  isTenantKind,
  namespaceOfResource,
  ownerKey,
  ownerRange,
  parseDirectoryLock,
  parseDirectoryRecord,
  parseOwnerKey,
  permissionFor,
} from '../../../core/model/ownership.js';
import {
  checkAtMost,
  checkDirectoryName,
  checkLabel,
  checkNamespace,
  checkNotNegative,
  invalidField,
  shown,
} from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { headerOf } from '../../../server/call/header.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { ownerOf, ownershipKeys } from '../../../server/config/owner.js';
import { walkKeys } from '../../../server/paging/walk.js';
import type * as wire from '../../../wire/proto/gen/quorate.js';

type UpdateCall = UnaryCall<wire.UpdateDirectoryResponseIn>;

const maxDigestLength = 64;
const someDocument = need.some({ kind: 'config', verb: 'write', ...allNames });
const someService = need.some(need.services('manage'));

export function onLock(request: wire.LockDirectoryRequest, call: UnaryCall<wire.LockDirectoryResponseIn>): void {
  const { name, token, renew } = request;
  authorize(request, call);
  const lock = (txn: RecordTxn) => {
    const found = lockOf(txn, name);
    if (found?.token === token) txn.renew(found.lease);
    if (found || renew) return { held: found?.token === token, user: found?.user };
    const user = call.machine.auth.holderOf(call.caller.principal)?.user.name ?? '';
    txn.put(lockKey(name), JSON.stringify({ token, user } satisfies DirectoryLock), txn.grant(limits.directoryLockMs));
    return { held: true, user };
  };
  const submit = () =>
    transact(call, lock, (state, at) => call.reply({ header: headerOf(call.replica, at), ...state }));
  // Otherwise any writer could block another team's pipeline, or plant resources for it to prune.
  const authorizeOwned = (key: Key): boolean => {
    const resource = parseOwnerKey(key);
    const needed = resource?.directory === name && permissionFor('write', resource);
    if (needed && !call.permissions.allows(needed)) call.require(needed);
    return true;
  };
  if (renew) submit();
  else call.readAt(undefined, () => walkKeys(call, ownershipKeys, authorizeOwned, submit));
}

export function onUnlock(request: wire.UnlockDirectoryRequest, call: UpdateCall): void {
  authorize(request, call);
  commit(call, (txn) => {
    const found = lockOf(txn, request.name);
    if (found?.token !== request.token) return;
    txn.delete(lockKey(request.name));
    txn.release(found.lease);
  });
}

export function onUpdate(request: wire.UpdateDirectoryRequest, call: UpdateCall): void {
  const { name: directory, token, claim, disown, takeOver } = request;
  const resources = [...claim, ...disown];
  checkAtMost('claim', resources.length, 'entries', limits.claimsPerUpdate);
  resources.forEach(checkResource);
  if (request.commit) checkCommit(request.commit);
  checkNotNegative(request.settledRevision, 'settled_revision');
  authorize(request, call);
  const changesRecord = Boolean(request.commit) || request.settledRevision > 0;
  if (changesRecord) call.require(call.permissions.allows(someService) ? someService : someDocument);
  call.require(...resources.map((each) => permissionFor('write', each)));
  commit(call, (txn) => {
    if (lockOf(txn, directory)?.token !== token) throw conflict(`the lock of directory ${directory} has expired`);
    for (const resource of claim) claimFor(txn, directory, resource, takeOver);
    for (const { kind, name } of disown) txn.delete(ownerKey({ kind, name, directory }));
    if (changesRecord) updateRecord(txn, call, request);
    else recordPruning(txn, request);
  });
}

function claimFor(
  txn: RecordTxn,
  directory: string,
  { kind, name, digest }: wire.ManagedResource,
  takeOver: boolean,
): void {
  const [record] = txn.list(ownerRange({ kind, name }));
  const owner = record && parseOwnerKey(record.key)?.directory;
  if (owner === directory && digest === '') return;
  if (record && owner !== directory) {
    if (!takeOver) throw conflict(`${kind} ${shown(name)} belongs to directory ${owner}`);
    txn.delete(record.key);
  }
  txn.put(ownerKey({ kind, name, directory }), digest);
}

function updateRecord(txn: RecordTxn, call: Access, request: wire.UpdateDirectoryRequest): void {
  const key = (DIRECTORY_ROOT + request.name) as Key;
  const stored = txn.get(key);
  if (!stored && !call.permissions.isAdmin) {
    const all = { ...prefixRange(DIRECTORY_ROOT as Key), revision: revision(0), limit: limits.directories };
    if (txn.machine.keysAt(all).keys.length >= limits.directories)
      throw invalidField(
        'name',
        `is new, but only an administrator can add more than ${limits.directories} directories`,
      );
  }
  const before = parseDirectoryRecord(stored?.value);
  const { hash, timeMs, repository, branch, path } = request.commit ?? before;
  const settledRevision = Math.min(request.settledRevision, txn.machine.revision) || before.settledRevision;
  txn.put(
    key,
    JSON.stringify({
      hash,
      timeMs,
      repository,
      branch,
      path,
      settledRevision,
      prunedIn: before.prunedIn,
    } satisfies DirectoryRecord),
  );
}

/** Links the record to a namespace, because afterward no ownership record may be left to do that. */
function recordPruning(txn: RecordTxn, { name, disown }: wire.UpdateDirectoryRequest): void {
  const key = (DIRECTORY_ROOT + name) as Key;
  const owned = disown.filter((each) => ownerOf(txn.machine, each) === name);
  const prunedIn = owned.map(namespaceOfResource).findLast((each) => each !== undefined);
  const stored = prunedIn && txn.get(key);
  if (stored)
    txn.put(key, JSON.stringify({ ...parseDirectoryRecord(stored.value), prunedIn } satisfies DirectoryRecord));
}

function commit(call: UpdateCall, plan: (txn: RecordTxn) => void): void {
  transact(call, plan, (_, at) => call.reply({ header: headerOf(call.replica, at) }));
}

function authorize({ name, token }: wire.UnlockDirectoryRequest, call: Access): void {
  checkDirectoryName(name);
  if (token === '') throw invalidField('token', 'is missing');
  checkAtMost('token', token.length, 'characters', limits.nameLength);
  call.require(need.lease);
}

function checkResource({ kind, name, digest }: wire.ManagedResource): void {
  checkAtMost('digest', digest.length, 'characters', maxDigestLength);
  if (!/^[a-z-]{1,32}$/.test(kind)) throw invalidField('kind', `${shown(kind)} must be 1 to 32 lowercase letters`);
  checkAtMost('name', Buffer.byteLength(name), 'bytes', limits.resourceNameBytes);
  if (name === '' || name.includes('\0')) throw invalidField('name', 'must not be empty or contain a zero byte');
  if (isTenantKind(kind)) checkNamespace(splitNamespace(name)?.namespace ?? '');
}

function checkCommit({ hash, timeMs, repository, branch, path }: wire.AppliedCommit): void {
  if (!isCommitHash(hash)) throw invalidField('commit.hash', 'must be 7 to 64 lowercase hex digits');
  checkNotNegative(timeMs, 'commit.time_ms');
  for (const [field, text] of Object.entries({ repository, branch, path })) checkLabel(text, `commit.${field}`);
}

function lockKey(directory: string): Key {
  return (DIRECTORY_LOCK_ROOT + directory) as Key;
}

function lockOf(txn: RecordTxn, directory: string) {
  const record = txn.get(lockKey(directory));
  return record && { ...parseDirectoryLock(record.value), lease: record.lease };
}

function conflict(message: string): QuorateError {
  return new QuorateError('DIRECTORY_CONFLICT', message);
}
