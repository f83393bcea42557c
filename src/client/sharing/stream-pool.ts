/**
 * Serves a client's service views with as few streams as possible, because a member's work for starting, resuming and
 * confirming watches grows with their streams.
 *
 * Views that open in the same event loop turn share a stream at once. Other streams are merged later, when they are at
 * the same revision. If a member rejects a shared stream, each of its views continues on a stream of its own, and so
 * gets only its own errors.
 */

import { groupBy } from '../../base/collections/group-by.js';
import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { Backoff } from '../connection/backoff.js';
import type { Closable, Connection } from '../connection/connection.js';
import { cancelled } from '../errors.js';
import type { ServiceWatch, WatchHost } from './service-watch.js';
import { SharedStream, type StreamOwner } from './shared-stream.js';

/** After a rejection, streams are not shared for a random time. These bound it, as multiples of `mergeMs`. */
const firstPause = 6;
const longestPause = 360;

interface Merge {
  readonly predecessors: readonly SharedStream[];
  readonly position: string;
}

export class StreamPool implements WatchHost, StreamOwner, Closable {
  /** The watches that wait for the end of this event loop turn. */
  private readonly starting = new Set<ServiceWatch>();
  private readonly streamOf = new Map<ServiceWatch, SharedStream>();
  /** The tentative streams. */
  private readonly merges = new Map<SharedStream, Merge>();
  private readonly backoff: Backoff;
  /** No stream is shared before this time, by performance.now(). */
  private pausedUntil = 0;
  private immediate: NodeJS.Immediate | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    readonly connection: Connection,
    readonly nextSubscriber: () => string,
  ) {
    const { tuning, random } = connection;
    this.backoff = new Backoff(firstPause * tuning.mergeMs, longestPause * tuning.mergeMs, random);
  }

  add(watch: ServiceWatch): void {
    if (!this.connection.adopt(this)) {
      watch.end(cancelled('the client is closed'));
      return;
    }
    this.starting.add(watch);
    this.immediate ??= setImmediate(() => this.startWatches());
  }

  remove(watch: ServiceWatch): void {
    const stream = this.streamOf.get(watch);
    this.starting.delete(watch);
    this.streamOf.delete(watch);
    if (stream?.watches.length === 0) stream.close();
    else if (stream) this.mergeLater();
  }

  /** The client closes the streams itself. */
  close(): void {
    clearImmediate(this.immediate);
    clearTimeout(this.timer);
    for (const watch of this.starting) watch.end(undefined);
    this.starting.clear();
  }

  /**
   * The old streams deliver until the member serves the new one, so a merge delays no change, and a drain always finds
   * a subscriber to wait for.
   */
  onReady(stream: SharedStream): boolean {
    const merge = this.merges.get(stream);
    this.merges.delete(stream);
    if (!merge?.predecessors.every(({ position }) => position === merge.position) || stream.watches.length === 0) {
      stream.close();
      return false;
    }
    for (const predecessor of merge.predecessors) predecessor.close();
    stream.isTentative = false;
    this.assign(stream);
    this.backoff.reset();
    return true;
  }

  onEnd(stream: SharedStream, error: QuorateError | undefined): void {
    if (this.merges.delete(stream)) {
      this.pause();
    } else if (error && stream.isShared) {
      this.pause();
      this.connection.log.debug({ reason: error.reason }, 'splitting a shared watch');
      for (const watch of stream.watches) this.open(new SharedStream(this, stream.namespace, [watch], [stream]));
    } else {
      for (const watch of stream.watches) {
        this.streamOf.delete(watch);
        watch.end(error);
      }
    }
  }

  private get isPaused(): boolean {
    return performance.now() < this.pausedUntil;
  }

  private pause(): void {
    if (!this.isPaused) this.pausedUntil = performance.now() + this.backoff.next();
  }

  private startWatches(): void {
    this.immediate = undefined;
    const byNamespace = groupBy(this.starting, ({ namespace }) => namespace);
    this.starting.clear();
    for (const [namespace, watches] of byNamespace) {
      const groups = this.isPaused ? watches.map((watch) => [watch]) : pack(watches, (watch) => [watch]);
      for (const group of groups) this.open(new SharedStream(this, namespace, group));
    }
  }

  private open(stream: SharedStream): void {
    this.assign(stream);
    stream.start();
    this.mergeLater();
  }

  private assign(stream: SharedStream): void {
    for (const watch of stream.watches) this.streamOf.set(watch, stream);
  }

  private mergeLater(): void {
    if (this.connection.closed) return;
    this.timer ??= setTimeout(() => this.merge(), this.connection.tuning.mergeMs).unref();
  }

  /** Idle streams soon have equal revisions, because a member sends the progress of one connection together. */
  private merge(): void {
    this.timer = undefined;
    const streams = [...new Set(this.streamOf.values())];
    const namespaces = new Set(streams.map(({ namespace }) => namespace));
    if (streams.length === namespaces.size && !streams.some(({ hasUnused }) => hasUnused)) return;
    this.mergeLater();
    if (this.isPaused || this.merges.size > 0) return;
    for (const [position, peers] of groupBy(streams, (stream) => stream.position ?? '')) {
      if (position === '') continue;
      for (const predecessors of pack(peers, ({ watches }) => watches)) this.replace({ predecessors, position });
    }
  }

  private replace(merge: Merge): void {
    const [first, second] = merge.predecessors;
    if (!first || (!second && !first.hasUnused)) return;
    const watches = merge.predecessors.flatMap((predecessor) => predecessor.watches);
    const stream = new SharedStream(this, first.namespace, watches, merge.predecessors);
    stream.isTentative = true;
    this.merges.set(stream, merge);
    stream.start();
  }
}

/** Divides items into runs whose watches fit one stream, which has a limited number of services and each only once. */
function pack<Item>(items: readonly Item[], watchesOf: (item: Item) => readonly ServiceWatch[]): Item[][] {
  const runs: Item[][] = [];
  const taken = new Set<string>();
  for (const item of items) {
    const services = watchesOf(item).map(({ service }) => service);
    const fits = taken.size + services.length <= limits.servicesPerWatch && !services.some((each) => taken.has(each));
    if (!fits || runs.length === 0) {
      runs.push([]);
      taken.clear();
    }
    runs.at(-1)?.push(item);
    for (const service of services) taken.add(service);
  }
  return runs;
}
