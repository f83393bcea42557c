/** Consul's atomic transactions (https://developer.hashicorp.com/consul/api-docs/txn). */

import * as z from 'zod';
import { keyBytes } from '../../../base/ids.js';
import { processMemory } from '../../../base/memory/process-memory.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { ReadFilter } from '../../../core/model/read-filter.js';
import { consulError } from '../../../foreign/consul/error.js';
import { decodeBody, listOf, struct, text } from '../../../foreign/consul/json-body.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import type { ConsulRequest } from '../http/request.js';
import { type Item, Items, itemJson } from '../kv/items.js';
import { flagsIn, matchesCas, toDeleteBelow } from '../kv/kv.js';
import { toListBelow } from '../kv/kv-list.js';
import { MountedDocuments } from '../kv/mounted-documents.js';
import { mountAt, mountsUnder, readOnlyMessage } from '../kv/mounts.js';
import { keyNamed } from '../names.js';
import { filteredHeader } from '../queries/filtered.js';
import type { Endpoints } from '../router.js';
import { requireUse } from '../sessions/session-permissions.js';
import { checkSessionId, sessionIn } from '../sessions/sessions.js';
import { CatalogOperations, checkOperation, nodeOperation, serviceOperation } from './txn-catalog.js';
import { Failure, indexField, type Result } from './txn-operation.js';
import { missingReadPermission, toRead, unlessAllFiltered } from './txn-reads.js';

export const txnEndpoints: Endpoints = { txn: { PUT: onTxn } };

const maxOperations = 128;

/** The overhead of one result, beyond its key and value. */
const resultOverheadBytes = 100;

const kvOperation = struct({
  Verb: text,
  Key: text,
  Value: text,
  Flags: z.union([z.string(), z.int().transform(String)], 'expected an unsigned 64-bit integer'),
  Index: indexField,
  Session: text,
});
const operationBody = struct({
  KV: kvOperation,
  Node: nodeOperation,
  Service: serviceOperation,
  Check: checkOperation,
});
const txnBody = listOf(operationBody, (count) => {
  if (count > maxOperations)
    throw consulError(413, `Transaction contains too many operations (${count} > ${maxOperations})`);
});

type KvOperation = z.output<typeof kvOperation>;
type Operation = z.output<typeof operationBody>;

/** Flags too large for a JavaScript number are quoted before the body is parsed. */
const largeFlags = /"(flags)"\s*:\s*(\d{16,20})(?=\s*[,}])/gi;

function onTxn(request: ConsulRequest): void {
  const operations = decodeBody(request.body.toString().replace(largeFlags, '"$1":"$2"'), txnBody);
  unlessAllFiltered(request, operations, () => runTxn(request, operations));
}

function runTxn(request: ConsulRequest, operations: readonly Operation[]): void {
  request.call.caller.requireAtLeast(need.status);
  transact(
    request.call,
    (txn) => {
      const run = new Run(txn, request);
      const results: Result[] = [];
      const errors: { readonly OpIndex: number; readonly What: string }[] = [];
      for (const [at, operation] of operations.entries()) {
        try {
          for (const result of run.run(operation)) results.push(result);
        } catch (thrown) {
          if (!(thrown instanceof Failure)) throw thrown;
          errors.push({ OpIndex: at, What: thrown.message });
        }
      }
      if (errors.length > 0) txn.abandon();
      return { results, errors };
    },
    ({ results, errors }, revision) => {
      if (errors.length > 0) return request.replyText(JSON.stringify({ Results: null, Errors: errors }), {}, 409);
      const readable = new ReadFilter(request.call.permissions);
      const shown = results.flatMap((result) => result(revision, readable) ?? []);
      request.replyText(`{"Results":[${shown.join(',')}],"Errors":null}`, filteredHeader(request, readable));
    },
  );
}

class Run {
  private readonly items: Items;
  private readonly catalog: CatalogOperations;
  private resultBytes = 0;

  constructor(
    private readonly txn: RecordTxn,
    private readonly request: ConsulRequest,
  ) {
    this.items = new Items(txn);
    this.catalog = new CatalogOperations(request, txn);
  }

  run({ KV: kv, Node: node, Service: service, Check: check }: Operation): readonly Result[] {
    const lacked = missingReadPermission(this.request, kv);
    if (lacked) return [filteredResult(lacked)];
    if (kv) return this.onKey(kv);
    if (node) return this.catalog.onNode(node);
    if (service) return this.catalog.onService(service);
    if (check) return this.catalog.onCheck(check);
    throw consulError(400, 'Each txn operation must have one of the fields KV, Node, Service or Check');
  }

