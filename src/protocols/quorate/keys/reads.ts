/** The Get and List RPCs of `quorate.v1.KeyService`. */

import type { Interval } from '../../../base/collections/range-set.js';
import { type Key, keyBytes, keyOf, revision as revisionOf } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixEnd, upperBound } from '../../../base/ranges.js';
import { currentVersion, rangeQuery } from '../../../core/machine/kv/range-query.js';
import { isReserved } from '../../../core/machine/kv/reserved.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { namesBelow, need } from '../../../core/model/grant.js';
import type { Permissions } from '../../../core/model/permissions.js';
import { checkRange } from '../../../core/model/validate.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import type {
  GetKeyRequest,
  GetKeyResponseIn,
  ListKeysRequest,
  ListKeysResponseIn,
  RawKeyIn,
} from '../../../wire/proto/gen/quorate.js';
import { checkKey, keyNotFound, keysWith, rawKeyOf } from './raw-key.js';

const maxPageSize = 1_000;

export function onGetKey(request: GetKeyRequest, call: UnaryCall<GetKeyResponseIn>): void {
  const key = checkKey(request.key);
  call.require(need.keys('read', key));
  call.read(request.read, (machine) => {
    const stored = currentVersion(machine, key);
    if (!stored) throw keyNotFound(machine, key);
    call.reply({ header: headerOf(call.replica, machine.revision), key: rawKeyOf(stored) });
  });
}

export function onListKeys(request: ListKeysRequest, call: UnaryCall<ListKeysResponseIn>): void {
  checkRange(request.limit, 'limit', 1, maxPageSize);
  const prefix = keyOf(request.prefix);
  const { key, end } = namesBelow(prefix);
  const all = need.keys('read', key, end);
  // Access to reserved keys follows from grants on documents and services, which `some` does not consider.
  call.require(isReserved(prefix) ? all : need.some(all));
  const page = new KeyPage(request);
  call.read(request.read, ({ revision }) =>
    call.inTurns((machine) => {
      if (page.readNext(machine, call.permissions)) return false;
      const { keys, folders, nextKey } = page;
      call.reply({ header: headerOf(call.replica, revision), keys, folders, nextKey });
      return true;
    }),
  );
}

/** Reads one entry per step, since each may require a disk read. A folder's keys are skipped, not scanned. */
class KeyPage {
  readonly keys: RawKeyIn[] = [];
  readonly folders: Buffer[] = [];
  nextKey: Buffer | undefined;
  private readonly prefix: Key;
  private readonly separator: Key;
  private from: string;
  private bytes = 0;
  /** The readable ranges that remain, last first, and the permissions that they were computed for. */
  private remaining: { readonly permissions: Permissions; readonly intervals: Interval[] } | undefined;

  constructor(private readonly request: ListKeysRequest) {
    this.prefix = keyOf(request.prefix);
    this.separator = keyOf(request.separator);
    this.from = keyOf(request.startKey);
  }

  /** Returns false once the page is complete. */
  readNext(machine: StateMachine, permissions: Permissions): boolean {
    const key = this.find(machine, permissions);
    if (key === undefined) return false;
    const { limit, keysOnly } = this.request;
    const at = this.separator === '' ? -1 : key.indexOf(this.separator, this.prefix.length);
    const name = at < 0 ? key : (key.slice(0, at + this.separator.length) as Key);
    const next = upperBound(name, at < 0 ? undefined : prefixEnd(name));
    const options = { revision: machine.revision, limit: 1, keysOnly };
    const [stored] = at < 0 ? machine.range(rangeQuery(key, next, options)).items : [];
    const entry = stored && rawKeyOf(stored, !keysOnly);
    const entries = this.keys.length + this.folders.length;
    this.bytes += name.length + (entry?.value?.length ?? 0);
    // The page ends before an entry that would exceed its size, because one value can nearly fill a message.
    if (entries === (limit || maxPageSize) || (entries > 0 && this.bytes > limits.pageBytes)) {
      this.nextKey = keyBytes(name);
      return false;
    }
    if (entry) this.keys.push(entry);
    else this.folders.push(keyBytes(name));
    this.from = next;
    return true;
  }

  /** Returns the first readable key at or after `from`. */
  private find(machine: StateMachine, permissions: Permissions): Key | undefined {
    if (this.remaining?.permissions !== permissions) {
      const readable = permissions.readableKeys.intersection(keysWith(this.prefix, this.from));
      this.remaining = { permissions, intervals: readable.intervals.toReversed() };
    }
    const { intervals } = this.remaining;
    for (let range = intervals.at(-1); range; intervals.pop(), range = intervals.at(-1)) {
      const [key, end] = [(range[0] > this.from ? range[0] : this.from) as Key, range[1] as Key];
      const [found] = key < end ? machine.keysAt({ key, end, revision: revisionOf(0), limit: 1 }).keys : [];
      if (found !== undefined) return found;
    }
    return undefined;
  }
}
