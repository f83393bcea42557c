/**
 * What the leader remembers about one release's consumers between analysis rounds. A new leader starts afresh, so it
 * observes them for longer. All times are on the cluster clock.
 */

import { limits } from '../../base/limits.js';
import { NO_RANK } from '../../core/model/releases/release.js';
import type { CallCounts } from '../../replica/watch/reports.js';
import { mostlyServes, noCalls, normalOf } from './comparison.js';
import type { ExaminedConsumer } from './consumer-health.js';
import type { ConsumerList } from './consumer-list.js';
import { Series } from './series.js';

interface Observation {
  readonly consumer: ExaminedConsumer;
  /** Changes whenever one of its instances registers or changes its condition. */
  readonly fingerprint: string;
  /** When the consumer was first listed. Undefined if no earlier list was reliable. */
  readonly joinedAt: number | undefined;
  /** Since when it has had its version, has been running with it, and has been failing. */
  readonly versionSince: number;
  readonly runningSince: number | undefined;
  readonly failingSince: number | undefined;
  /** False if the consumer may have had its version before `versionSince`. */
  readonly isVersionExact: boolean;
  /** Its longest run with this version. */
  readonly longestMs: number;
  /** Since when it has been without a result. */
  unsettledSince: number | undefined;
  /** When its result was last that it works. */
  passedAt: number | undefined;
  /** True once it has served requests with this version. */
  readonly hasServed: boolean;
}

/** A canary that no member lists any more. */
interface Absence {
  readonly since: number;
  /** Unknown if it left before this leader's first round. */
  readonly observation?: Observation | undefined;
  /** False if no member knows how it ended, so that it may have crashed. */
  readonly isOrderly: boolean;
}

/** A canary's requests before it got the release, which members soon forget. */
interface Before {
  readonly enteredAt: number | undefined;
  readonly recent: CallCounts;
  /** The minutes before it was first selected. */
  readonly past: CallCounts;
  readonly normal: CallCounts;
}

/** The completeness of the consumer list in one analysis round. */
export interface Listing extends Pick<ConsumerList, 'knownRanks'> {
  /** False if running consumers may be missing. */
  readonly isReliable: boolean;
}

export class Observations {
  private known = new Map<string, Observation>();
  /** By selection hash, or by name if the current step does not rank the canary. */
  private readonly absences = new Map<number | string, Absence>();
  private readonly befores = new Map<string, Before>();
  private readonly everSeen = new Set<string>();
  /** The series that this round has used, and those of the previous one. */
  private series = new Map<string, Series>();
  private lastSeries = new Map<string, Series>();
  /**
   * True once an earlier round has had a reliable list. Until then, a consumer that appears may have been running all
   * along: its member had not answered, or it was reconnecting.
   */
  private knowsFleet = false;
  private wasReliable = false;
  private clock = 0;
  /** For each service that has lost a consumer in this round, that consumer's name. */
  gone = new Map<string, string>();
  /** The services that a new consumer has joined in this round, or that one on the stable version has left. */
  turnover = new Set<string>();
  /** When the time of the current step ran out. */
  dueAt: number | undefined;
  /** True once a canary has been seen that also had another release. */
  hasHadRival = false;

  /**
   * @param pinned the step's listed canaries, which may have left before this leader saw them
   */
  record(
    consumers: readonly ExaminedConsumer[],
    clock: number,
    pinned: ReadonlySet<number>,
    { knownRanks, isReliable }: Listing,
  ): void {
    const before = this.known;
    this.clock = clock;
    this.knowsFleet ||= this.wasReliable;
    this.wasReliable = isReliable;
    [this.lastSeries, this.series] = [this.series, new Map()];
    // If processes that share a name are in both groups, the canary comes last and counts.
    const ordered = consumers.toSorted((a, b) => Number(a.has) - Number(b.has));
    this.known = new Map(ordered.map((each) => [each.name, this.observe(each, before.get(each.name))]));
    const gone = [...before.values()].filter(({ consumer }) => !this.known.has(consumer.name));
    const isOrderly = (rank: number | string) =>
      !pinned.has(rank as number) || knownRanks?.has(rank as number) !== false;
    // A canary can be selected and leave between two rounds.
    const wasSelected = ({ consumer: { enteredAt, place } }: Observation) =>
      enteredAt !== undefined || pinned.has(place ?? NO_RANK);
    for (const observation of gone.filter(wasSelected)) {
      const slot = slotOf(observation.consumer);
      this.absences.set(slot, { since: clock, observation, isOrderly: isOrderly(slot) });
    }
    for (const rank of pinned)
      if (!this.absences.has(rank)) this.absences.set(rank, { since: clock, isOrderly: isOrderly(rank) });
    for (const consumer of consumers) this.absences.delete(slotOf(consumer));
    for (const [slot, { since }] of this.absences)
      if (clock - since > limits.startupDeadlineMs && !pinned.has(slot as number)) this.absences.delete(slot);
    if (this.befores.size > 2 * limits.consumersPerRelease) this.befores.clear();
    // A former canary that comes back was restarted, which is no sign of a deployment.
    const newcomers = consumers.filter(({ name }) => this.knowsFleet && !this.everSeen.has(name));
    const leavers = gone.flatMap((each) => (wasSelected(each) ? [] : each.consumer));
    this.turnover = new Set([...newcomers, ...leavers].map(({ cohort }) => cohort));
    this.gone = new Map(gone.map(({ consumer }) => [consumer.cohort, consumer.name]));
    if (this.everSeen.size > limits.consumersPerRelease * 2) this.everSeen.clear();
    for (const { name } of consumers) this.everSeen.add(name);
  }

