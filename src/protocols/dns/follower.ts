/** Keeps the DNS names of all services in sync with the service index. */

import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Replica } from '../../replica/types.js';
import type { Freshness } from '../../server/call/freshness.js';
import type { IndexedService } from '../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../server/registry/instance-row.js';
import type { IndexFeed, IndexListener, ServiceIndex } from '../../server/registry/service-index.js';
import { ConsulDirectory } from './consul/directory.js';
import { Directory } from './directory.js';

/** Timeout of one read barrier attempt, and the delay before the next. */
const confirmMs = 5_000;
const pauseMs = 500;
const lagPollMs = 5;

interface Waiter {
  readonly revision: number;
  readonly endMs: number;
  readonly resolve: () => void;
}

export class RegistryFollower implements IndexListener {
  readonly task = 'dns';
  private readonly all: Directory;
  readonly consul: ConsulDirectory;
  private complete = false;
  private confirmed = false;
  private stopped = false;
  private cancel: () => void = () => {};
  private readonly feed: IndexFeed;
  /** In order of arrival, which is also the order of their revisions and deadlines. */
  private readonly waiters: Waiter[] = [];

  constructor(
    private readonly replica: Pick<Replica, 'readBarrier'>,
    instances: ServiceIndex,
    defaultNamespace: string,
    consulNamespace: string,
    private readonly freshness?: Pick<Freshness, 'isCutOff'>,
  ) {
    this.feed = instances.feed(this);
    this.all = new Directory(defaultNamespace);
    this.consul = new ConsulDirectory(consulNamespace);
  }

  /**
   * The DNS index, or undefined until this member has caught up with the cluster once, or is cut off. This keeps a member
   * that returns to a healthy cluster after a long outage from serving stale instances.
   */
  get directory(): Directory | undefined {
    this.confirmed ||= this.freshness?.isCutOff === true;
    return this.confirmed && this.complete ? this.all : undefined;
  }

  /** A busy member delivers its changes to the index in time slices, and reloads it after a Raft snapshot. */
  hasReached(revision: number): boolean {
    return this.feed.hasReached(revision);
  }

  /** Resolves once the index has reached the revision, or the time is up. Returns undefined if too many are waiting. */
  waitFor(revision: number): Promise<void> | undefined {
    if (this.waiters.length >= limits.dnsWaitingQueries) return undefined;
    if (this.waiters.length === 0) setTimeout(this.wake, lagPollMs).unref();
    const endMs = performance.now() + limits.dnsIndexWaitMs;
    return new Promise((resolve) => this.waiters.push({ revision, endMs, resolve }));
  }

  private readonly wake = (): void => {
    const { waiters } = this;
    const nowMs = performance.now();
    const next = waiters.findIndex(
      ({ revision, endMs }) => !this.stopped && nowMs < endMs && !this.hasReached(revision),
    );
    for (const { resolve } of waiters.splice(0, next < 0 ? waiters.length : next)) resolve();
    if (waiters.length > 0) setTimeout(this.wake, lagPollMs).unref();
  };

  start(): void {
    this.confirm();
    this.feed.start();
  }

  stop(): void {
    this.stopped = true;
    this.cancel();
    this.feed.stop();
  }

  onInstance(service: IndexedService, row: InstanceRow, version: KeyVersion): void {
    this.all.update(service);
    this.consul.set(service, row, version);
  }

  onGone(service: IndexedService, key: Key): void {
    this.all.update(service);
    this.consul.delete(key);
  }

  onComplete(): void {
    this.complete = true;
  }

  private confirm(): void {
    if (this.stopped) return;
    const waiting = this.replica.readBarrier(performance.now() + confirmMs, (error) => {
      if (!error) {
        this.confirmed = true;
        this.cancel = () => {};
        return;
      }
      const timer = setTimeout(() => this.confirm(), pauseMs);
      this.cancel = () => clearTimeout(timer);
    });
    this.cancel = () => waiting.cancel();
  }
}
