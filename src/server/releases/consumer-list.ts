/**
 * Lists the consumers of a release. Each member reports the watches that it serves, and the querying member merges each
 * consumer's watches into one row (merge-watches.ts).
 */
import { limits } from '../../base/limits.js';
import { type Consumer, type ConsumerInstance, consumerName, readinessMsOf } from '../../core/model/consumer.js';
import {
  type CanaryEnrollment,
  inAudience,
  isBakeOnly,
  type Release,
  type Step,
  slotsOf,
} from '../../core/model/releases/release.js';
import type { CallCounts, ProcessExit } from '../../replica/watch/reports.js';
import {
  isDocumentSubscription,
  type Subscription,
  type Subscriptions,
  type WatchedDocuments,
} from '../../replica/watch/subscriptions.js';
import type { PollStamp } from '../config/polling/latest-polls.js';
import { membership, rankOf, selectedAt } from './rank.js';
import type { Job, Run } from './runs.js';
import { concerns, type DocumentReadScope } from './served-version.js';

export interface ConsumerSource {
  /**
   * Returns the distinct ranks, in ascending order, of the consumers that watch one of the keys and match the step's
   * filters. A rank (`place`) is the hash that orders consumers for canary selection. Only for releases in the older
   * format, without `Release.pinned`.
   */
  ranks(query: RanksQuery): Promise<Ranks & Coverage>;
  /**
   * Lists the consumers of a release.
   * @param step the index of the release step whose rules order the consumers for canary selection; only if
   * `Release.pinned` is set
   */
  followers(namespace: string, release: number, step?: number): Promise<ConsumerList>;
}

export interface CandidateSource extends ConsumerSource {
  /**
   * Returns the consumers that watch one of the keys and are eligible for the step, for a release that has not started.
   */
  candidates(query: RanksQuery): Promise<ConsumerList>;
}

export interface ConsumerList extends Coverage {
  readonly followers: ReleaseConsumer[];
  /**
   * The canary selection hashes (ranks) of all watches that any member knows about, including watches that have ended.
   */
  readonly knownRanks?: ReadonlySet<number | undefined>;
  /** True if there are readers that only the bake time will select. They are not listed. */
  readonly awaitsBake?: boolean;
  /** Groups of jobs whose every run has another name, so that no run can be selected in advance. */
  readonly unnamedJobs?: readonly string[];
  /** They are not among the followers. */
  readonly exitedCanaries?: readonly (ExitedCanary & Pick<WatchRow, 'endedMs'>)[];
}

/** A long-running canary that has exited without a known cause. */
export interface ExitedCanary {
  readonly name: string;
  readonly cohort: string;
}

export interface Coverage {
  /** True if the list was truncated because there are too many consumers. */
  readonly tooMany: boolean;
  /** Members that did not respond. Their consumers are missing from the list. */
  readonly silent: string[];
}

export interface Ranks {
  readonly places: number[];
}

export interface RanksQuery {
  readonly namespace: string;
  readonly keys: readonly string[];
  readonly salt: string;
  readonly step: Pick<Step, 'who' | 'by'>;
}

/**
 * A consumer of a release's documents, with its recent request counts. For a canary, the counts cover only the time
 * since it received the release.
 */