  /** Returns a group's requests up to this round. A series ends with the first round that does not ask for it. */
  seriesOf(name: string, group: readonly ExaminedConsumer[]): Series {
    const series = (this.lastSeries.get(name) ?? new Series()).update(group, this.clock);
    this.series.set(name, series);
    return series;
  }

  /** Returns a canary's requests in the 30 s before it got the release, if there were any. */
  beforeOf(canary: ExaminedConsumer): CallCounts | undefined {
    const recent = this.remember(canary)?.recent;
    return recent?.calls ? recent : undefined;
  }

  /** Returns the requests that show how a canary normally does on the stable version. */
  pastOf(canary: ExaminedConsumer): CallCounts {
    return this.remember(canary)?.normal ?? noCalls;
  }

  /** Returns true if the consumer has started so recently that it may be slow without getting faster. */
  mayBeCold(consumer: ExaminedConsumer): boolean {
    const { ms, isExact } = this.versionAge(consumer.name);
    const startedMs = consumer.has || !isExact ? this.startedMs(consumer) : ms;
    return startedMs !== undefined && startedMs < limits.incidents.warmupMs;
  }

  /** Returns true if a canary has served requests since it got the release, even if it has restarted since. */
  hasServed(canary: ExaminedConsumer): boolean {
    const last = this.known.get(canary.name) ?? this.absences.get(slotOf(canary))?.observation;
    return canary.has && last?.consumer.has === true && last.consumer.enteredAt === canary.enteredAt && last.hasServed;
  }

  /** Returns the canaries that may be restarting. One that a new consumer of its service has replaced is not. */
  awaitedAbsences(): { readonly name: string | undefined; readonly isEarly: boolean }[] {
    const isRecent = (clock: number | undefined) => clock !== undefined && this.clock - clock < limits.restartGraceMs;
    const grown = new Set(
      [...this.known.values()].flatMap((each) => (isRecent(each.joinedAt) ? each.consumer.cohort : [])),
    );
    return [...this.absences.values()].flatMap(({ since, observation, isOrderly }) => {
      const isAwaited = isOrderly
        ? isRecent(since) && !grown.has(observation?.consumer.cohort ?? '')
        : this.clock - since < limits.startupDeadlineMs;
      const isEarly = this.isEarly(observation?.unsettledSince ?? since);
      return isAwaited ? { name: observation?.consumer.name, isEarly } : [];
    });
  }

  /** Returns how long the consumer has been running with its version. A crash loop never gets far. */
  runningMs(name: string): number {
    const since = this.known.get(name)?.runningSince;
    return since === undefined ? -1 : this.clock - since;
  }

  longestRunMs(name: string): number {
    return this.known.get(name)?.longestMs ?? 0;
  }

  /** Returns how long it is known to have had its version, and whether this leader saw it get that. */
  versionAge(name: string): { readonly ms: number; readonly isExact: boolean } {
    const { versionSince = this.clock, isVersionExact = this.knowsFleet } = this.known.get(name) ?? {};
    return { ms: this.clock - versionSince, isExact: isVersionExact };
  }

  /** Returns the time since a canary's start, if it has had the release from its start. */
  startedMs({ name, has, startedMs }: ExaminedConsumer): number | undefined {
    const { joinedAt, versionSince } = this.known.get(name) ?? {};
    return (
      startedMs ?? (has && joinedAt !== undefined && joinedAt === versionSince ? this.clock - joinedAt : undefined)
    );
  }

