/** The consumers of a release. Each member lists the watches that it serves; who asks makes one row of all watches of a consumer. */
import { limits } from '../../../base/limits.js';
import { type Consumer, type ConsumerInstance, consumerName } from '../../../core/model/consumer.js';
import { inAudience, pinnedPlaces, type Release, type Step } from '../../../core/model/release.js';
import { type CallCounts, sumOfCounts } from '../../../replica/watch/reports.js';
import {
  type Documents,
  isOfDocuments,
  type Subscription,
  type Subscriptions,
} from '../../../replica/watch/subscriptions.js';
import { concerns } from './given.js';
import { enteredAt, placeOf } from './place.js';

export interface Census {
  /** For releases that are not `pinned`. Rising, each once: of the consumers that follow one of the keys and are in the step's audience. */
  places(query: PlacesQuery): Promise<Places & Coverage>;
  /** @param step the index of the step by which followers are placed; only for releases that are `pinned` */
  followers(namespace: string, release: number, step?: number): Promise<Followers>;
}

export interface PlanningCensus extends Census {
  /** The consumers that follow one of the keys and have a place in the step, for a release that has not begun. */
  candidates(query: PlacesQuery): Promise<Followers>;
}

export interface Followers extends Coverage {
  readonly followers: Follower[];
  /** The places of all watches that a member knows of, including those that have ended. */
  readonly knownPlaces?: ReadonlySet<number | undefined>;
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
  readonly samples: ConsumerInstance[];
}

export interface PlacesQuery {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly salt: string;
  readonly step: Pick<Step, 'who' | 'by'>;
}

/** A consumer of a release's documents, with its recent calls: if it has the release, only those since. */
export interface Follower extends Pick<Consumer, 'name' | 'service' | 'instance'>, CallCounts, Partial<Details> {
  /** It was sent the release. */
  readonly has: boolean;
  /** A watch of it is open. */
  readonly live: boolean;
  /** So long ago, during the release, a watch of it broke off and was not resumed. If it is live, the program has begun anew. */
  readonly brokenMs?: number;
  /** Why it does not work with the release. */
  readonly refusal?: string;
}