export interface ReleaseConsumer extends Pick<Consumer, 'name' | 'service' | 'instance'>, CallCounts, Partial<Details> {
  /** True if the consumer was sent the release. */
  readonly has: boolean;
  /** True if the consumer has an open watch. */
  readonly live: boolean;
  /**
   * Time since one of the consumer's watches broke during the release without being resumed. If the consumer is also
   * `live`, its process has restarted.
   */
  readonly brokenMs?: number;
  /** The reason why the consumer rejected the release. */
  readonly refusal?: string;
  /** True if the consumer has not confirmed the release that it was sent, or has hung up during a poll. */
  readonly isUnconfirmed?: boolean;
  /** True if the consumer's protocol can neither reject a version nor report errors. */
  readonly isPassive?: boolean;
  readonly isPolling?: boolean;
  /** The time that its instance's readiness probe needs to fail, if it declares one. */
  readonly readinessMs?: number;
  /** How often it has recently restarted without shutting down in order. */
  readonly restarts?: number;
  /** How one of its processes crashed, by that process's own report. */
  readonly crash?: string;
  /** How many of its processes have ended without a known cause. */
  readonly unexplainedExits?: number;
  /** Time since the newest of its broken watches was opened. */
  readonly brokenAgeMs?: number;
  /** Time since it started again, after it had shut down in order with the release. */
  readonly restartedMs?: number;
  /** True if it is selected, but has the stable version because canary analysis has suspended the release or withdrawn it. */
  readonly isWithheld?: boolean;
  /** The application that it names, or else the first of the release's documents that it reads. */
  readonly kind?: string;
  /** Services that it seems to belong to, although its instance is unknown. */
  readonly services?: readonly string[];
  readonly job?: Job;
  /** Its counts by report interval, oldest first. Omitted in a large fleet. */
  readonly intervals?: readonly CallCounts[] | undefined;
  /** Its requests of the last few minutes, up to its first selection. */
  readonly past?: CallCounts | undefined;
  /** True if it replaces its processes all the time, as it did without the release. */
  readonly isRecycled?: boolean;
}

/** Consumer details that are collected only for releases that record their canaries individually (`Release.pinned`). */
interface Details {
  /**
   * The hash that orders the consumer for canary selection, or undefined if the consumer does not match the step's
   * filters.
   */
  readonly place: number | undefined;
  /** The revision at which the consumer became a canary, or undefined if it is not one. */
  readonly enteredAt: number | undefined;
  /** IDs of the consumer's processes that have an open watch. Several processes can share a consumer name. */
  readonly processes: readonly string[];
  /** IDs of the processes that rejected the release. */
  readonly refusing: readonly string[];
  /** The service instances that the consumer's clients have registered. */
  readonly instances: readonly ConsumerInstance[];
  /** The consumer's request counts from just before it received the release. */
  readonly before: CallCounts | undefined;
}

/** One watch, as reported by the member that serves or served it. */
export interface WatchRow
  extends Omit<ReleaseConsumer, 'live' | 'brokenMs' | 'brokenAgeMs' | 'crash' | 'unexplainedExits' | 'restartedMs'> {
  /** The watch's name, which stays the same when it reconnects to another member. */
  readonly watch: string;
  /** Time since the watch ended on this member. */
  readonly endedMs?: number;
  /** Time since the watch opened on this member. */
  readonly ageMs?: number;
  /** True if only the bake time will select it (see bakeOnlyLabel). */
  readonly awaitsBake?: boolean;
  /** True if it ended before its consumer's suspension had taken effect. */
  readonly isBeforeUndo?: boolean;
  readonly leaving: boolean;
  readonly exit?: ProcessExit;
  /** Set if the row stands for a polling consumer. */
  readonly poll?: PollStamp;
  /** True if it was opened after its consumer had been selected. */
  readonly isFromRelease?: boolean;
  /** Set if the row is not a watch, but lists a consumer's recent exits (exit-rows.ts). */
  readonly runs?: readonly Run[];
}

/** A row before its member has linked it to instances. */
export interface LocalRow extends WatchRow {
  readonly origin: {
    readonly address: string;
    readonly app?: string | undefined;
    readonly node?: string | undefined;
    /** See WatchedDocuments.standsFor. */
    readonly namespace?: string | undefined;
  };
}

/** The adapters of passive consumers describe the program in labels. Other consumers' labels could mean anything. */
export function originOf({ labels }: Consumer, address: string, isPassive: boolean): LocalRow['origin'] {
  if (!isPassive) return { address };
  return labels.app === undefined
    ? { address: labels.address ?? address, node: labels.node }
    : { address: labels.ip ?? address, app: labels.app };
}

/** Groups the consumers that have no service: see ReleaseConsumer.kind. */
export function kindOf(
  { app }: LocalRow['origin'],
  keys: readonly string[],
  selects: (key: string) => boolean,
): string {
  return app ? `app ${app}` : `readers of ${keys.find(selects)}`;
}

