/**
 * The events that a watch's consumer has not taken yet. A member conflates changes only once the stream's window is full,
 * and that window holds thousands of small ones. So the queue reads a window ahead, and conflates them in the same way.
 */
import { limits } from '../../base/limits.js';
import type { ConfigChangesEvent, ConfigEvent, RegistryChangesEvent, RegistryEvent } from './events.js';

export interface Conflation<Event> {
  /** Roughly the event's size on the wire. */
  bytesOf(event: Event): number;
  /** Combines consecutive changes into one event. */
  combine(changes: readonly Event[]): Event;
}

/** The queue always takes this many events, whatever their size. */
const minEvents = 16;
/** A consumer gets every event unless it lags by this time, and by this many events and then this many bytes. */
const lagMs = 1_000;
const lagEvents = 32;
const lagBytes = 64 * 1024;

interface Queued<Event> {
  readonly event: Event;
  readonly bytes: number;
  readonly arrivedAt: number;
  readonly isReplayed: boolean;
}

export class EventQueue<Event extends { readonly kind: string; readonly conflated?: boolean }> {
  private queued: Queued<Event>[] = [];
  private bytes = 0;

  /**
   * @param isReplaying True if the watch starts with history, of which the consumer must get every change. No message
   * marks its end, so it lasts until the member itself has conflated changes or sent a snapshot.
   */
  constructor(
    private readonly conflation: Conflation<Event> | undefined,
    private isReplaying = false,
  ) {}

  get isFull(): boolean {
    const readsAhead = this.conflation !== undefined && !this.isReplaying;
    return this.queued.length >= minEvents && (!readsAhead || this.bytes >= limits.clientWindowBytes);
  }

  push(event: Event): void {
    const bytes = this.conflation?.bytesOf(event) ?? 0;
    if (event.conflated || event.kind === 'snapshot') this.isReplaying = false;
    this.queued.push({ event, bytes, arrivedAt: performance.now(), isReplayed: this.isReplaying });
    this.bytes += bytes;
  }

  take(): Event | undefined {
    const { conflation } = this;
    const count = conflation && this.isLagging ? this.countLeadingChanges() : 0;
    if (!conflation || count < 2) return this.remove(1)[0];
    return conflation.combine(this.remove(count).filter(({ kind }) => kind === 'changes'));
  }

  clear(): void {
    this.queued = [];
    this.bytes = 0;
  }

  private get isLagging(): boolean {
    const [oldest] = this.queued;
    if (!oldest || oldest.isReplayed || performance.now() - oldest.arrivedAt <= lagMs) return false;
    const { length } = this.queued;
    return (length - lagEvents) * (this.bytes / length) >= lagBytes;
  }

  /** Counts the events up to the last change before any snapshot. */
  private countLeadingChanges(): number {
    let count = 0;
    for (const [index, { event }] of this.queued.entries()) {
      if (event.kind === 'snapshot') break;
      if (event.kind === 'changes') count = index + 1;
    }
    return count;
  }

  private remove(count: number): Event[] {
    const removed = this.queued.splice(0, count);
    for (const { bytes } of removed) this.bytes -= bytes;
    return removed.map(({ event }) => event);
  }
}

/** The header of a message, and the fields of an item whose size hardly varies. */
const eventBytes = 48;
const itemBytes = 64;

export const configConflation: Conflation<ConfigEvent> = {
  bytesOf: (event) =>
    (event.kind === 'progress' ? [] : event.items).reduce(
      (bytes, { key, value, comment }) => bytes + itemBytes + key.length + value.length + comment.length,
      eventBytes,
    ),
  combine: (changes: readonly ConfigChangesEvent[]) => ({
    kind: 'changes',
    revision: changes.at(-1)?.revision ?? 0,
    items: latestOf(
      changes.flatMap(({ items }) => items),
      ({ namespace, key }) => `${namespace}/${key}`,
    ),
    conflated: true,
  }),
};

export const registryConflation: Conflation<RegistryEvent> = {
  bytesOf: (event) => {
    if (event.kind === 'progress') return eventBytes;
    const [instances, removed] = event.kind === 'snapshot' ? [event.items, []] : [event.updated, event.removed];
    let bytes = eventBytes + 2 * itemBytes * (instances.length + removed.length);
    for (const { metadata } of instances)
      for (const [name, value] of Object.entries(metadata)) bytes += name.length + value.length;
    return bytes;
  },
  combine: (changes: readonly RegistryChangesEvent[]) => {
    const latest = latestOf(
      changes.flatMap(({ updated, removed }) => [
        ...removed.map((ref) => ({ ref, instance: undefined })),
        ...updated.map((instance) => ({ ref: instance, instance })),
      ]),
      ({ ref }) => `${ref.namespace}/${ref.service}/${ref.id}`,
    );
    const last = changes.at(-1);
    return {
      kind: 'changes',
      revision: last?.revision ?? 0,
      updated: latest.flatMap(({ instance }) => instance ?? []),
      removed: latest.flatMap(({ ref, instance }) => (instance ? [] : ref)),
      conflated: true,
      ...(last?.staleMs !== undefined && { staleMs: last.staleMs }),
    };
  },
};

/** Keeps the last item with each name, in the order of those items. */
function latestOf<Item>(items: readonly Item[], nameOf: (item: Item) => string): Item[] {
  const latest = new Map<string, Item>();
  for (const item of items) {
    latest.delete(nameOf(item));
    latest.set(nameOf(item), item);
  }
  return [...latest.values()];
}