  /** Returns true if the consumer is failing, and began to after that time. */
  hasFailedAfter({ name, health }: ExaminedConsumer, clock: number): boolean {
    return health.kind === 'failing' && !health.isOld && (this.known.get(name)?.failingSince ?? this.clock) > clock;
  }

  /** Returns true if the consumer came during the release, and failed as soon as a signal could show it. */
  hasNeverWorked({ name, detectionMs }: ExaminedConsumer): boolean {
    const { joinedAt, failingSince } = this.known.get(name) ?? {};
    if (joinedAt === undefined || failingSince === undefined) return false;
    return failingSince - joinedAt <= Math.max(detectionMs, limits.minStepMs);
  }

  /** Notes that the canary has a result. */
  settle(name: string, hasPassed: boolean): void {
    const observation = this.known.get(name);
    if (!observation) return;
    observation.unsettledSince = undefined;
    if (hasPassed) observation.passedAt = this.clock;
  }

  /** Returns true if the canary started with the release, and has not been seen to work since. */
  hasUnprovenStart(canary: ExaminedConsumer): boolean {
    const startedMs = this.startedMs(canary);
    const passedAt = this.known.get(canary.name)?.passedAt;
    return startedMs !== undefined && (passedAt === undefined || this.clock - passedAt > startedMs);
  }

  /** Returns true if the canary lost its result while the step still had time. Later ones must not prolong it forever. */
  wasUnsettledEarly(name: string): boolean {
    return this.isEarly(this.known.get(name)?.unsettledSince ?? this.clock);
  }

  private isEarly(clock: number): boolean {
    return clock <= (this.dueAt ?? this.clock);
  }

  private observe(consumer: ExaminedConsumer, present: Observation | undefined): Observation {
    const { clock } = this;
    const {
      name,
      has,
      enteredAt,
      isWithheld,
      health,
      awaited,
      instances,
      restarts = 0,
      unexplainedExits = 0,
    } = consumer;
    const absence = this.absences.get(slotOf(consumer));
    const last = present ?? (absence?.observation?.consumer.name === name ? absence.observation : undefined);
    const was = last?.consumer;
    const isSameVersion = was?.has === has && was.enteredAt === enteredAt && was.isWithheld === isWithheld;
    const changes = instances.map((each) => [each.createRevision, each.healthChangedAtMs, each.statusChangedAtMs]);
    const fingerprint = consumer.isRecycled ? '' : changes.join();
    // The counts also fall, as members forget old exits.
    const hasRestarted =
      restarts > (was?.restarts ?? 0) ||
      unexplainedExits > (was?.unexplainedExits ?? 0) ||
      (consumer.restartedMs ?? Number.POSITIVE_INFINITY) < (was?.restartedMs ?? Number.POSITIVE_INFINITY);
    const isSteady = isSameVersion && present?.fingerprint === fingerprint && !hasRestarted;
    const isRunning = health.kind === 'running' && awaited === '';
    const runningSince = isRunning ? ((isSteady ? present.runningSince : undefined) ?? clock) : undefined;
    const isNewcomer = !last && this.knowsFleet && !this.everSeen.has(name);
    return {
      consumer,
      fingerprint,
      joinedAt: isNewcomer ? clock : last?.joinedAt,
      versionSince: isSameVersion && last ? last.versionSince : clock,
      isVersionExact: last ? !isSameVersion || last.isVersionExact : this.knowsFleet,
      runningSince,
      longestMs: Math.max(isSameVersion && last ? last.longestMs : 0, clock - (runningSince ?? clock)),
      failingSince: health.kind === 'failing' ? (present?.failingSince ?? clock) : undefined,
      unsettledSince: last?.unsettledSince ?? absence?.since ?? (isSteady && isRunning ? undefined : clock),
      passedAt: isSameVersion ? last?.passedAt : undefined,
      hasServed: (isSameVersion && last?.hasServed) || mostlyServes(consumer),
    };
  }

  private remember({ name, has, enteredAt, before = noCalls, past = noCalls }: ExaminedConsumer): Before | undefined {
    if (!has) return undefined;
    const last = this.befores.get(name);
    const kept = last?.enteredAt === enteredAt ? last : undefined;
    if (kept && before.calls <= kept.recent.calls) return kept;
    const longest = last && last.past.calls > past.calls ? last.past : past;
    const fresh = { enteredAt, recent: before, past: longest, normal: normalOf(before, longest) };
    this.befores.set(name, fresh);
    return fresh;
  }
}

function slotOf({ place, name }: ExaminedConsumer): number | string {
  return place ?? name;
}