/** One row more than the limit signals that the list is truncated. */
const maxRows = () => limits.consumersPerRelease + 1;
const noCalls: CallCounts = { calls: 0, errors: 0 };

/**
 * Returns the canary selection hashes (ranks) of the consumers connected to this member.
 * @param polling the polling consumers, which are included along with the watches
 */
export function localRanks(
  subscriptions: Subscriptions,
  { namespace, keys, salt, step }: RanksQuery,
  polling: readonly DocumentReadScope[] = [],
): Ranks {
  const watching = [...subscriptions].filter(isDocumentSubscription).map(({ subject }) => subject);
  const ranks = new Set<number>();
  for (const subject of [...watching, ...polling]) {
    if (subject.namespace !== namespace || !subject.consumer) continue;
    if (!keys.some(subject.selects) || !inAudience(step.who, subject.consumer)) continue;
    const rank = rankOf(salt, subject.consumer, step.by);
    if (rank !== undefined && ranks.add(rank).size === maxRows()) break;
  }
  return { places: [...ranks] };
}

export function localCandidates(subscriptions: Subscriptions, { namespace, keys, salt, step }: RanksQuery): LocalRow[] {
  const rows: LocalRow[] = [];
  for (const subscription of [...subscriptions].filter(isDocumentSubscription)) {
    const { consumer, selects, reports } = subscription.subject;
    if (!consumer || subscription.subject.namespace !== namespace || reports?.leaving || reports?.exit) continue;
    if (!keys.some(selects) || !inAudience(step.who, consumer) || isBakeOnly(consumer)) continue;
    const rank = rankOf(salt, consumer, step.by, true);
    if (rank === undefined) continue;
    const row = { ...identityOf(subscription, consumer, keys), ...clientOf(subscription, consumer), place: rank };
    const counts = reports?.countsFrom(0, subscriptions.now()) ?? noCalls;
    if (rows.push({ ...row, has: false, leaving: false, ...counts }) === maxRows()) break;
  }
  return rows;
}

/**
 * Returns a row for each watch of a release's documents on this member.
 * @param step see ConsumerSource.followers
 */
export function localWatches(subscriptions: Subscriptions, release: Release, step?: number): LocalRow[] {
  const nowMs = subscriptions.now();
  const rankInStep = step === undefined ? undefined : ranksIn(release, step);
  const rows: LocalRow[] = [];
  const concerned = [...subscriptions, ...subscriptions.ended]
    .filter(isDocumentSubscription)
    .filter(
      ({ subject, end }) => subject.consumer && concerns(release, subject) && !(end && end.revision < release.id),
    );
  // Ended processes must not make the list too long to analyze, so the oldest make way, also for polling consumers.
  let surplus = concerned.length - limits.consumersPerRelease / 2;
  // The response must fit into one peer message. In so large a fleet, the sums of 30 s say enough.
  const hasRoom = concerned.length <= limits.consumersPerRelease / 4;
  for (const subscription of concerned) {
    const { subject, end } = subscription;
    const { consumer, reports } = subject;
    if (!consumer || (isOldExit(subscription, nowMs) && surplus-- > 0)) continue;
    const member = membership(release, consumer);
    const entered = member.enteredAt;
    const isSelected = entered !== undefined || member.isWithheld === true;
    const own = rowOf(subscription, consumer, release, member, nowMs);
    // Until the bake time, such a consumer belongs to neither group.
    const row = isSelected || !isBakeOnly(consumer) ? own : { ...own, leaving: true, awaitsBake: !end };
    const client = rankInStep && clientOf(subscription, consumer);
    const details = client && {
      refusing: row.refusal === undefined ? undefined : client.processes,
      place: rankInStep(consumer, isSelected),
      enteredAt: entered,
      before: entered === undefined ? undefined : reports?.countsBefore(entered, nowMs),
    };
    const history = hasRoom && {
      intervals: row.calls > 0 ? reports?.intervalsFrom(countedFrom(subscription, member), nowMs) : undefined,
      past: reports?.pastBefore(isSelected ? selectedAt(release, consumer) : Number.POSITIVE_INFINITY, nowMs),
    };
    if (rows.push(Object.assign(row, client, details, history)) === maxRows()) break;
  }
  return rows;
}

