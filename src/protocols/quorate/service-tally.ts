/**
 * Per-service instance counts by status and health. Consumers request them every 30 seconds and counting thousands of
 * instances is slow, so the counts of recently requested services are updated incrementally until they go idle.
 */
import type { Key, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import type { Change } from '../../core/machine/types.js';
import { instanceFromVersion } from '../../core/model/instance.js';
import { healthName, statusName } from '../../core/model/instance-status.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Replica } from '../../replica/types.js';
import type { Watcher, WatchSink } from '../../replica/watch/types.js';
import { Health } from '../../wire/proto/gen/quorate/v1/Health.js';

const suspect = healthName(Health.SUSPECT);

interface Condition {
  /** Status and health names. Undefined if the enum value has no name. */
  readonly status: string | undefined;
  readonly health: string | undefined;
  readonly healthChangedAtMs: number;
}

export class Tally {
  /** Instance counts by status and by health. Zero counts are omitted. */
  readonly statuses: Record<string, number> = {};
  readonly healths: Record<string, number> = {};
  private readonly conditions = new Map<Key, Condition>();
  private selfPreservationSince: number | undefined = 0;

  /** Records the latest version of an instance. */
  add(version: KeyVersion): void {
    const { key, deleted } = version;
    const before = this.conditions.get(key);
    if (before) this.count(before, -1);
    if (deleted) {
      this.conditions.delete(key);
      return;
    }
    const { status, health, healthChangedAtMs } = instanceFromVersion(version);
    const condition = { status: statusName(status), health: healthName(health), healthChangedAtMs };
    this.conditions.set(key, condition);
    this.count(condition, 1);
  }

  /** The time since which self-preservation has kept instances as SUSPECT, or 0 if it is not active. */
  get guardingSinceMs(): number {
    if (this.selfPreservationSince !== undefined) return this.selfPreservationSince;
    let since = Number.POSITIVE_INFINITY;
    for (const { health, healthChangedAtMs } of this.conditions.values())
      if (health === suspect) since = Math.min(since, healthChangedAtMs);
    this.selfPreservationSince = since === Number.POSITIVE_INFINITY ? 0 : since;
    return this.selfPreservationSince;
  }

  private count({ status, health }: Condition, delta: number): void {
    adjustCount(this.statuses, status, delta);
    adjustCount(this.healths, health, delta);
    if (health === suspect) this.selfPreservationSince = undefined;
  }
}

function adjustCount(numbers: Record<string, number>, name: string | undefined, delta: number): void {
  if (name === undefined) return;
  const number = (numbers[name] ?? 0) + delta;
  if (number === 0) delete numbers[name];
  else numbers[name] = number;
}

class WatchedTally implements WatchSink {
  readonly isOwn = true;
  lastUsedAt = performance.now();
  watcher: Watcher | undefined;

  constructor(
    readonly tally: Tally,
    private readonly end: () => void,
  ) {}

  get isIdle(): boolean {
    return performance.now() - this.lastUsedAt > limits.tallyKeptMs;
  }

  onChanges(_revision: number, changes: readonly Change[]): boolean {
    if (this.isIdle) this.end();
    else for (const { current } of changes) this.tally.add(current);
    return true;
  }

  onCompacted(): void {
    this.end();
  }
}

export class ServiceTallies {
  private readonly followed = new Map<Key, WatchedTally>();

  constructor(private readonly replica: Pick<Replica, 'hub' | 'machine'>) {}

  /**
   * Returns the up-to-date counts, or undefined if the caller must count the instances.
   * @param prefix the key prefix of the service's instances
   */
  current(prefix: Key): Tally | undefined {
    const followed = this.followed.get(prefix);
    if (!followed) return undefined;
    followed.lastUsedAt = performance.now();
    const { watcher, tally } = followed;
    return watcher?.live && watcher.deliveredRevision >= this.replica.machine.revision ? tally : undefined;
  }

  /** Caches counts taken at `revision` and keeps them up to date with a watch. */
  follow(prefix: Key, revision: Revision, tally: Tally): void {
    for (const [other, followed] of this.followed) if (followed.isIdle) this.end(other);
    if (this.followed.has(prefix)) return;
    const followed = new WatchedTally(tally, () => this.end(prefix));
    this.followed.set(prefix, followed);
    followed.watcher = this.replica.hub.watch([prefixRange(prefix)], revision, followed);
  }

  private end(prefix: Key): void {
    this.followed.get(prefix)?.watcher?.cancel();
    this.followed.delete(prefix);
  }
}