  private onKey({
    Verb: verb = '',
    Key: name = '',
    Value = '',
    Flags = '',
    Index: index = 0,
    Session = '',
  }: KvOperation): readonly Result[] {
    const fail = (reason: string) => new Failure(reason);
    if (name === '') throw fail('Must provide key');
    const key = keyNamed(name);
    const { call } = this.request;
    call.require(...needsOf(this.request, verb, name));
    const readOnly = /^(?:get|check)\b/.test(verb)
      ? undefined
      : readOnlyMessage(this.request, name, verb === 'delete-tree');
    if (readOnly) throw fail(readOnly);
    const value = bytesOf(Value);
    const flags = flagsIn(Flags);
    const { items, txn } = this;
    const known = (): Item => {
      const item = this.get(name);
      if (!item) throw fail(`key "${name}" doesn't exist`);
      return item;
    };
    const checkIndex = (): void => {
      const item = this.get(name);
      if (matchesCas(txn.machine, item, index)) return;
      throw fail(
        verb === 'check-index' && !item
          ? `key "${name}" doesn't exist`
          : `failed to ${verb === 'delete-cas' ? 'delete ' : 'set '}key "${name}", index is stale`,
      );
    };
    const written = (): readonly Result[] => [resultOf(known(), false)];
    switch (verb) {
      case 'set':
        items.set(key, { value, flags });
        return written();
      case 'cas':
        checkIndex();
        items.set(key, { value, flags });
        return written();
      case 'lock': {
        if (Session === '') throw fail('missing session');
        const session = sessionIn(txn, checkSessionId(Session));
        if (!session) throw fail(`failed to lock key "${name}", invalid session "${Session}"`);
        requireUse(call, session);
        if (!items.lock(key, value, flags, session)) throw fail(`failed to lock key "${name}", lock is already held`);
        return written();
      }
      case 'unlock':
        if (items.unlock(key, value, flags, checkSessionId(Session))) return written();
        throw fail(`failed to unlock key "${name}", lock isn't held, or is held by another session`);
      case 'get':
        return [resultOf(this.counted(known()), true)];
      case 'get-or-empty': {
        const item = this.get(name);
        if (item) return [resultOf(this.counted(item), true)];
        return [
          () =>
            `{"KV":{"LockIndex":0,"Key":${JSON.stringify(name)},"Flags":0,"Value":null,"CreateIndex":0,"ModifyIndex":0}}`,
        ];
      }
      case 'get-tree':
        return this.list(name).map((item) =>
          resultIfReadable(item, toRead(this.request, keyBytes(item.key).toString())),
        );
      case 'check-index':
        checkIndex();
        return written();
      case 'check-session':
        if (known().session === Session) return written();
        throw fail(
          `failed session check for key "${name}", current session "${known().session ?? ''}" != "${Session}"`,
        );
      case 'check-not-exists':
        if (!this.get(name)) return [];
        throw fail(`key "${name}" exists`);
      case 'delete':
        items.delete(key);
        return [];
      case 'delete-cas':
        if (items.get(key)) checkIndex();
        items.delete(key);
        return [];
      case 'delete-tree':
        for (const item of items.list(name)) items.delete(item.key);
        return [];
      default:
        throw fail(`unknown KV verb "${verb}"`);
    }
  }

  private get(name: string): Item | undefined {
    const mount = mountAt(this.request, name);
    if (!mount) return this.items.get(keyNamed(name));
    return this.read(new MountedDocuments(this.request, mount, name, false))[0];
  }

  private list(prefix: string): readonly Item[] {
    const mounts = mountsUnder(this.request, prefix);
    const raw: Item[] = [];
    for (const item of this.items.list(prefix))
      if (!mounts.some((mount) => item.key.startsWith(mount.prefix))) raw.push(this.counted(item));
    const mounted = mounts.flatMap((mount) => this.read(new MountedDocuments(this.request, mount, prefix, true)));
    return [...raw, ...mounted.map((item) => this.counted(item))].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  private read(documents: MountedDocuments): readonly Item[] {
    for (const range of documents.ranges) this.txn.unchanged(range);
    return documents.read().items;
  }

  private counted(item: Item): Item {
    this.resultBytes += item.key.length + item.value.length + resultOverheadBytes;
    const maxResultBytes = processMemory.budget('consulTxnResultBytes');
    if (this.resultBytes > maxResultBytes)
      throw consulError(
        413,
        `Transaction reads more than ${maxResultBytes} bytes; split it, or use GET /v1/kv/?recurse`,
      );
    return item;
  }
}

function needsOf(request: ConsulRequest, verb: string, name: string): readonly RequiredPermission[] {
  const key = keyNamed(name);
  switch (verb) {
    case 'get':
    case 'get-or-empty':
    case 'check-index':
    case 'check-session':
    case 'check-not-exists':
      return [toRead(request, name)];
    case 'get-tree':
      return [toListBelow(request, name)];
    case 'delete-tree':
      return toDeleteBelow(name);
    case 'lock':
    case 'unlock':
      return [need.keys('write', key), need.session];
    default:
      return [need.keys('write', key)];
  }
}

function bytesOf(base64: string): Buffer {
  if (/^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/.test(base64))
    return Buffer.from(base64, 'base64');
  throw consulError(400, 'Failed to parse body: illegal base64 data');
}

function filteredResult(lacked: RequiredPermission): Result {
  return (_revision, readable) => {
    readable.missing ??= lacked;
    return undefined;
  };
}

function resultIfReadable(item: Item, permission: RequiredPermission): Result {
  const result = resultOf(item, true);
  return (revision, readable) => (readable.shows(permission) ? result(revision, readable) : undefined);
}

function resultOf(item: Item, hasValue: boolean): Result {
  // An entry written by this txn has no index yet, and gets the txn's revision.
  return (revision) => {
    const [createIndex, modifyIndex] = [item.createIndex || revision, item.modifyIndex || revision];
    return `{"KV":${itemJson({ ...item, createIndex, modifyIndex }, hasValue)}}`;
  };
}
