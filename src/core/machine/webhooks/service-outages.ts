/**
 * Detects that a service has lost its last healthy instance, or has one again. An instance is healthy if it is UP and
 * PASSING. A SUSPECT one is not, or self-preservation would hide the worst outages. Only local instances count.
 */
import { FairMap } from '../../../base/collections/fair-map.js';
import type { WebhookEvent } from '../../model/webhook-event.js';
import { RecordMap } from '../auth/record-map.js';
import type { Journal } from '../kv/journal.js';
import type { Parts } from '../parts.js';
import { isEvacuation, type ServiceTransition } from '../registry/instance-states.js';
import { replaySince } from '../replay-levels.js';

/** Stored as JSON. It distinguishes a recovery from the first instance of a new service. */
export interface Outage {
  /** `{namespace}/{service}` */
  readonly name: string;
  readonly revision: number;
  readonly sinceMs: number;
}

export class ServiceOutages {
  private readonly outages: RecordMap<Outage>;

  constructor(journal: Journal) {
    this.outages = new RecordMap(journal, 'webhook/outage/');
  }

  /** Call this when the watched namespaces may have changed. */
  refilter(isWatched: (namespace: string) => boolean): void {
    for (const { name } of this.outages.all())
      if (!isWatched(name.slice(0, name.indexOf('/')))) this.outages.delete(name);
  }

  load(name: string, json: string): void {
    this.outages.load(name, json);
  }

  eventOf(parts: Parts, changed: ServiceTransition, nowMs: number): WebhookEvent | undefined {
    const wasHealthy = changed.before.usable > 0;
    if (wasHealthy === changed.after.usable > 0 || isEvacuation(changed)) return undefined;
    const name = `${changed.namespace}/${changed.service}`;
    const instances = parts.services.get(name)?.local ?? 0;
    const { revision } = parts.keys;
    const data = { namespace: changed.namespace, revision, service: changed.service, instances };
    if (wasHealthy) {
      this.remember(parts, { name, revision, sinceMs: nowMs });
      return { type: 'service.down', data: { ...data, downSinceMs: nowMs } };
    }
    const outage = this.outages.get(name);
    this.outages.delete(name);
    return outage && { type: 'service.recovered', data: { ...data, downSinceMs: outage.sinceMs } };
  }

  private remember(parts: Parts, outage: Outage): void {
    if (this.outages.size >= parts.bounds.webhookOutages) this.forgetSome(parts);
    this.outages.set(outage.name, outage);
  }

  /**
   * Retired services never recover. Forgets a tenth of the outages, which amortizes the sort: the oldest of the
   * namespaces with the most.
   */
  private forgetSome({ bounds, level }: Parts): void {
    const kept = new FairMap<string, undefined>();
    for (const { name } of this.outages.all().sort((a, b) => a.revision - b.revision))
      kept.set(name, undefined, name.slice(0, name.indexOf('/')), 1);
    for (let left = Math.ceil(bounds.webhookOutages / 10); left > 0; left--) {
      const victim = level >= replaySince.fairEviction ? kept.oldestOfLargest : kept.oldest;
      if (!victim) return;
      kept.delete(victim.key);
      this.outages.delete(victim.key);
    }
  }
}
