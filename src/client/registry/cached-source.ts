/** Keeps a service view's instances in a file, and serves them from there until the cluster has fresher ones. */
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { ageOf, mismatchOf, warnAboutCache } from '../cache-label.js';
import type { Connection } from '../connection/connection.js';
import type { Cancellable } from '../connection/transport.js';
import type { RegistryEvent } from '../watch/events.js';
import { staleWaitMs, type WatchSink } from '../watch/resumable-watch.js';
import type { ViewSource } from '../watch/view.js';
import { applyEvent } from './first-list.js';
import type { Instance } from './instance.js';
import type { InstanceCache } from './instance-cache.js';
import type { CachedService, InstanceFile } from './instance-file.js';
import type { BalancingSettings } from './service.js';

type OnSettings = (settings: BalancingSettings) => void;

/** The minimum time between two writes of a file. */
const saveEveryMs = 1_000;

export class CachedSource implements ViewSource<RegistryEvent> {
  private readonly source: ViewSource<RegistryEvent>;
  private readonly file: InstanceFile;
  private releaseFile: (() => void) | undefined;
  /** The cluster's instances by ID. */
  private readonly instances = new Map<string, Instance>();
  private settings: BalancingSettings | undefined;
  /** The file's content, until the cluster has something fresher. */
  private cached: CachedService | undefined;
  private isCacheServed = false;
  /** The last event that the view got from the cluster. */
  private last: Pick<CachedService, 'revision' | 'asOfMs'> | undefined;
  private isDirty = false;
  private fallbackTimer: Cancellable | undefined;
  private saveTimer: Timer | undefined;

  constructor(
    open: (onSettings: OnSettings) => ViewSource<RegistryEvent>,
    private readonly cache: InstanceCache,
    service: string,
    private readonly connection: Connection,
    private readonly onSettings: OnSettings | undefined,
  ) {
    this.file = cache.fileOf(service);
    this.source = open((settings) => {
      this.settings = settings;
      onSettings?.(settings);
      this.saveSoon();
    });
  }

  get drifts(): number {
    return this.source.drifts;
  }

  start(sink: WatchSink<RegistryEvent>): void {
    this.releaseFile = this.cache.retain(this.file);
    this.cached = this.file.load();
    const { startup, tuning } = this.connection;
    if (this.cached) this.fallbackTimer = startup.waitForState(tuning.startMs, () => this.onOutage(sink));
    this.source.start({ ...sink, onEvent: (event) => this.onEvent(event, sink) }, undefined);
  }

  /** Cached instances are no evidence for a drain. */
  acknowledge(revision: number): void {
    if (!this.cached) this.source.acknowledge(revision);
  }

  close(): void {
    this.fallbackTimer?.cancel();
    this.save();
    this.saveTimer?.cancel();
    this.releaseFile?.();
    this.source.close();
  }

  private onEvent(event: RegistryEvent, sink: WatchSink<RegistryEvent>): void {
    const replacesCache = this.isCacheServed && !this.last;
    this.checkCache();
    const { instances, cached } = this;
    const { revision, staleMs } = event;
    applyEvent(instances, event);
    const asOfMs = Date.now() - (staleMs ?? 0);
    if (cached && staleMs && cached.asOfMs > asOfMs) {
      this.serveCache(sink);
      return;
    }
    this.fallbackTimer?.cancel();
    this.cached = undefined;
    this.last = { revision, asOfMs };
    if (replacesCache || event.kind !== 'progress') this.saveSoon();
    if (!replacesCache) sink.onEvent(event);
    else
      sink.onEvent({
        kind: 'snapshot',
        revision,
        resync: true,
        items: [...instances.values()],
        staleMs,
        isUnrelated: !cached,
      });
  }

  private onOutage(sink: WatchSink<RegistryEvent>): void {
    // A member without a quorum may have a fresher list.
    if (this.connection.startup.lacksQuorum)
      this.fallbackTimer = setLongTimeout(() => this.serveCache(sink), staleWaitMs);
    else this.serveCache(sink);
  }

  private checkCache(): void {
    const { endpoints, log } = this.connection;
    const mismatch = this.cached && mismatchOf(this.cached, endpoints.origin);
    if (!mismatch) return;
    this.cached = undefined;
    warnAboutCache(log, { service: this.file.service, file: this.file.file }, `ignoring the cache file: ${mismatch}`);
  }

  private serveCache(sink: WatchSink<RegistryEvent>): void {
    this.fallbackTimer?.cancel();
    this.checkCache();
    if (!this.cached || this.isCacheServed) return;
    this.isCacheServed = true;
    const { revision, asOfMs, instances, settings } = this.cached;
    const staleMs = Math.max(1, Date.now() - asOfMs);
    const { log, startup } = this.connection;
    const { service, file } = this.file;
    warnAboutCache(
      log,
      { service, file, staleMs, age: ageOf(this.cached), cause: startup.cause },
      'using cached instances',
    );
    if (settings) this.onSettings?.(settings);
    sink.onEvent({ kind: 'snapshot', revision, resync: false, items: instances, staleMs });
  }

  private saveSoon(): void {
    this.isDirty = true;
    if (!this.saveTimer) this.save();
  }

  private save(): void {
    this.saveTimer?.cancel();
    this.saveTimer = undefined;
    if (!this.isDirty || !this.last) return;
    this.isDirty = false;
    const { connection, settings } = this;
    const content = { ...this.last, ...connection.endpoints.origin, instances: [...this.instances.values()], settings };
    connection.finishBeforeClose(this.file.save(content));
    this.saveTimer = setLongTimeout(() => this.save(), saveEveryMs).unref();
  }
}
