/** One registry watch for a fixed set of services in a namespace, which hands each service's events to its view. */

import { groupBy } from '../../base/collections/group-by.js';
import type { QuorateError } from '../../base/errors.js';
import type { Connection } from '../connection/connection.js';
import { InstanceChecksum } from '../registry/instance-checksum.js';
import { type RegistryFollower, registryFollower } from '../registry/registry-watch.js';
import type { BalancingSettings } from '../registry/service.js';
import type { RegistryEvent } from '../watch/events.js';
import type { WatchSink } from '../watch/resumable-watch.js';
import type { ServiceWatch } from './service-watch.js';

export interface StreamOwner {
  readonly connection: Connection;
  nextSubscriber(): string;
  /** Called when a stream that is to replace others has its first event. Returns false if it is no longer wanted. */
  onReady(stream: SharedStream): boolean;
  /** Called when a stream has ended by itself. The error is undefined if no member rejected it. */
  onEnd(stream: SharedStream, error: QuorateError | undefined): void;
}

export class SharedStream implements WatchSink<RegistryEvent> {
  /** True until the stream has replaced its predecessors. Until then it delivers nothing, and any failure ends it. */
  isTentative = false;
  private readonly byService: ReadonlyMap<string, ServiceWatch>;
  private readonly sum: InstanceChecksum;
  private readonly follower: RegistryFollower;
  private reportedDrifts = 0;

  /**
   * @param watches Each must be for a different service.
   * @param predecessors The streams that have served these watches so far. All must be at the same position.
   */
  constructor(
    private readonly owner: StreamOwner,
    readonly namespace: string,
    watches: readonly ServiceWatch[],
    private predecessors: readonly SharedStream[] = [],
  ) {
    this.byService = new Map(watches.map((watch) => [watch.service, watch]));
    const services = [...this.byService.keys()];
    const sums = predecessors.map(({ sum }) => sum);
    this.sum = sums.length > 0 ? InstanceChecksum.of(sums, new Set(services)) : new InstanceChecksum();
    const skip = watches.filter(({ onSettings }) => !onSettings).map(({ service }) => service);
    const settings = skip.length < services.length ? { skip, onSettings: this.onSettings } : undefined;
    const options = { settings, sum: this.sum };
    const selection = { namespace, services, allowStale: true };
    this.follower = registryFollower(owner.connection, selection, owner.nextSubscriber(), options);
  }

  get isShared(): boolean {
    return this.byService.size > 1;
  }

  /** The watches that are still running. */
  get watches(): ServiceWatch[] {
    return [...this.byService.values()].filter(({ sink }) => sink);
  }

  /** True if the stream includes a service whose view has been closed. */
  get hasUnused(): boolean {
    return this.watches.length < this.byService.size;
  }

  /** Equal for streams that one stream can continue without a gap or a duplicate. Undefined while reconnecting. */
  get position(): string | undefined {
    if (!this.follower.isLive) return undefined;
    const { endpoint, origin, revision } = this.follower.checkpoint;
    return [this.namespace, endpoint.address, origin?.clusterId, origin?.timelineId, revision].join(' ');
  }

  start(): void {
    const checkpoint = this.predecessors[0]?.follower.checkpoint;
    this.predecessors = [];
    if (!checkpoint) this.follower.start(this, undefined);
    else this.follower.startAt(this, checkpoint);
    // To the member, this stream is a new subscriber that has acknowledged nothing.
    if (checkpoint?.revision !== undefined) this.follower.acknowledge(checkpoint.revision);
  }

  close(): void {
    this.follower.close();
  }

  onEvent(event: RegistryEvent): void {
    if (this.isTentative && !this.owner.onReady(this)) return;
    this.reportDrifts();
    const eventFor = this.isShared ? splitByService(event) : () => event;
    for (const [service, watch] of this.byService) watch.sink?.onEvent(eventFor(service));
    if (event.kind !== 'progress') this.follower.acknowledge(event.revision);
  }

  /** A rejection may concern only one of several services, so it ends a shared stream. */
  retriesAfter(rejection: QuorateError): boolean {
    if (this.isShared || this.isTentative) return false;
    return this.watches[0]?.sink?.retriesAfter?.(rejection) ?? false;
  }

  onStall(error: QuorateError): void {
    for (const { sink } of this.watches) sink?.onStall?.(error);
  }

  onOutdated(staleMs: number): void {
    for (const { sink } of this.watches) sink?.onOutdated?.(staleMs);
  }

  failsOver(): boolean {
    return !this.isTentative;
  }

  onEnd(error: QuorateError | undefined): void {
    this.owner.onEnd(this, error);
  }

  private readonly onSettings = (settings: BalancingSettings, service: string): void => {
    const watch = this.isShared ? this.byService.get(service) : this.watches[0];
    if (watch?.sink) watch.onSettings?.(settings);
  };

  private reportDrifts(): void {
    const { drifts } = this.follower;
    if (drifts === this.reportedDrifts) return;
    for (const watch of this.watches) watch.drifts += drifts - this.reportedDrifts;
    this.reportedDrifts = drifts;
  }
}

/** Returns a function that gives one service's part of an event. */
function splitByService(event: RegistryEvent): (service: string) => RegistryEvent {
  const partsOf = <Item extends { readonly service: string }>(items: readonly Item[]) => {
    const parts = groupBy(items, ({ service }) => service);
    return (service: string) => parts.get(service) ?? [];
  };
  if (event.kind === 'progress') return () => event;
  if (event.kind === 'snapshot') {
    const items = partsOf(event.items);
    return (service) => ({ ...event, items: items(service) });
  }
  const [updated, removed] = [partsOf(event.updated), partsOf(event.removed)];
  return (service) => ({ ...event, updated: updated(service), removed: removed(service) });
}
