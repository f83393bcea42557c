import { type Key, keyBytes } from '../../../base/ids.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { isUint64 } from '../../../core/model/consul-item.js';
import { isAbandonedRevision } from '../../../core/model/era.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { consulError } from '../../../foreign/consul/error.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import type { ConsulRequest } from '../http/request.js';
import { keyNamed, keysBelow } from '../names.js';
import { type Query, type QueryResult, serveBlockingQuery, serveConsumerQuery } from '../queries/blocking.js';
import { indexOf } from '../queries/blocking-index.js';
import type { Endpoints } from '../router.js';
import { requireUse } from '../sessions/session-permissions.js';
import { checkSessionId, sessionIn } from '../sessions/sessions.js';
import { type Item, Items, itemJson, itemOf, rangesOf } from './items.js';
import { serveList } from './kv-list.js';
import { MountedDocuments } from './mounted-documents.js';
import { mountAt, readOnlyMessage } from './mounts.js';

export const kvEndpoints: Endpoints = { 'kv/': { GET: onGet, PUT: onPut, DELETE: onDelete } };

const notFound = { status: 404, body: '' };

function onGet(request: ConsulRequest): void {
  if (request.has('keys')) onKeys(request);
  else if (request.has('recurse')) onRecurse(request);
  else onOne(request);
}

function onOne(request: ConsulRequest): void {
  const key = keyIn(request);
  const isRaw = request.has('raw');
  const resultOf = (item: Item) => (isRaw ? rawResult(item) : { index: item.modifyIndex, body: `[${itemJson(item)}]` });
  const mount = mountAt(request, request.name);
  if (mount) {
    const document = new MountedDocuments(request, mount, request.name, false);
    request.call.require(document.permission);
    const query: Query = (_machine, found) => {
      const { items, index } = document.read();
      found(items[0] ? resultOf(items[0]) : { index, ...notFound });
    };
    serveConsumerQuery(request, document.ranges, query, (index) => document.track(index));
    return;
  }
  request.call.require(need.keys('read', key));
  serveBlockingQuery(request, rangesOf(key), (machine, found) => {
    const version = currentVersion(machine, key);
    found(version ? resultOf(itemOf(machine, version)) : { index: indexOf(machine, ...rangesOf(key)), ...notFound });
  });
}

function rawResult({ modifyIndex, value }: Item): QueryResult {
  // Prevent stored XSS: a browser must not run a raw value as HTML or script.
  const headers = {
    'content-type': 'text/plain',
    'x-content-type-options': 'nosniff',
    'content-security-policy': 'sandbox',
  };
  return { index: modifyIndex, body: value, headers };
}

function onRecurse(request: ConsulRequest): void {
  serveList(request, { hasValues: true, empty: notFound });
}

function onKeys(request: ConsulRequest): void {
  const { name } = request;
  const separator = request.text('separator') || request.text('seperator');
  serveList(request, {
    hasValues: false,
    empty: name === '' ? { body: '[]' } : notFound,
    jsonOf({ key }) {
      const text = keyBytes(key).toString();
      const end = separator === '' ? -1 : text.indexOf(separator, name.length);
      return JSON.stringify(end < 0 ? text : text.slice(0, end + separator.length));
    },
  });
}

export function toDeleteBelow(prefix: string): readonly RequiredPermission[] {
  return keysBelow(prefix).map(({ key, end }) => need.keys('write', key, end));
}

function keyIn(request: ConsulRequest): Key {
  return keyNamed(request.nameOf('key'));
}

function requireWritable(request: ConsulRequest, isTree = false): void {
  const message = readOnlyMessage(request, request.name, isTree);
  if (message) throw consulError(403, message);
}

function onPut(request: ConsulRequest): void {
  const key = keyIn(request);
  const { call } = request;
  call.require(need.keys('write', key));
  requireWritable(request);
  const modes = ['cas', 'acquire', 'release'].filter((mode) => request.has(mode));
  if (modes.length > 1) {
    const params = new URLSearchParams(call.query);
    params.delete('token');
    throw consulError(400, `Conflicting flags: ${params}`);
  }
  const value = request.body;
  const flags = flagsIn(request.text('flags'));
  const cas = request.has('cas') ? casIn(request) : undefined;
  const holder = request.text('acquire') || request.text('release');
  const session = modes[0] === 'acquire' || modes[0] === 'release' ? checkSessionId(holder) : undefined;
  if (session !== undefined) call.require(need.session);
  const act = (txn: RecordTxn): boolean => {
    const items = new Items(txn);
    if (session !== undefined && modes[0] === 'release') return items.unlock(key, value, flags, session);
    if (session !== undefined) {
      const found = sessionIn(txn, session);
      if (!found) throw consulError(500, `invalid session "${session}"`);
      requireUse(call, found);
      return items.lock(key, value, flags, found);
    }
    if (cas !== undefined && !matchesCas(txn.machine, items.get(key), cas)) return false;
    items.set(key, { value, flags });
    return true;
  };
  transact(call, act, (done) => request.reply(done));
}

function onDelete(request: ConsulRequest): void {
  const { name } = request;
  if (request.has('recurse')) {
    if (request.has('cas')) throw consulError(400, 'Conflicting flags: recurse and cas');
    request.call.require(...toDeleteBelow(name));
    requireWritable(request, true);
    transact(
      request.call,
      (txn) => new Items(txn).deleteTree(name),
      () => request.reply(true),
    );
    return;
  }
  const key = keyIn(request);
  request.call.require(need.keys('write', key));
  requireWritable(request);
  const cas = request.has('cas') ? casIn(request) : undefined;
  transact(
    request.call,
    (txn) => {
      const items = new Items(txn);
      const item = items.get(key);
      // Deleting a missing key succeeds regardless of the CAS index.
      if (cas !== undefined && item && !matchesCas(txn.machine, item, cas)) return false;
      items.delete(key);
      return true;
    },
    (done) => request.reply(done),
  );
}

/**
 * Whether a key matches a check-and-set index, where 0 means that the key must not exist. Releasing a lock raises the
 * key's modify index, but a compaction may have forgotten that release. An index between the key's modify index and the
 * graveyard's horizon is therefore accepted too, unless it belongs to a write that a restore has discarded.
 */
export function matchesCas({ graveyard, era }: StateMachine, item: Item | undefined, index: number): boolean {
  if (!item) return index === 0;
  // A key written earlier in this txn has no index yet.
  if (index === 0 || item.modifyIndex === 0 || isAbandonedRevision(era, index)) return false;
  return item.modifyIndex === index || (index > item.modifyIndex && index < graveyard.horizon);
}

function casIn(request: ConsulRequest): number {
  const text = request.text('cas');
  if (!/^\d+$/.test(text)) throw consulError(400, `Invalid cas: ${JSON.stringify(text)} is not a valid index`);
  return Number(text);
}

/** Parses the `flags` value. It stays a string, because a uint64 may not fit in a JavaScript number. */
export function flagsIn(text: string): string {
  if (text === '') return '0';
  const digits = text.replace(/^0+(?=\d)/, '');
  if (!isUint64(digits)) throw consulError(400, `Invalid flags: ${JSON.stringify(text)}`);
  return digits;
}
