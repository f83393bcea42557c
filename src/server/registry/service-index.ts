/** All services and their instances in memory, for every protocol. It is built on first use and dropped when idle. */
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from '../../base/errors.js';
import type { Boundary, TaskName } from '../../base/faults.js';
import type { Key, Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { REGISTRY_ROOT, SERVICE_ROOT, serviceOf } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import { type Call, type ReadLevel, staleRead } from '../call/call.js';
import { IndexedService, type ServiceName } from './indexed-service.js';
import { type InstanceRow, rowOf } from './instance-row.js';
import { InstanceMirror, type InstanceSubscriber } from './mirror.js';
import { readInstance } from './stored-instance.js';
import { Unparsed } from './unparsed.js';

/** How long the index is kept after its last use, if it has no listeners. It outlasts a usual scrape interval. */
const idleTimeoutMs = 150_000;
/** The index lags only while it loads, or when a batch is too large to deliver in one event loop turn. */
const lagPollMs = 5;

/**
 * Receives every existing record and then every change, after the index has applied it. A version may arrive more than
 * once. If the listener throws on an instance, it gets `onGone`, and the instance again later; no other is affected.
 */
export interface IndexListener {
  /** The task name under which the listener's exceptions are reported. */
  readonly task: TaskName;
  onInstance(service: IndexedService, row: InstanceRow, version: KeyVersion): void;
  onGone(service: IndexedService, key: Key): void;
  onSettings?(service: IndexedService, version: KeyVersion): void;
  /** Called when the initial load or a reload is complete. */
  onComplete?(): void;
}

export interface IndexFeed {
  /** Starts delivery, unless it has already started. */
  start(): void;
  stop(): void;
  /** Whether the listener has received everything that this member has applied. */
  isCurrent(): boolean;
  /** Returns the revision up to which the listener has received every change, or 0 while it is loading. */
  revision(): number;
  /** Whether the listener has received every change up to the revision. */
  hasReached(revision: number): boolean;
  /**
   * Starts delivery, and runs the step once the listener has every write acknowledged before this request.
   * With `fallbackRead`, a member that is cut off runs it on its local state.
   */
  read<Res>(call: Call<Res>, step: () => void, level?: ReadLevel): void;
}

export class ServiceIndex {
  private readonly byPath = new Map<string, IndexedService>();
  private readonly unparsed = new Unparsed((version) => this.boundary.retry(version.key, () => this.list(version)));
  /** Parsing is deferred, so the mirror's own error boundary does not cover it. */
  private readonly boundary: Boundary;
  private readonly subscriber: InstanceSubscriber = {
    task: 'service-catalog',
    onInstance: (version, newest) => this.unparsed.add(version, newest),
    onGone: (key) => {
      this.unparsed.flush();
      this.boundary.clear(key);
      this.unlist(key);
    },
    onSettings: (version) => {
      const { key, modRevision, deleted } = version;
      const service = this.serviceAt(key);
      service.settings = deleted ? undefined : version;
      this.onChanged(key, service, modRevision);
    },
  };
  private users = 0;
  private unsubscribe: (() => void) | undefined;
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly replica: Pick<Replica, 'machine' | 'hub' | 'faults'>,
    private readonly mirror = new InstanceMirror(replica),
  ) {
    this.boundary = replica.faults.boundary(this.subscriber.task);
  }

  /** The index has every change up to this revision. It is 0 while the index is loading, but not while a listener is. */
  get revision(): number {
    return this.users > 0 ? this.mirror.revisionOf(this.subscriber) : 0;
  }

  /** The services that have instances or settings, by `namespace/service`. Do not hold it across event loop turns. */
  get services(): ReadonlyMap<string, IndexedService> {
    this.unparsed.flush();
    return this.byPath;
  }

  /** Returns a service without instances if the name is unknown. */
  service({ namespace, service }: ServiceName): IndexedService {
    return this.services.get(`${namespace}/${service}`) ?? new IndexedService({ namespace, service });
  }

  /** Starts loading if needed, and keeps the index for a while. */
  use(): this {
    if (!this.idleTimer) this.retain();
    this.idleTimer ??= setTimeout(() => {
      this.idleTimer = undefined;
      this.release();
    }, idleTimeoutMs).unref();
    this.idleTimer.refresh();
    return this;
  }

  /** Runs the step once the index is as fresh as `Call.readAt` requires. */
  read<Res>(call: Call<Res>, minRevision: Revision | undefined, step: () => void): void {
    call.readAt(minRevision, ({ revision }) => waitFor(call, () => this.use().revision >= revision, step));
  }

  /**
   * Resolves once the index has everything that this member has applied by now.
   * @throws QuorateError MEMBER_STARTING
   */
  async current(): Promise<this> {
    const { revision } = this.replica.machine;
    const end = performance.now() + limits.defaultDeadlineMs;
    while (this.use().revision < revision) {
      if (performance.now() >= end) throw stillLoading();
      await sleep(lagPollMs);
    }
    return this;
  }

  feed(listener: IndexListener): IndexFeed {
    const subscriber = this.subscriberFor(listener);
    let unsubscribe: (() => void) | undefined;
    let isStopped = false;
    const feed: IndexFeed = {
      start: () => {
        if (unsubscribe || isStopped) return;
        this.retain();
        unsubscribe = this.mirror.subscribe(subscriber);
      },
      stop: () => {
        isStopped = true;
        if (!unsubscribe) return;
        unsubscribe();
        unsubscribe = undefined;
        this.release();
      },
      isCurrent: () => unsubscribe !== undefined && this.mirror.isCurrent(subscriber),
      revision: () => (unsubscribe ? this.mirror.revisionOf(subscriber) : 0),
      hasReached: (revision) => unsubscribe !== undefined && this.mirror.hasReached(subscriber, revision),
      read: (call, step, level) => {
        feed.start();
        // Waiting for later changes too would never end while another service keeps changing.
        call.readAt(level, ({ revision }) => waitFor(call, () => feed.hasReached(revision), step));
      },
    };
    return feed;
  }

  /** Delivers stored records without building the index, for work that runs on every member. */
  followRecords(subscriber: InstanceSubscriber): () => void {
    return this.mirror.subscribe(subscriber);
  }

  private subscriberFor(listener: IndexListener): InstanceSubscriber {
    return {
      task: listener.task,
      onInstance: (version) => {
        this.unparsed.flush();
        const known = this.serviceAt(version.key).instances.get(version.key);
        // A listener's initial load can be ahead of the watch. And if parsing failed, the listener must retry too.
        const row = known?.revision === version.modRevision ? known : this.store(version);
        listener.onInstance(this.serviceAt(version.key), row, version);
      },
      onGone: (key) => listener.onGone(this.serviceAt(key), key),
      onSettings: (version) => listener.onSettings?.(this.serviceAt(version.key), version),
      onComplete: () => listener.onComplete?.(),
    };
  }

  /** The mirror calls subscribers in order, and the index subscribes before its listeners. */
  private retain(): void {
    if (this.users++ === 0) this.unsubscribe = this.mirror.subscribe(this.subscriber);
  }

  private release(): void {
    if (--this.users > 0) return;
    this.unsubscribe?.();
    this.unparsed.flush();
    this.boundary.clearAll();
    this.byPath.clear();
  }

  private list(version: KeyVersion): void {
    try {
      this.store(version);
    } catch (error) {
      this.unlist(version.key);
      throw error;
    }
  }

  private store(version: KeyVersion): InstanceRow {
    const service = this.serviceAt(version.key);
    const row = rowOf(readInstance(version), service.name);
    service.instances.set(version.key, row);
    this.onChanged(version.key, service, version.modRevision);
    return row;
  }

  private unlist(key: Key): void {
    const service = this.serviceAt(key);
    service.instances.delete(key);
    this.onChanged(key, service, this.replica.machine.revision);
  }

  private serviceAt(key: Key): IndexedService {
    const path = servicePathOf(key);
    return this.byPath.get(path) ?? new IndexedService(serviceNameOf(path));
  }

  private onChanged(key: Key, service: IndexedService, revision: number): void {
    service.onChanged(revision);
    if (service.settings || service.instances.size > 0) this.byPath.set(servicePathOf(key), service);
    else this.byPath.delete(servicePathOf(key));
  }
}

/** Clients replace their list with whatever they get, so a partial one would take live instances out of service. */
function waitFor<Res>(call: Call<Res>, isReady: () => boolean, step: () => void, end = call.waitUntil): void {
  if (isReady()) step();
  else if (performance.now() < end)
    call.after(sleep(lagPollMs), () => call.readAt(staleRead, () => waitFor(call, isReady, step, end)));
  else throw stillLoading();
}

function stillLoading(): QuorateError {
  return new QuorateError('MEMBER_STARTING', 'this member is still loading the registry; try another member');
}

/** Returns `namespace/service` for an instance key or a service settings key. */
export function servicePathOf(key: Key): string {
  return key.startsWith(SERVICE_ROOT) ? key.slice(SERVICE_ROOT.length) : serviceOf(key, REGISTRY_ROOT.length);
}

export function serviceNameOf(path: string): ServiceName {
  const [namespace = '', service = ''] = path.split('/');
  return { namespace, service };
}
