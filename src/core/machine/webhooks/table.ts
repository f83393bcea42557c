/**
 * The webhooks and their backlogs. They are stored outside the key space, like users, so they create no revisions, are
 * not compacted, and cannot be read as raw keys.
 */
import { present } from '../../../base/assert.js';
import { matchesEvent, WEBHOOK_RECORDS, type Webhook } from '../../model/webhook.js';
import { type AlarmData, alarmName, type TokenData, type WebhookEvent } from '../../model/webhook-event.js';
import { RecordMap } from '../auth/record-map.js';
import type { Bounds } from '../bounds.js';
import type { Journal } from '../kv/journal.js';
import type { Parts } from '../parts.js';
import type { ServiceTransition } from '../registry/instance-states.js';
import { replaySince } from '../replay-levels.js';
import type { KeyChange } from '../types.js';
import { type BacklogView, WebhookBacklogs } from './backlogs.js';
import { configEvents } from './config-events.js';
import { ServiceOutages } from './service-outages.js';

export class WebhookTable {
  /** Sorted by name. */
  all: readonly Webhook[] = [];
  readonly backlogs: WebhookBacklogs;
  private readonly webhooks: RecordMap<Webhook>;
  private readonly counter: RecordMap<number>;
  private readonly time: RecordMap<number>;
  /** The alarms that were reported as raised, and not yet as cleared. */
  private readonly alarms: RecordMap<AlarmData>;
  private readonly outages: ServiceOutages;
  /** The last number given to a webhook or an event. */
  private last = 0;

  constructor(
    journal: Journal,
    bounds: Bounds,
    private readonly parts: () => Parts,
  ) {
    this.backlogs = new WebhookBacklogs(journal, bounds);
    this.webhooks = new RecordMap(journal, WEBHOOK_RECORDS);
    this.counter = new RecordMap(journal, 'webhook/counter/');
    this.time = new RecordMap(journal, 'webhook/time/');
    this.alarms = new RecordMap(journal, 'webhook/alarm/');
    this.outages = new ServiceOutages(journal);
  }

  get(name: string): Webhook | undefined {
    return this.webhooks.get(name);
  }

  backlogOf({ id }: Webhook): BacklogView {
    return present(this.backlogs.of(id), 'every webhook has a backlog');
  }

  get wantsAlarms(): boolean {
    return this.all.some((webhook) => matchesEvent(webhook, 'alarm.raised') || matchesEvent(webhook, 'alarm.cleared'));
  }

  activeAlarms(): AlarmData[] {
    return this.alarms.all();
  }

  create(webhook: Omit<Webhook, 'id'>): void {
    const id = this.next();
    this.backlogs.create(id);
    this.set({ ...webhook, id });
  }

  set(webhook: Webhook): void {
    this.webhooks.set(webhook.name, webhook);
    this.onChanged();
  }

  delete({ name, id }: Webhook): void {
    this.backlogs.delete(id);
    this.webhooks.delete(name);
    this.onChanged();
  }

  /** Idempotent, because a new leader may report the same alarms again. */
  reportAlarms(raised: readonly AlarmData[], cleared: readonly string[]): void {
    if (!this.wantsAlarms) return;
    for (const alarm of raised) {
      if (this.alarms.get(alarmName(alarm))) continue;
      this.alarms.set(alarmName(alarm), alarm);
      this.queue({ type: 'alarm.raised', data: alarm });
    }
    for (const name of cleared) {
      const alarm = this.alarms.get(name);
      this.alarms.delete(name);
      if (alarm) this.queue({ type: 'alarm.cleared', data: alarm });
    }
  }

  reportExpiringToken(data: TokenData): void {
    this.queue({ type: 'token.expiring', data });
  }

  /** While there are webhooks, call this for every revision that writes a reserved key. */
  onCommit(changes: readonly KeyChange[], services: readonly ServiceTransition[]): void {
    const parts = this.parts();
    for (const event of configEvents(parts.keys, changes)) this.queue(event);
    const watched = services.filter(({ namespace }) => this.watchesServices(namespace));
    for (const event of watched.flatMap((each) => this.outages.eventOf(parts, each, this.now()) ?? []))
      this.queue(event);
    for (const { namespace, service, failover, after } of services) {
      if (!failover) continue;
      const data = { namespace, revision: parts.keys.revision, service, region: failover.region, usable: after.usable };
      this.queue({ type: `service.${failover.action}`, data });
    }
  }

  /** Restores a record from a snapshot. Ignores records that do not belong to webhooks. */
  load(name: string, json: string): void {
    for (const part of [this.webhooks, this.counter, this.time, this.alarms, this.backlogs, this.outages])
      part.load(name, json);
  }

  finishLoad(): void {
    this.all = this.webhooks.all();
    const ids = this.all.map(({ id }) => id);
    // The stored counter is never lower, unless the store was salvaged after corruption.
    this.last = Math.max(this.counter.get('') ?? 0, this.backlogs.finishLoad(ids), ...ids);
  }

  /** The first instance of a service in a namespace that comes back is no recovery. */
  forgetOutagesIn(namespace: string): void {
    this.outages.refilter((each) => each !== namespace);
  }

  private onChanged(): void {
    this.all = this.webhooks.all();
    this.outages.refilter(this.watchesServices);
    if (!this.wantsAlarms) for (const alarm of this.alarms.all()) this.alarms.delete(alarmName(alarm));
  }

  private readonly watchesServices = (namespace: string): boolean =>
    this.all.some(
      (each) => matchesEvent(each, 'service.down', namespace) || matchesEvent(each, 'service.recovered', namespace),
    );

  private queue(event: WebhookEvent): void {
    const namespace = 'namespace' in event.data ? event.data.namespace : undefined;
    const to = this.all.filter((webhook) => matchesEvent(webhook, event.type, namespace)).map(({ id }) => id);
    if (to.length === 0) return;
    const isFair = this.parts().level >= replaySince.fairEviction;
    this.backlogs.append({ ...event, sequence: this.next(), atMs: this.now(), to }, isFair);
  }

  /**
   * Returns the entry's wall-clock time. A new leader's first entry has none, but may continue a mass expiry, so the time
   * of the latest revision is stored, to the second. While there are webhooks, call this for every revision.
   */
  now(): number {
    const { wallMs } = this.parts();
    const stored = this.time.get('') ?? 0;
    if (wallMs > 0 && Math.abs(wallMs - stored) >= 1_000) this.time.set('', wallMs);
    return wallMs || stored;
  }

  private next(): number {
    this.counter.set('', ++this.last);
    return this.last;
  }
}
