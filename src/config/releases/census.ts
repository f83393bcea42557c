/** The consumers of a release. Each member lists the watches that it serves; who asks makes one row of all watches of a consumer. */
import { limits } from '../../base/limits.js';
import { type Consumer, consumerName } from '../../model/consumer.js';
import { inAudience, type Release, type Step } from '../../model/release.js';
import { type CallCounts, sumOfCounts } from '../../watch/reports.js';
import { type Documents, isOfDocuments, type Subscription, type Subscriptions } from '../../watch/subscriptions.js';
import { concerns } from './given.js';
import { enteredAt, placeOf } from './place.js';

export interface Census {
  /** Rising, each once: of the consumers that follow one of the keys and are in the step's audience. */
  places(query: PlacesQuery): Promise<Places & Coverage>;
  followers(namespace: string, release: number): Promise<{ readonly followers: Follower[] } & Coverage>;
}

export interface Coverage {
  /** There are more than `limits.censusConsumers`: some are left out. */
  readonly tooMany: boolean;
  /** Members whose consumers are left out. */
  readonly silent: string[];
}

export interface Places {
  readonly places: number[];
  /** An instance of each of their services, which tells how that is checked. */
  readonly samples: Pick<Consumer, 'service' | 'instance'>[];
}

export interface PlacesQuery {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly salt: string;
  readonly step: Pick<Step, 'who' | 'by'>;
}

/** A consumer of a release's documents, with its recent calls: if it has the release, only those since. */
export interface Follower extends Pick<Consumer, 'name' | 'service' | 'instance'>, CallCounts {
  /** It was sent the release. */
  readonly has: boolean;
  /** A watch of it is open. */
  readonly live: boolean;
  /** So long ago, during the release, a watch of it broke off and was not resumed. If it is live, the program has begun anew. */
  readonly brokenMs?: number;
  /** Why it does not work with the release. */
  readonly refusal?: string;
}

/** One watch, as the member knows it that serves or served it. */
export interface WatchRow extends Omit<Follower, 'live' | 'brokenMs'> {
  /** Stays the same when the watch moves. */
  readonly watch: string;
  /** So long ago it ended here. */
  readonly endedMs?: number;
  readonly leaving: boolean;
}

/** One more than the limit tells that there are too many. */
const mostRows = limits.censusConsumers + 1;

export function ownPlaces(subscriptions: Subscriptions, { namespace, keys, salt, step }: PlacesQuery): Places {
  const samples = new Map<string, string>();
  const places = new Set<number>();
  for (const { subject } of subscriptions) {
    if (subject.kind !== 'documents' || subject.namespace !== namespace || !subject.consumer) continue;
    if (!keys.some(subject.selects) || !inAudience(step.who, subject.consumer)) continue;
    if (subject.consumer.instance !== '') samples.set(subject.consumer.service, subject.consumer.instance);
    const place = placeOf(salt, subject.consumer, step.by);
    if (place !== undefined && places.add(place).size === mostRows) break;
  }
  return { places: [...places], samples: [...samples].map(([service, instance]) => ({ service, instance })) };
}

export function ownWatches(subscriptions: Subscriptions, release: Release): WatchRow[] {
  const nowMs = subscriptions.now();
  const rows: WatchRow[] = [];
  for (const subscription of [...subscriptions, ...subscriptions.ended].filter(isOfDocuments)) {
    const { subject, end } = subscription;
    if (!subject.consumer || !concerns(release, subject) || (end && end.revision < release.id)) continue;
    if (rows.push(rowOf(subscription, subject.consumer, release, nowMs)) === mostRows) break;
  }
  return rows;
}

function rowOf(subscription: Subscription<Documents>, consumer: Consumer, release: Release, nowMs: number): WatchRow {
  const { position, end } = subscription;
  const { reports } = subscription.subject;
  const entered = enteredAt(release, consumer) ?? Number.POSITIVE_INFINITY;
  const has = position.news >= entered;
  const heldBack = reports && reports.revision >= entered ? reports.heldBack : [];
  return {
    watch: subscription.name || consumerName(consumer),
    name: consumerName(consumer),
    service: consumer.service,
    instance: consumer.instance,
    has,
    refusal: heldBack.find((held) => release.versions.some(({ key }) => key === held.key))?.reason,
    endedMs: end && Math.round(nowMs - end.atMs),
    leaving: reports?.leaving ?? false,
    ...(reports?.countsFrom(has ? entered : 0, nowMs) ?? { calls: 0, errors: 0 }),
  };
}

/** Who has left on purpose does not count, unless it has refused the release first. */
export function followersOf(rows: readonly WatchRow[]): Follower[] {
  const newestFirst = [...rows].sort((a, b) => (a.endedMs ?? -1) - (b.endedMs ?? -1));
  const seen = new Set<string>();
  const followers = new Map<string, Follower>();
  for (const row of newestFirst) {
    if (seen.has(row.watch)) continue;
    seen.add(row.watch);
    if (!row.leaving || row.refusal !== undefined) followers.set(row.name, withWatch(followers.get(row.name), row));
  }
  return [...followers.values()];
}

function withWatch(known: Follower | undefined, row: WatchRow): Follower {
  const { name, service, instance, has, refusal, endedMs, leaving } = row;
  return {
    name,
    service,
    instance,
    has: known?.has || has,
    live: known?.live || endedMs === undefined,
    // The first of them: a program that crashes again and again has been broken since then.
    brokenMs: (leaving ? undefined : endedMs) ?? known?.brokenMs,
    refusal: known?.refusal ?? refusal,
    ...sumOfCounts(known ? [known, row] : [row]),
  };
}
