/**
 * The undelivered events of all webhooks: a transactional outbox. An event is written by the log entry that causes it,
 * and stored once, until the last webhook that wants it has passed it.
 */
import { FairMap } from '../../../base/collections/fair-map.js';
import type { QueuedEvent } from '../../model/webhook-event.js';
import { RecordMap } from '../auth/record-map.js';
import type { Bounds } from '../bounds.js';
import type { Journal } from '../kv/journal.js';

/** Stored as JSON, so the field names are part of the storage format. */
export interface DeliveryProgress {
  readonly id: number;
  /** The sequence number of the last event that left the front of the backlog. */
  readonly through: number;
  readonly delivered: number;
  /** The events that left the backlog unconfirmed, because it was full or an administrator skipped them. */
  readonly dropped: number;
  readonly failedAttempts: number;
  readonly deliveredAtMs?: number | undefined;
  /** When a full backlog last dropped an event. */
  readonly overflowedAtMs?: number | undefined;
  /** Set while the latest attempt has failed. `isGone` means that the receiver responded with 410. */
  readonly failure?:
    | { readonly sinceMs: number; readonly attempts: number; readonly error: string; readonly isGone: boolean }
    | undefined;
}

/** An event weighs at least its part of the size limit, so that a share reflects both limits. */
const MIN_WEIGHT = 420;

interface Entry {
  event: QueuedEvent;
  readonly bytes: number;
  /** The number of backlogs that contain the event. */
  holders: number;
}

interface Backlog {
  progress: DeliveryProgress;
  /** By sequence number. */
  readonly entries: FairMap<number, Entry>;
  bytes: number;
}

export interface BacklogView {
  readonly progress: DeliveryProgress;
  readonly length: number;
  /** The oldest undelivered event. */
  readonly head: QueuedEvent | undefined;
}

export class WebhookBacklogs {
  private readonly events: RecordMap<QueuedEvent>;
  private readonly progress: RecordMap<DeliveryProgress>;
  private readonly byId = new Map<number, Backlog>();

  constructor(
    journal: Journal,
    private readonly bounds: Bounds,
  ) {
    this.events = new RecordMap(journal, 'webhook/event/');
    this.progress = new RecordMap(journal, 'webhook/progress/');
  }

  of(id: number): BacklogView | undefined {
    const backlog = this.byId.get(id);
    return (
      backlog && { progress: backlog.progress, length: backlog.entries.size, head: backlog.entries.oldest?.value.event }
    );
  }

  create(id: number): void {
    this.open(id);
    this.update(id, {});
  }

  delete(id: number): void {
    this.remove(id, Number.POSITIVE_INFINITY, 'dropped');
    this.byId.delete(id);
    this.progress.delete(String(id));
  }

  update(id: number, change: Partial<DeliveryProgress>): void {
    const backlog = this.byId.get(id);
    if (!backlog) return;
    // The order of the fields is part of the replicated state.
    const { through, delivered, dropped, failedAttempts, deliveredAtMs, overflowedAtMs, failure } = {
      ...backlog.progress,
      ...change,
    };
    const progress = { id, through, delivered, dropped, failedAttempts, deliveredAtMs, overflowedAtMs, failure };
    this.progress.set(String(id), progress);
    backlog.progress = this.progress.get(String(id)) ?? progress;
  }

  /**
   * Adds an event to the backlogs of its webhooks. A full backlog drops events.
   * @param isFair whether those are the oldest of the owner with the most (see ownerOf), or else the oldest of all
   */
  append(event: QueuedEvent, isFair: boolean): void {
    const { webhookBacklogEvents, webhookBacklogBytes } = this.bounds;
    this.enqueue(this.store(event));
    for (const id of event.to) {
      const backlog = this.byId.get(id);
      while (backlog && (backlog.entries.size > webhookBacklogEvents || backlog.bytes > webhookBacklogBytes)) {
        const { oldest, oldestOfLargest: victim } = backlog.entries;
        const change = { overflowedAtMs: event.atMs };
        if (isFair && victim && victim !== oldest) this.dropFromMiddle(backlog, victim.value, change);
        else this.remove(id, 1, 'dropped', change);
      }
    }
  }

  /** `through` cannot record this, so the stored event does. */
  private dropFromMiddle(backlog: Backlog, entry: Entry, change: Partial<DeliveryProgress>): void {
    const { id, dropped } = backlog.progress;
    this.release(backlog, entry);
    if (entry.holders > 0)
      entry.event = this.store({ ...entry.event, droppedBy: [...(entry.event.droppedBy ?? []), id] });
    this.update(id, { ...change, dropped: dropped + 1 });
  }

  private release(backlog: Backlog, entry: Entry): void {
    const { sequence } = entry.event;
    backlog.entries.delete(sequence);
    backlog.bytes -= entry.bytes;
    if (--entry.holders === 0) this.events.delete(String(sequence));
  }

  /** Returns the record's copy, so that the event is in memory only once. */
  private store(event: QueuedEvent): QueuedEvent {
    this.events.set(String(event.sequence), event);
    return this.events.get(String(event.sequence)) ?? event;
  }

  /** Removes up to `max` of the oldest events from a backlog, and counts them. */
  remove(id: number, max: number, counter: 'delivered' | 'dropped', change: Partial<DeliveryProgress> = {}): void {
    const backlog = this.byId.get(id);
    if (!backlog) return;
    let { through } = backlog.progress;
    let count = 0;
    for (; count < max; count++) {
      const entry = backlog.entries.oldest?.value;
      if (!entry) break;
      through = entry.event.sequence;
      this.release(backlog, entry);
    }
    this.update(id, { ...change, through, [counter]: backlog.progress[counter] + count });
  }

  load(name: string, json: string): void {
    this.events.load(name, json);
    this.progress.load(name, json);
  }

  /** Returns the highest sequence number in the loaded records. */
  finishLoad(ids: readonly number[]): number {
    const events = this.events.all().sort((a, b) => a.sequence - b.sequence);
    for (const id of ids) this.open(id);
    for (const event of events) this.enqueue(event);
    return Math.max(events.at(-1)?.sequence ?? 0, ...this.progress.all().map(({ through }) => through));
  }

  private open(id: number): void {
    const progress = this.progress.get(String(id)) ?? { id, through: 0, delivered: 0, dropped: 0, failedAttempts: 0 };
    this.byId.set(id, { progress, entries: new FairMap(), bytes: 0 });
  }

  private enqueue(event: QueuedEvent): void {
    const entry = { event, bytes: bytesOf(event), holders: 0 };
    for (const id of event.to) {
      const backlog = this.byId.get(id);
      if (!backlog || event.sequence <= backlog.progress.through || event.droppedBy?.includes(id)) continue;
      backlog.entries.set(event.sequence, entry, ownerOf(event), Math.max(entry.bytes, MIN_WEIGHT));
      backlog.bytes += entry.bytes;
      entry.holders++;
    }
  }
}

/** Ignores `droppedBy`, so that an event has the same size when it is added and when it is loaded. */
function bytesOf(event: QueuedEvent): number {
  return Buffer.byteLength(JSON.stringify({ ...event, droppedBy: undefined }));
}

/** Each kind of event in each namespace has a share of a backlog, so an import cannot displace an outage. */
function ownerOf({ type, data }: QueuedEvent): string {
  return `${'namespace' in data ? data.namespace : ''} ${type.slice(0, type.indexOf('.'))}`;
}
