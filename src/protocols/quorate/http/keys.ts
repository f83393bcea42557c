import { type Key, keyBytes, keyOf, NO_LEASE } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { current, previous } from '../../../core/machine/kv/range-query.js';
import { isReserved } from '../../../core/machine/kv/reserved.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { publicValue } from '../../../core/model/check-secrets.js';
import { companionOf, parseItemRecord } from '../../../core/model/consul-item.js';
import { itemRoot, lockRoot } from '../../../core/model/consul-keys.js';
import { need } from '../../../core/model/grant.js';
import { grantText } from '../../../core/model/grant-text.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { Call } from '../../../server/call/call.js';
import type { Calls } from '../../../server/call/calls.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { keysBelow, readBack, readEachKey, walkKeys } from '../../../server/paging/walk.js';
import type { AuditEntry } from '../../../wire/http/access.js';
import type { KeyDetails, KeyValue } from '../../../wire/http/keys.js';
import type { Input, Output } from '../../../wire/http/routes.js';
import { keyService } from '../../../wire/proto/gen/quorate.js';
import { keyNotFound, whyReadOnly } from '../keys/raw-key.js';
import { onDeleteKeys, onPutKey } from '../keys/writes.js';
import { KeyWriters } from './audit.js';
import { bytesFrom, bytesJson, cursorOf, defaultPageSize, leaseJson, readOf, tokenOf, written } from './fields.js';
import { json, native, type RouteHandlers } from './router.js';

/** Value truncation limits for key listings and for a key's earlier versions. */
const listedBytes = 256;
const earlierBytes = 4_096;
const maxEarlierVersions = 20;

export function keyRoutes(calls: Calls) {
  const writers = new KeyWriters(calls);
  return {
    'GET /keys': json(onList),
    'GET /key': json((input, call) => {
      const key = keyFrom(input.key, input.hex, 'key');
      call.require(need.keys('read', key));
      call.read(readOf(input), (machine) => replyWithDetails(call, machine, key, writers));
    }),
    'PUT /key': native(
      keyService.put,
      onPutKey,
      ({ key, hex, value, ...rest }) => ({
        ...rest,
        key: keyBytes(keyFrom(key, hex, 'key')),
        value: bytesFrom(value, 'value'),
      }),
      written,
    ),
    'DELETE /key': native(
      keyService.delete,
      onDeleteKeys,
      ({ key, hex, ...rest }) => ({ ...rest, key: keyBytes(keyFrom(key, hex, 'key')) }),
      written,
    ),
    'DELETE /keys': native(
      keyService.delete,
      onDeleteKeys,
      ({ prefix, hex, ...rest }) => ({ ...rest, prefix: keyBytes(keyFrom(prefix, hex, 'prefix')) }),
      (response) => ({ ...written(response), deleted: response.deleted, more: response.more }),
    ),
  } satisfies Partial<RouteHandlers>;
}

function onList(input: Input<'GET /keys'>, call: UnaryCall<Output<'GET /keys'>>): void {
  const wanted = keysBelow(keyFrom(input.prefix ?? '', input.hex, 'prefix'), cursorOf(input.pageToken));
  call.require(need.status);
  const page = new KeyPage(input);
  const read = (key: Key, machine: StateMachine): KeyValue | undefined => {
    const version = current(machine, key);
    return version && keyValueOf(machine, version, listedBytes);
  };
  call.read(readOf(input), ({ revision }) =>
    walkKeys(call, call.rights.readableKeys.intersection(wanted), page.visit, (isComplete) => {
      const count = isComplete && !input.pageToken ? page.count : undefined;
      readEachKey(call, page.keys, read, (keys) => call.reply({ revision, keys, count, nextPageToken: page.next }));
    }),
  );
}

/** Collects the keys of one page. The first page keeps scanning to count the remaining keys. */
class KeyPage {
  readonly keys: Key[] = [];
  count = 0;
  next: string | undefined;
  private seen = 0;
  private bytes = 0;
  private last = '';

  constructor(private readonly input: Input<'GET /keys'>) {}

  readonly visit = (key: Key, machine: StateMachine): boolean => {
    const { leased, limit = defaultPageSize, pageToken } = this.input;
    const isScanLimitReached = ++this.seen > limits.keysCounted;
    const matches = leased === undefined || leased === (machine.leaseOf(key) !== NO_LEASE);
    const isFull = this.keys.length === limit || this.bytes > limits.pageBytes;
    if (isScanLimitReached || (matches && isFull)) this.next ??= tokenOf(separator(this.last, key));
    else if (matches) {
      this.keys.push(key);
      this.bytes += key.length;
    }
    if (matches) this.count++;
    this.last = key;
    return !isScanLimitReached && !(pageToken && this.next);
  };
}

/** Returns the shortest prefix of `key` that sorts after the previous key. A full key may be too long for a URL. */
function separator(before: string, key: Key): string {
  let common = 0;
  while (common < before.length && before[common] === key[common]) common++;
  return key.slice(0, common + 1);
}

function replyWithDetails(call: Call<KeyDetails>, machine: StateMachine, key: Key, writers: KeyWriters): void {
  const { revision } = machine;
  const compactedRevision = machine.compactedIn(key);
  const stored = current(machine, key);
  if (!stored) throw keyNotFound(machine, key);
  const newest = keyValueOf(machine, stored, publicValue(stored).length);
  const facts = { ...accessTo(call, key), consul: consulFieldsOf(machine, stored) };
  const before = (later: KeyValue, now: StateMachine): KeyValue | undefined => {
    const version = previous(now, key, later.revision);
    return version && keyValueOf(now, version, earlierBytes);
  };
  readBack(call, newest, 1 + maxEarlierVersions, before, (all) => {
    const reply = (writes: AuditEntry[]): void =>
      call.reply({ revision, compactedRevision, current: newest, ...facts, earlier: all.slice(1), writes });
    if (call.rights.allows(need.audit))
      call.after(
        writers.of(
          key,
          all.map((each) => each.revision),
        ),
        reply,
      );
    else reply([]);
  });
}

/** A key under a Consul mount cannot be changed, but deleting it clears the `mount` alarm. */
function accessTo({ machine, rights }: Call<KeyDetails>, key: Key): Pick<KeyDetails, 'readOnly' | 'mayDelete'> {
  const write = need.keys('write', key);
  const isAllowed = rights.allows(write);
  const denial = isAllowed ? undefined : `you do not have the permission "${grantText(write)}"`;
  return { readOnly: whyReadOnly(machine, key) ?? denial, mayDelete: isAllowed && !isReserved(key) };
}

function consulFieldsOf(machine: StateMachine, stored: KeyVersion): KeyDetails['consul'] {
  const [item, lock] = [itemRoot, lockRoot].map((root) =>
    companionOf(stored, current(machine, (root + stored.key) as Key)),
  );
  return item && { flags: parseItemRecord(item).flags, locked: lock !== undefined };
}

function keyValueOf(machine: StateMachine, stored: KeyVersion, maxBytes: number): KeyValue {
  const { key, version, createRevision, modRevision, lease } = stored;
  const value = publicValue(stored);
  return {
    key: bytesJson(keyBytes(key)),
    value: bytesJson(value, maxBytes),
    size: value.length,
    cut: value.length > maxBytes,
    version,
    createRevision,
    revision: modRevision,
    lease: leaseJson(machine, lease),
  };
}

function keyFrom(text: string, isHex: boolean | undefined, field: string): Key {
  return keyOf(bytesFrom(isHex ? { hex: text } : { text }, field));
}
