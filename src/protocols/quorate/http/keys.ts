import { RangeSet } from '../../../base/collections/range-set.js';
import { type Key, keyBytes, keyOf } from '../../../base/ids.js';
import { ABOVE_ALL_KEYS, RESERVED_BOUND, RESERVED_ROOT } from '../../../base/ranges.js';
import { currentVersion, previousVersion } from '../../../core/machine/kv/range-query.js';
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
import { keyNotFound, readOnlyReason } from '../keys/raw-key.js';
import { onDeleteKeys, onPutKey } from '../keys/writes.js';
import { KeyWriters } from './audit.js';
import { bytesFrom, bytesJson, cursorOf, leaseJson, readOf, written } from './fields.js';
import { KeyPage } from './key-page.js';
import { json, native, type RouteHandlers } from './router.js';

/** Value truncation limits for key listings and for a key's earlier versions. */
const listedBytes = 256;
const earlierBytes = 4_096;
const maxEarlierVersions = 20;
const userKeys = new RangeSet([
  ['', RESERVED_ROOT],
  [RESERVED_BOUND, ABOVE_ALL_KEYS],
]);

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
  const prefix = keyFrom(input.prefix ?? '', input.hex, 'prefix');
  const below = keysBelow(prefix, cursorOf(input.pageToken));
  const wanted = input.internal === false ? below.intersection(userKeys) : below;
  call.require(need.status);
  const page = new KeyPage(input, prefix);
  const read = (key: Key, machine: StateMachine): KeyValue | undefined => {
    const version = currentVersion(machine, key);
    return version && keyValueOf(machine, version, listedBytes);
  };
  call.read(readOf(input), ({ revision }) =>
    walkKeys(call, call.permissions.readableKeys.intersection(wanted), page.visit, (isComplete) => {
      const isCounted = isComplete && !input.pageToken;
      const count = isCounted ? page.count : undefined;
      const folders = input.folders && { folders: page.folders, folderCount: isCounted ? page.folderCount : undefined };
      readEachKey(call, page.keys, read, (keys) =>
        call.reply({ revision, keys, count, ...folders, nextPageToken: page.next }),
      );
    }),
  );
}

function replyWithDetails(call: Call<KeyDetails>, machine: StateMachine, key: Key, writers: KeyWriters): void {
  const { revision } = machine;
  const compactedRevision = machine.compactedIn(key);
  const stored = currentVersion(machine, key);
  if (!stored) throw keyNotFound(machine, key);
  const newest = keyValueOf(machine, stored, publicValue(stored).length);
  const facts = { ...accessTo(call, key), consul: consulFieldsOf(machine, stored) };
  const before = (later: KeyValue, now: StateMachine): KeyValue | undefined => {
    const version = previousVersion(now, key, later.revision);
    return version && keyValueOf(now, version, earlierBytes);
  };
  readBack(call, newest, 1 + maxEarlierVersions, before, (all) => {
    const reply = (writes: AuditEntry[]): void =>
      call.reply({ revision, compactedRevision, current: newest, ...facts, earlier: all.slice(1), writes });
    if (call.permissions.allows(need.audit))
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
function accessTo({ machine, permissions }: Call<KeyDetails>, key: Key): Pick<KeyDetails, 'readOnly' | 'mayDelete'> {
  const write = need.keys('write', key);
  const isAllowed = permissions.allows(write);
  const denial = isAllowed ? undefined : `you do not have the permission "${grantText(write)}"`;
  return { readOnly: readOnlyReason(machine, key) ?? denial, mayDelete: isAllowed && !isReserved(key) };
}

function consulFieldsOf(machine: StateMachine, stored: KeyVersion): KeyDetails['consul'] {
  const [item, lock] = [itemRoot, lockRoot].map((root) =>
    companionOf(stored, currentVersion(machine, (root + stored.key) as Key)),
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