/** Returns true if a process ended without a failure, and its counts have expired. */
function isOldExit({ subject: { reports }, end }: Subscription<WatchedDocuments>, nowMs: number): boolean {
  if (!end || !reports?.leaving || reports.heldBack.length > 0) return false;
  return nowMs - end.atMs > limits.reportedCallsMs;
}

/**
 * Returns a function that computes a consumer's canary selection hash (rank) for a step. An already selected canary
 * keeps its hash even if its labels no longer match the step's filters, because it still has the release.
 */
export function ranksIn(release: Release, index: number): (consumer: Consumer, isIn: boolean) => number | undefined {
  const step = release.steps[index];
  const { pinned } = slotsOf(release, index);
  return (consumer, isIn) => {
    const rank = step && rankOf(release.salt, consumer, step.by, release.pinned);
    if (!step || rank === undefined) return undefined;
    return inAudience(step.who, consumer) || (isIn && pinned.has(rank)) ? rank : undefined;
  };
}

export function identityOf(
  subscription: Pick<Subscription<WatchedDocuments>, 'name' | 'address' | 'subject'>,
  consumer: Consumer,
  keys: readonly string[],
) {
  const { address, subject } = subscription;
  const name = consumerName(consumer);
  const origin = { namespace: subject.standsFor, ...originOf(consumer, address, subject.instances !== undefined) };
  const { service, instance } = consumer;
  const kind = service === '' ? kindOf(origin, keys, subject.selects) : undefined;
  return {
    watch: subscription.name || name,
    name,
    origin,
    service,
    instance,
    kind,
    readinessMs: readinessMsOf(consumer),
  };
}

function clientOf({ name, address, end, subject }: Subscription<WatchedDocuments>, consumer: Consumer) {
  const id = consumer.clientId || name || address;
  const linked = subject.instances?.();
  return {
    processes: end ? [] : [id],
    instances: linked ?? subject.reports?.instances ?? [],
    isPassive: linked && true,
  };
}

function rowOf(
  subscription: Subscription<WatchedDocuments>,
  consumer: Consumer,
  release: Release,
  member: CanaryEnrollment,
  nowMs: number,
): LocalRow {
  const { enteredAt: entered = Number.POSITIVE_INFINITY, removedAt = 0, isWithheld } = member;
  const { position, end, sinceMs } = subscription;
  const keys = release.versions.map(({ key }) => key);
  const { reports } = subscription.subject;
  const has = position.lastChange >= entered;
  const heldBack = reports && reports.revision >= entered ? reports.heldBack : [];
  // A request or a forked job that began with the new version can still crash after the stable one has been sent.
  const isAftermath =
    end !== undefined &&
    release.movedAt === removedAt &&
    Date.now() - (nowMs - end.atMs) < release.movedAtMs + limits.incidents.attributionMs;
  return {
    has,
    ...identityOf(subscription, consumer, keys),
    isWithheld,
    isFromRelease:
      (!end && (has || isWithheld) && (reports?.firstRevision ?? 0) >= selectedAt(release, consumer)) || undefined,
    isBeforeUndo: (isWithheld && end && (position.lastChange < removedAt || isAftermath)) || undefined,
    ageMs: Date.now() - sinceMs,
    isUnconfirmed: (has && !end && reports && reports.revision < entered) || undefined,
    refusal: heldBack.find((held) => keys.includes(held.key))?.reason,
    endedMs: end && Math.round(nowMs - end.atMs),
    leaving: reports?.leaving ?? false,
    exit: reports?.exit,
    ...(reports?.countsFrom(countedFrom(subscription, member), nowMs) ?? noCalls),
  };
}

/** Returns the revision from which a watch has had its current version. */
function countedFrom(
  { position }: Subscription<WatchedDocuments>,
  { enteredAt, removedAt = 0 }: CanaryEnrollment,
): number {
  return enteredAt !== undefined && position.lastChange >= enteredAt ? enteredAt : removedAt;
}
