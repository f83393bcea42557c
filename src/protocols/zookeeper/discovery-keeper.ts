/**
 * Replicates this member's `zookeeper.discovery` setting. The record lists each member's base paths, and their union is
 * in effect on all members. A rolling restart therefore adds a path with its first member and removes it with its last.
 * It also logs the znodes under those paths that do not become instances.
 */

import { isDeepStrictEqual } from 'node:util';
import { mebibytes } from '../../base/bytes.js';
import type { Boundary } from '../../base/faults.js';
import { isObject, parseObject } from '../../base/json/json-object.js';
import type { Log } from '../../base/log.js';
import type { BasePath } from '../../base/settings/base-paths.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { DISCOVERY_KEY, readBasePaths } from '../../core/machine/znodes/discovery/paths.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { displayText } from '../../core/model/messages/display.js';
import { pathText } from '../../core/model/znode-path.js';
import type { Replica } from '../../replica/types.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';
import { type RecordTxn, transactAsMember } from '../../server/call/record-txn.js';

const checkMs = 1_000;
const checksPerMinute = 60_000 / checkMs;
const maxSkippedPerMinute = 20;

export interface DiscoveryRecord {
  readonly paths: readonly BasePath[];
  /** The settings of the members that have any, by member ID. */
  readonly members: Readonly<Record<string, readonly BasePath[]>>;
}

export class DiscoveryKeeper {
  readonly waitsUntilCurrent = true;
  readonly periodic = { everyMs: checkMs, run: () => this.boundary.attempt('zookeeper.discovery', () => this.check()) };
  private readonly queue = new CommandQueue();
  private readonly boundary: Boundary;
  private isWriting = false;
  private lastOverruled = '';
  private checks = 0;
  /** The check from which to try again after the paths did not fit. The estimate scans keys, so it is rarely repeated. */
  private retryAt = 0;
  /** The warnings about skipped znodes in the current minute. */
  private readonly logged = new Set<string>();

  constructor(
    private readonly replica: Pick<Replica, 'machine' | 'submit' | 'faults' | 'memberId' | 'members' | 'space'>,
    private readonly own: readonly BasePath[],
    private readonly log: Log,
  ) {
    this.boundary = replica.faults.boundary('record-scan', log);
  }

  check(): void {
    const { replica } = this;
    if (this.isWriting) return;
    if (++this.checks % checksPerMinute === 0) this.logged.clear();
    this.warnOfSkipped();
    const stored = readRecord(currentVersion(replica.machine, DISCOVERY_KEY));
    const updated = this.updated(stored);
    if (isDeepStrictEqual(updated, stored)) {
      this.warnIfOverruled(stored);
      return;
    }
    if (this.checks < this.retryAt || !this.fitsQuota(updated)) return;
    this.isWriting = true;
    // After a failure, the next check tries again.
    transactAsMember(
      replica,
      this.queue,
      (txn) => this.write(txn),
      () => {
        this.isWriting = false;
      },
    );
  }

  /** The record is small, but it starts a sweep that every member must apply, whatever memory that takes. */
  private fitsQuota({ paths }: DiscoveryRecord): boolean {
    const { usedBytes, quotaBytes = Number.POSITIVE_INFINITY } = this.replica.space;
    const free = Math.max(0, quotaBytes - usedBytes);
    const bytes = this.replica.machine.bytesToAddBasePaths(paths);
    if (bytes <= free) return true;
    this.retryAt = this.checks + checksPerMinute;
    const message =
      `the change of zookeeper.discovery is not in effect, because it needs ${mebibytes(bytes)} of the memory quota ` +
      `and only ${mebibytes(free)} is free: delete unneeded data, or give the members more memory or a higher quota`;
    this.log.warn({}, message);
    return false;
  }

  private write(txn: RecordTxn): void {
    const record = this.updated(readRecord(txn.get(DISCOVERY_KEY)));
    if (record.paths.length > 0) txn.put(DISCOVERY_KEY, JSON.stringify(record));
    else txn.delete(DISCOVERY_KEY);
  }

  /** Where settings conflict, the one in effect stays for as long as any member has it. */
  private updated(stored: DiscoveryRecord): DiscoveryRecord {
    const { memberId, members } = this.replica;
    const entries = members
      .map(({ id }) => [id, id === memberId ? this.own : (stored.members[id] ?? [])] as const)
      .filter(([, paths]) => paths.length > 0);
    const wanted = entries.toSorted(([a], [b]) => a - b).flatMap(([, paths]) => paths);
    const kept = stored.paths.filter((base) => includes(wanted, base));
    return { paths: readBasePaths([...kept, ...wanted]), members: Object.fromEntries(entries) };
  }

  private warnOfSkipped(): void {
    const { logged } = this;
    for (const [path, reason] of this.replica.machine.takeSkippedZnodes()) {
      const message =
        logged.size < maxSkippedPerMinute
          ? `the znode ${pathText(path)} is not in the service registry: ${displayText(reason)}`
          : `more znodes may be missing from the service registry; only ${maxSkippedPerMinute} are logged per minute`;
      if (!logged.has(message)) this.log.warn({}, message);
      logged.add(message);
    }
  }

  private warnIfOverruled({ paths }: DiscoveryRecord): void {
    const overruled = this.own.flatMap((base) => (includes(paths, base) ? [] : base.path)).join(', ');
    if (overruled === this.lastOverruled) return;
    this.lastOverruled = overruled;
    if (overruled === '') return;
    const message =
      `this member's zookeeper.discovery entry for ${overruled} is not in effect, because another member has a ` +
      'conflicting one: give all members the same setting';
    this.log.warn({}, message);
  }
}

function includes(paths: readonly BasePath[], base: BasePath): boolean {
  return paths.some((each) => isDeepStrictEqual(each, base));
}

function readRecord(version: KeyVersion | undefined): DiscoveryRecord {
  const { paths, members } = (version && parseObject(version.value)) ?? {};
  const entries = Object.entries(isObject(members) ? members : {});
  return {
    paths: readBasePaths(paths),
    members: Object.fromEntries(entries.map(([id, list]) => [id, readBasePaths(list)])),
  };
}