/** Gathered only for releases that are `pinned`. */
interface Details {
  /** Undefined: it is not in the audience of the step. */
  readonly place: number | undefined;
  /** Undefined: it is not in the release. */
  readonly enteredAt: number | undefined;
  /** The ids of its processes that have an open watch. There are several if they share the name. */
  readonly processes: readonly string[];
  /** Those of them that reject the release. */
  readonly refusing: readonly string[];
  /** The instances that its clients have registered. */
  readonly instances: readonly ConsumerInstance[];
  /** Its recent calls from before it had the release. */
  readonly before: CallCounts | undefined;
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
const noCalls: CallCounts = { calls: 0, errors: 0 };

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

export function ownCandidates(subscriptions: Subscriptions, { namespace, keys, salt, step }: PlacesQuery): WatchRow[] {
  const rows: WatchRow[] = [];
  for (const subscription of [...subscriptions].filter(isOfDocuments)) {
    const { consumer, selects, reports } = subscription.subject;
    if (!consumer || subscription.subject.namespace !== namespace || reports?.leaving) continue;
    if (!keys.some(selects) || !inAudience(step.who, consumer)) continue;
    const place = placeOf(salt, consumer, step.by, true);
    if (place === undefined) continue;
    const row = { ...identityOf(subscription, consumer), ...clientOf(subscription, consumer), place };
    if (rows.push({ ...row, has: false, leaving: false, ...noCalls }) === mostRows) break;
  }
  return rows;
}

/** @param step see Census.followers */
export function ownWatches(subscriptions: Subscriptions, release: Release, step?: number): WatchRow[] {
  const nowMs = subscriptions.now();
  const placeInStep = step === undefined ? undefined : placesIn(release, step);
  const rows: WatchRow[] = [];
  for (const subscription of [...subscriptions, ...subscriptions.ended].filter(isOfDocuments)) {
    const { subject, end } = subscription;
    const { consumer, reports } = subject;
    if (!consumer || !concerns(release, subject) || (end && end.revision < release.id)) continue;
    const entered = enteredAt(release, consumer);
    const row = rowOf(subscription, consumer, release, entered ?? Number.POSITIVE_INFINITY, nowMs);
    const client = placeInStep && clientOf(subscription, consumer);
    const details = client && {
      ...client,
      refusing: row.refusal === undefined ? undefined : client.processes,
      place: placeInStep(consumer, entered !== undefined),
      enteredAt: entered,
      before: entered !== undefined && row.has ? reports?.countsBefore(entered, nowMs) : undefined,
    };
    if (rows.push({ ...row, ...details }) === mostRows) break;
  }
  return rows;
}

/** A pinned canary whose labels have left the audience still holds the release, so it keeps its place. */
function placesIn(release: Release, index: number): (consumer: Consumer, isIn: boolean) => number | undefined {
  const step = release.steps[index];
  const pinned = pinnedPlaces(release, index);
  return (consumer, isIn) => {
    const place = step && placeOf(release.salt, consumer, step.by, release.pinned);
    if (!step || place === undefined) return undefined;
    return inAudience(step.who, consumer) || (isIn && pinned.has(place)) ? place : undefined;
  };
}

function identityOf({ name: watch }: Subscription, consumer: Consumer) {
  const name = consumerName(consumer);
  return { watch: watch || name, name, service: consumer.service, instance: consumer.instance };
}

function clientOf({ name, address, end, subject }: Subscription<Documents>, consumer: Consumer) {
  // The watches of older clients are named `{host}:{pid}:{random}:config`.
  const id = consumer.clientId || (/^[^:]*:\d+(?=:)/.exec(name)?.[0] ?? (name || address));
  return { processes: end ? [] : [id], instances: subject.reports?.instances ?? [] };
}

function rowOf(
  subscription: Subscription<Documents>,
  consumer: Consumer,
  release: Release,
  entered: number,
  nowMs: number,
): WatchRow {
  const { position, end } = subscription;
  const { reports } = subscription.subject;
  const has = position.news >= entered;
  const heldBack = reports && reports.revision >= entered ? reports.heldBack : [];
  return {
    ...identityOf(subscription, consumer),
    has,
    refusal: heldBack.find((held) => release.versions.some(({ key }) => key === held.key))?.reason,
    endedMs: end && Math.round(nowMs - end.atMs),
    leaving: reports?.leaving ?? false,
    ...(reports?.countsFrom(has ? entered : 0, nowMs) ?? noCalls),
  };
}

/** Who has left on purpose does not count, unless it has refused the release first. */
export function followersOf(rows: readonly WatchRow[]): Follower[] {
  const newestFirst = [...rows].sort((a, b) => (a.endedMs ?? -1) - (b.endedMs ?? -1));
  const seen = new Set<string>();
  const byConsumer = new Map<string, [WatchRow, ...WatchRow[]]>();
  for (const row of newestFirst) {
    if (seen.has(row.watch)) continue;
    seen.add(row.watch);
    if (row.leaving && row.refusal === undefined) continue;
    // Processes that share a name are on different sides if their other facts differ.
    const key = `${row.place} ${row.enteredAt !== undefined} ${row.name}`;
    if (!byConsumer.get(key)?.push(row)) byConsumer.set(key, [row]);
  }
  return [...byConsumer.values()].map(followerOf);
}

/** @param rows newest first */
function followerOf(rows: readonly [WatchRow, ...WatchRow[]]): Follower {
  const { name, service, instance, place, enteredAt } = rows[0];
  const instances = rows.flatMap((row) => row.instances ?? []);
  return {
    name,
    service,
    instance,
    has: rows.some(({ has }) => has),
    live: rows.some(({ endedMs }) => endedMs === undefined),
    // The first of them: a program that crashes again and again has been broken since then.
    brokenMs: rows.findLast(({ leaving, endedMs }) => !leaving && endedMs !== undefined)?.endedMs,
    refusal: rows.find(({ refusal }) => refusal !== undefined)?.refusal,
    ...sumOfCounts(rows),
    place,
    enteredAt,
    processes: [...new Set(rows.flatMap(({ processes }) => processes ?? []))],
    refusing: [...new Set(rows.flatMap(({ refusing }) => refusing ?? []))],
    instances: [...new Map(instances.map((each) => [`${each.service}/${each.instance}`, each])).values()],
    before: sumOfCounts(rows.flatMap(({ before }) => before ?? [])),
  };
}
