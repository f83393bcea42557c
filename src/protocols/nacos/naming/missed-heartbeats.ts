/**
 * Finds the instances that have missed their heartbeats but whose leases have not expired yet. Nacos lists them as
 * unhealthy. Each member derives this from the replicated lease, so it costs no writes.
 */
import type { Key } from '../../../base/ids.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { Replica } from '../../../replica/types.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import { heartbeatTimes } from './registration.js';

interface Tracked {
  readonly unhealthyAfterMs: number;
  /** The cluster time of the lease's last renewal. */
  renewedAt: number;
  /** The same moment on this member's clock. The cluster clock stands still while nothing is written. */
  renewedAtMs: number;
  isOverdue: boolean;
}

export class MissedHeartbeats {
  private readonly tracked = new Map<Key, Tracked>();

  constructor(
    private readonly replica: Pick<Replica, 'machine'>,
    private readonly onChange: (key: Key) => void,
  ) {}

  /** @param version undefined if the instance is gone or sends no heartbeats */
  set(key: Key, version: KeyVersion | undefined): void {
    if (!version) {
      this.tracked.delete(key);
      return;
    }
    const { unhealthyAfterMs } = heartbeatTimes(readInstance(version).metadata);
    const tracked = { renewedAt: -1, renewedAtMs: 0, isOverdue: false, ...this.tracked.get(key), unhealthyAfterMs };
    this.tracked.set(key, tracked);
    this.update(key, tracked, performance.now());
  }

  isOverdue(key: Key): boolean {
    return this.tracked.get(key)?.isOverdue ?? false;
  }

  /** Checks one instance, or all. */
  check(key?: Key): void {
    const nowMs = performance.now();
    for (const each of key === undefined ? this.tracked.keys() : [key]) {
      const tracked = this.tracked.get(each);
      if (tracked) this.update(each, tracked, nowMs);
    }
  }

  private update(key: Key, tracked: Tracked, nowMs: number): void {
    const { machine } = this.replica;
    const lease = machine.leaseOf(key);
    // An instance that self-preservation keeps has an internal lease, and stays usable.
    const times = lease && machine.isClientLease(lease) ? machine.leaseTimes(lease) : undefined;
    const ageMs = times ? times.ttlMs - times.remainingMs : 0;
    if (machine.clock - ageMs !== tracked.renewedAt) {
      tracked.renewedAt = machine.clock - ageMs;
      tracked.renewedAtMs = nowMs - ageMs;
    }
    const isOverdue = times !== undefined && nowMs - tracked.renewedAtMs > tracked.unhealthyAfterMs;
    if (isOverdue === tracked.isOverdue) return;
    tracked.isOverdue = isOverdue;
    this.onChange(key);
  }
}
