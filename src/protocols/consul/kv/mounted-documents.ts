/** Reads a mount's documents as KV entries, in the versions that the calling host is served. */
import { type Key, keyOfText, NO_LEASE, type Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import { rangeQuery } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { configKey, historyPrefix, parseHistoryKey } from '../../../core/model/config-keys.js';
import type { Consumer } from '../../../core/model/consumer.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import type { Permissions } from '../../../core/model/permissions.js';
import type { ReadFilter } from '../../../core/model/read-filter.js';
import { releasePrefix } from '../../../core/model/releases/release.js';
import { isSecret } from '../../../core/model/secret.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import type { Poller, Pollers } from '../../../server/config/polling/pollers.js';
import { KeyPages, type Span } from '../../../server/paging/key-pages.js';
import { versionFor } from '../../../server/releases/served-version.js';
import type { ConsulRequest, Mount } from '../http/request.js';
import { indexOf } from '../queries/blocking-index.js';
import type { Item } from './items.js';
import { mountedAt, mountRecords } from './mounts.js';

export interface MountedEntries {
  /** Sorted by key. */
  readonly items: Item[];
  /** The blocking index. It never decreases for one host, although a rollback returns it to an older version. */
  readonly index: number;
  /** Whether a document has ever been published or released here. */
  readonly hasHistory: boolean;
}

const historyPage = { keysOnly: true, pageKeys: 1_000, pageBytes: limits.pageBytes };
/** Documents read per step. Each may require a disk read. */
const documentsPerStep = 16;

/** The documents of one mount that a KV name selects. */
export class MountedDocuments {
  /** The document key or key prefix. */
  private readonly key: string;

  /** @param isTree true if `name` is a prefix, which may also be shorter than the mount's */
  constructor(
    private readonly request: ConsulRequest,
    private readonly mount: Mount,
    name: string,
    private readonly isTree: boolean,
  ) {
    this.key = keyOfText(name).slice(mount.prefix.length);
  }

  /** The permission needed to see the document, or any of the documents. */
  get permission(): RequiredPermission {
    const { namespace } = this.mount;
    return this.isTree
      ? need.some(need.documents('read', namespace, this.key))
      : need.document('read', namespace, this.key);
  }

  /** The key ranges that change whenever the result does. */
  get ranges(): KeyRange[] {
    return [this.history, prefixRange(releasePrefix(this.mount.namespace)), mountRecords(this.mount)];
  }

  /** Every publication, deletion and purge changes the history. ':' sorts right after the digits of a version. */
  private get history(): Span {
    const { namespace } = this.mount;
    if (this.isTree) return prefixRange(historyPrefix(namespace, this.key));
    return { key: historyPrefix(namespace, `${this.key}/0`), end: historyPrefix(namespace, `${this.key}/:`) };
  }

  /** Reads in one go. */
  read(readable?: ReadFilter): MountedEntries {
    const steps = this.steps(readable);
    for (;;) {
      const { done, value } = steps.next();
      if (done) return value;
    }
  }

  /** Reads the state at the revision of the first step, and yields whenever other work should get a turn. */
  *steps(readable?: ReadFilter, revision = this.request.call.revision): Generator<void, MountedEntries> {
    const { call } = this.request;
    const { namespace } = this.mount;
    const consumer = consumerOf(this.request);
    const since = mountedAt(call.machine, this.mount);
    // The state may have moved on if this is a later turn.
    let index = Math.max(since, Math.min(indexOf(call.machine, this.history), revision));
    const items: Item[] = [];
    const keys = this.isTree ? yield* this.documentKeys(revision) : [this.key];
    for (const [at, key] of keys.entries()) {
      if (at > 0 && at % documentsPerStep === 0) yield;
      const served = versionFor(call.machine, { namespace, consumer }, key, revision);
      if (!served) continue;
      const modifyIndex = Math.max(since, served.since ?? served.revision);
      index = Math.max(index, modifyIndex);
      if (served.deleted || isSecret(served)) continue;
      if (readable && !readable.shows(need.document('read', namespace, key))) continue;
      if (this.isTree) call.claim.add(served.value.length);
      const createIndex = Math.max(
        since,
        createdAt(call.machine, configKey(namespace, key), revision) ?? served.revision,
      );
      const unlocked = { flags: '0', lockIndex: 0, session: undefined, lease: NO_LEASE };
      items.push({
        key: `${this.mount.prefix}${key}` as Key,
        value: served.value,
        createIndex,
        modifyIndex,
        ...unlocked,
      });
    }
    return { items, index: this.isTree ? index : (items[0]?.modifyIndex ?? index), hasHistory: keys.length > 0 };
  }

  /** Lists the history, because it also has deleted documents and those that exist only in a release. */
  private *documentKeys(revision: Revision): Generator<void, string[]> {
    const keys = new Set<string>();
    const pages = new KeyPages([this.history], revision, historyPage);
    for (;;) {
      for (const version of pages.next(this.request.call.machine)) {
        const key = parseHistoryKey(version.key)?.key;
        if (key?.startsWith(this.key)) keys.add(key);
      }
      if (pages.done) return [...keys].sort();
      yield;
    }
  }

  /**
   * Lists the calling host as a consumer of these documents. Returns no poller if the member has no room for it, in
   * which case the host is still served.
   * @param index the index of the blocking query
   */
  track(index: number): Poller[] {
    const { request, key, isTree } = this;
    const { call } = request;
    const { namespace } = this.mount;
    const poller = call.pollers.track(call, {
      namespace,
      selection: `${isTree ? 'prefix' : 'key'} ${key}`,
      selects: selectorOf(call.pollers, call.permissions, namespace, key, isTree),
      consumer: consumerOf(request),
      cursor: { revision: index },
      isPassive: true,
      ttlMs: limits.consulPollerTtlMs,
    });
    return poller ? [poller] : [];
  }
}

/** A host must not be chosen as a canary, or waited for, because of a document that it cannot see. */
function selectorOf({ host }: Pollers, permissions: Permissions, namespace: string, wanted: string, isTree: boolean) {
  return (key: string): boolean =>
    (isTree ? key.startsWith(wanted) : key === wanted) &&
    !host.machine.secrets.has(namespace, key) &&
    permissions.allows(need.document('read', namespace, key));
}

function consumerOf({ clientHost: { node, address } }: ConsulRequest): Consumer {
  return { name: node, service: '', instance: '', zone: '', version: '', labels: { node, address }, holds: [] };
}

function createdAt(machine: StateMachine, key: Key, revision: Revision): number | undefined {
  const query = rangeQuery(key, `${key}\0` as Key, { revision, limit: 1, keysOnly: true });
  return machine.range(query).items[0]?.createRevision;
}
