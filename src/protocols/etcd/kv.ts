/** Implements the `etcdserverpb.KV` service. */

import { revision as revisionOf } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { restrictRange, restrictTxn } from '../../core/machine/auth/key-permissions.js';
import { isReadOnly } from '../../core/machine/commands/txn.js';
import { sizeOf } from '../../core/machine/kv/range.js';
import type { TxnCommand } from '../../core/machine/types.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { instancePermission } from '../../core/model/instance-permission.js';
import { REGISTRY_ROOT } from '../../core/model/registry-keys.js';
import { staleRead } from '../../server/call/call.js';
import { checkResponseSize } from '../../server/call/response-size.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import {
  type DeleteRangeRequest,
  type DeleteRangeResponseIn,
  kvService,
  type PutRequest,
  type PutResponseIn,
  type RangeRequest,
  type RangeResponseIn,
  type TxnRequest,
  type TxnResponseIn,
} from '../../wire/proto/gen/etcd.js';
import { onCompact } from './compact.js';
import { encodeGetResponse, encodePutResponse, RangeResponseEncoder } from './fast-responses.js';
import { etcdHeader } from './header.js';
import { checkDeleteSize, checkPutSize, checkTxnSize } from './kv-size.js';
import { deleteCommandOf, deleteResponseOf, putCommandOf, putResponseOf } from './put.js';
import { rangeQueryOf } from './range.js';
import { readRange } from './range-pages.js';
import { streamRange } from './range-stream.js';
import { isSerializable, txnCommandOf } from './txn.js';
import { readTxn } from './txn-read.js';
import { encodeTxnResponse } from './txn-response.js';

const newest = revisionOf(0);
/**
 * Permissions are checked in batches, because nested txns can have more ranges than a function call can have arguments.
 */
const permissionBatchSize = 10_000;

export function serveKv(table: Handlers): void {
  table.unary(kvService.range, onRange);
  table.serverStream(kvService.rangeStream, streamRange);
  table.unary(kvService.put, onPut);
  table.unary(kvService.deleteRange, onDeleteRange);
  table.unary(kvService.txn, onTxn);
  table.unary(kvService.compact, onCompact);
}

function onRange(request: RangeRequest, call: UnaryCall<RangeResponseIn>): void {
  const requested = rangeQueryOf(request);
  const query = requested.revision < 0 ? { ...requested, revision: newest } : requested;
  call.require(need.keys('read', query.key, query.end));
  // Even a serializable read waits if it asks for a revision that this member has not applied yet. etcd clients read
  // several keys at one revision, from any member.
  const isApplied = query.revision <= call.revision;
  call.readAt(request.serializable && isApplied ? staleRead : undefined, (machine) => {
    const allowed = restrictRange(call.permissions, query);
    if (allowed.end === undefined) {
      call.replyEncoded(encodeGetResponse(machine.range(allowed), call.replica, machine.revision));
      return;
    }
    readRange(call, machine, allowed, (result, revision) => {
      const encoder = new RangeResponseEncoder(result, call.replica, revision);
      return () => {
        const bytes = encoder.next();
        if (bytes) call.replyEncoded(bytes);
        return bytes !== undefined;
      };
    });
  });
}

function onPut(request: PutRequest, call: UnaryCall<PutResponseIn>): void {
  const command = putCommandOf(request);
  checkPutSize(request);
  call.executeOrFail(command, '', 'put', (result, revision) => {
    if (result.previous) call.reply(putResponseOf(result, etcdHeader(call.replica, revision)));
    else call.replyEncoded(encodePutResponse(call.replica, revision));
  });
}

function onDeleteRange(request: DeleteRangeRequest, call: UnaryCall<DeleteRangeResponseIn>): void {
  const command = deleteCommandOf(request);
  checkDeleteSize(request);
  call.executeOrFail(command, '', 'deleteRange', (result, revision) => {
    // Checked first, because encoding would copy the values. The list is incomplete if it is too large.
    checkResponseSize(
      result.previous.reduce((sum, each) => sum + sizeOf(each), 0),
      processMemory.budget('etcdResponseBytes'),
    );
    call.reply(deleteResponseOf(result, etcdHeader(call.replica, revision)));
  });
}

function onTxn(request: TxnRequest, call: UnaryCall<TxnResponseIn>): void {
  const command = txnCommandOf(request);
  requireValueCompares(call, command);
  if (isReadOnly(command)) {
    requireReads(call, command);
    call.readAt(isSerializable(request) ? staleRead : undefined, () =>
      call.inSteps(readTxn(call, restrictTxn(call.permissions, command)), ([result, revision]) =>
        call.replyEncoded(encodeTxnResponse(result, call.replica, revision)),
      ),
    );
    return;
  }
  checkTxnSize(request);
  call.executeOrFail(command, '', 'txn', (result, revision) => {
    call.replyEncoded(encodeTxnResponse(result, call.replica, revision));
  });
}

/**
 * Authorizes value comparisons on instances, which could otherwise reveal the secrets in their health checks byte by
 * byte.
 */
function requireValueCompares(call: UnaryCall<TxnResponseIn>, { compares, success, failure }: TxnCommand): void {
  for (const { key, end, target } of compares)
    if (target.kind === 'value' && key.startsWith(REGISTRY_ROOT))
      call.require(end === undefined ? instancePermission('register', key) : need.admin);
  for (const branch of [success, failure])
    for (const operation of branch) if (operation.kind === 'txn') requireValueCompares(call, operation);
}

function requireReads(call: UnaryCall<TxnResponseIn>, txn: TxnCommand): void {
  const needs = readsOf(txn);
  if (needs.length === 0) call.require(need.status);
  for (let at = 0; at < needs.length; at += permissionBatchSize)
    call.require(...needs.slice(at, at + permissionBatchSize));
}

/** Collects the read permissions that a txn needs. As in etcd, both branches count. */
function readsOf({ compares, success, failure }: TxnCommand, needs: RequiredPermission[] = []): RequiredPermission[] {
  for (const { key, end } of compares) needs.push(need.keys('read', key, end));
  for (const operation of [...success, ...failure]) {
    if (operation.kind === 'txn') readsOf(operation, needs);
    else if (operation.kind === 'range') needs.push(need.keys('read', operation.key, operation.end));
  }
  return needs;
}
