/** Derives one consumer's health from its watches and from the instances that it is linked to. */

import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { formatDuration } from '../../base/text/duration.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ConsumerInstance } from '../../core/model/consumer.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { instancePath, REGISTRY_ROOT } from '../../core/model/registry-keys.js';
import type { Release } from '../../core/model/releases/release.js';
import { endOf, type InstanceEnd, instanceAt } from '../registry/instance-history.js';
import { type InstanceRow, readRow } from '../registry/instance-row.js';
import { serviceNameOf } from '../registry/service-index.js';
import { cohortNameOf, servicesOf } from './cohort.js';
import type { ReleaseConsumer } from './consumer-list.js';
import { inTurns, type MachineHost } from './in-turns.js';
import {
  detectionMs,
  failureText,
  type InstanceSignal,
  minStepMs,
  podOf,
  signalOf,
  stoppedSyncOf,
} from './instance-signal.js';

/**
 * - `running`: no failure shows. That means healthy only if the consumer has a health signal.
 * - `unknown`: it is starting, reconnecting or draining, or has not confirmed the version.
 * - `left`: it shut down in order or is in maintenance, and belongs to neither group.
 */
export type ConsumerHealth = { readonly kind: 'running' | 'unknown' | 'left' } | Failure;

interface Failure {
  readonly kind: 'failing';
  readonly why: string;
  /** True if it was already failing before it received the release. */
  readonly isOld: boolean;
  readonly seenIn?: 'requests';
  /** How long its requests had been failing when that became clear. */
  readonly lastedMs?: number;
  /** See `stoppingOf`. */
  readonly stopping?: number;
}

export interface ExaminedConsumer extends Omit<ReleaseConsumer, 'instances'> {
  readonly health: ConsumerHealth;
  readonly instances: readonly InstanceRow[];
  /** The keys of its instances, including those that are not registered. */
  readonly instanceKeys: readonly Key[];
  /** The names of the Kubernetes pods behind its instances, by which metrics know them. */
  readonly pods: readonly string[];
  /** All services that it belongs to. */
  readonly services: readonly string[];
  /** The service that it is compared within. Consumers without one are grouped by their kind. */
  readonly cohort: string;
  /** Time since it started, if it had the release at its start. It is 0 while it is still starting. */
  readonly startedMs: number | undefined;
  /** True if one of its instances is registered, or was during the release. */
  readonly isLinked: boolean;
  /** True if one of its instances was failing when it got the release. */
  readonly wasDown: boolean;
  /** The time that its health checks need to fail, or 0 if it has none. */
  readonly detectionMs: number;
  readonly minStepMs: number;
  /** Whether a health check, a readiness probe or its reported requests would show that it works. */
  readonly hasSignal: boolean;
  /** The reason why its readiness probe has no result that the release could advance on, or empty. */
  readonly awaited: string;
}

interface Listed {
  readonly version: KeyVersion;
  readonly row: InstanceRow;
  readonly signal: InstanceSignal;
}

export type ReleaseStart = Pick<Release, 'id' | 'undo'>;

const running = { kind: 'running' } as const;
const unknown = { kind: 'unknown' } as const;
const left = { kind: 'left' } as const;

/** How long the remaining instances of a disconnected consumer get to show a crash, after another ended in order. */
const crashEvidenceMs = 60_000;
const clockSkewMs = 500;

/** Omits the consumers that have left. */
export async function examineAll(
  host: MachineHost,
  release: ReleaseStart,
  consumers: readonly ReleaseConsumer[],
): Promise<ExaminedConsumer[]> {
  const all: ExaminedConsumer[] = [];
  await inTurns(
    consumers,
    (consumer) => all.push(examine(host.machine, release, consumer)),
    ({ instances = [] }) => 1 + instances.length,
  );
  return all.filter(({ health }) => health.kind !== 'left');
}

export function examine(machine: StateMachine, release: ReleaseStart, consumer: ReleaseConsumer): ExaminedConsumer {
  const since = (consumer.has && consumer.enteredAt) || release.undo?.resumedAt || release.id;
  const listed = recordsOf(machine, consumer).map((version) => ({
    version,
    row: readRow(version),
    signal: signalOf(machine, version, since),
  }));
  const ends = keysOf(consumer)
    .flatMap((key) => endOf(machine, key, release.id) ?? [])
    .sort((a, b) => b.revision - a.revision);
  const probed = consumer.readinessMs ? ownOf(consumer, listed) : undefined;
  const isStarting = probed?.row.status === 'STARTING' && probed.signal !== 'withdrawn';
  const stoppedSync = probed && stoppedSyncOf(machine, probed.version);
  const starting = isStarting ? probed : listed.find(({ row, signal }) => signal === 'unsettled' && row.neverPassed);
  const overdue = starting && !stoppedSync ? failureToStart(machine, starting, since) : undefined;
  const failures = [...listed.map((each) => failureOf(consumer, each)), overdue].flatMap((each) => each ?? []);
  const disconnect = afterDisconnect(consumer, listed, ends[0]);
  const health =
    failures.find(({ isOld }) => !isOld) ??
    (disconnect?.kind === 'unknown' ? undefined : disconnect) ??
    lostInstance(listed, ends, since) ??
    failures[0] ??
    disconnect ??
    whileConnected(machine, consumer, listed, ends);
  const active = listed.filter(({ signal }) => signal !== 'withdrawn');
  const longest = (time: typeof detectionMs) => Math.max(0, ...active.map(({ version }) => time(machine, version)));
  const checksMs = Math.max(longest(detectionMs), (probed && consumer.readinessMs) ?? 0);
  // V8 is many times slower at a literal that starts with a spread and then adds properties.
  return {
    cohort: cohortNameOf(consumer),
    ...consumer,
    services: servicesOf(consumer),
    startedMs: consumer.has ? startedMsOf(consumer, listed, ends[0], since) : undefined,
    // A rejection stays evidence after its consumer has left.
    health: health.kind === 'left' && consumer.refusal !== undefined ? running : health,
    instances: listed.map(({ row }) => row),
    instanceKeys: keysOf(consumer),
    pods: listed.flatMap(({ version }) => podOf(version) ?? []),
    isLinked: listed.length + ends.length > 0,
    wasDown: consumer.has && listed.some((each) => conditionAt(machine, each, since) === 'failed'),
    unexplainedExits: hasDrained(consumer, ends[0]) && consumer.brokenMs !== undefined ? 0 : consumer.unexplainedExits,
    detectionMs: checksMs,
    minStepMs: longest(minStepMs),
    hasSignal: checksMs > 0 || consumer.job?.hasSignal || consumer.calls > 0 || (consumer.before?.calls ?? 0) > 0,
    awaited: awaitedText(stoppedSync, isStarting && !overdue?.isOld),
  };
}

/** Returns the create revision of the consumer's failing instance, if that may only be shutting down. */
export function stoppingOf({ health }: Pick<ExaminedConsumer, 'health'>): number | undefined {
  return health.kind === 'failing' ? health.stopping : undefined;
}

type Linked = ConsumerInstance & Pick<ReleaseConsumer, 'instances'>;

/** Returns the records of the consumer's registered instances. */
function recordsOf(machine: StateMachine, consumer: Linked): KeyVersion[] {
  return keysOf(consumer).flatMap((key) => currentVersion(machine, key) ?? []);
}

function keysOf(consumer: Linked): Key[] {
  const named = [consumer, ...(consumer.instances ?? [])].filter(({ instance }) => instance !== '');
  return [...new Set(named.map(instanceKeyOf))];
}

export function instanceKeyOf({ service, instance }: ConsumerInstance): Key {
  return `${REGISTRY_ROOT}${service}/${instance}` as Key;
}

function ownOf(consumer: ReleaseConsumer, listed: readonly Listed[]): Listed | undefined {
  return listed.find(({ version }) => version.key === instanceKeyOf(consumer));
}

/** A restart after a crash is a part of that crash, and so does not count. */
function startedMsOf(
  consumer: ReleaseConsumer,
  listed: readonly Listed[],
  end: InstanceEnd | undefined,
  since: number,
): number | undefined {
  const own = (ownOf(consumer, listed) ?? listed[0])?.row;
  const mayHaveCrashed = end !== undefined && !isOrderly(consumer, end) && (end.revision > since || !own);
  const isNew = !mayHaveCrashed && (own ? own.createRevision > since : end !== undefined);
  if (!isNew) return consumer.restartedMs;
  return own && !own.neverPassed && own.condition !== 'starting' ? Date.now() - own.registeredAtMs : 0;
}

function conditionAt(machine: StateMachine, { version, row }: Listed, revision: number) {
  return (version.modRevision <= revision ? row : instanceAt(machine, version.key, revision))?.condition;
}

function awaitedText(stoppedSync: string | undefined, isStarting: boolean): string {
  if (stoppedSync) return `may not be ready: nothing reports on it, because the sync ${stoppedSync} is down`;
  return isStarting ? 'has not become ready yet' : '';
}

/** A program that cannot start with the release never reports DOWN. Returns undefined while it may still get ready. */
function failureToStart(machine: StateMachine, { version, row }: Listed, since: number): Failure | undefined {
  if (Date.now() - row.statusChangedAtMs < limits.startupDeadlineMs) return undefined;
  const isOld = instanceAt(machine, version.key, since)?.statusChangedAtMs === row.statusChangedAtMs;
  return failing(`did not become ready within ${formatDuration(limits.startupDeadlineMs)}`, isOld);
}

function failureOf(consumer: ReleaseConsumer, { version: { key }, row, signal }: Listed): Failure | undefined {
  if (signal !== 'failed' && signal !== 'alreadyFailed' && signal !== 'failedOrStopping') return undefined;
  const subject = key === instanceKeyOf(consumer) ? '' : `instance ${instancePath(key)}: `;
  const failure = failing(subject + failureText(row), signal === 'alreadyFailed');
  return signal === 'failedOrStopping' ? { ...failure, stopping: row.createRevision } : failure;
}

/** Judges a consumer whose watch ended without a graceful close. Returns undefined if there is no break that matters. */
function afterDisconnect(
  consumer: ReleaseConsumer,
  listed: readonly Listed[],
  end?: InstanceEnd,
): ConsumerHealth | undefined {
  const { live, brokenMs, crash, restarts = 0, processes, has, enteredAt, job } = consumer;
  if (job?.failure) return failing(job.failure);
  if (crash !== undefined && (has || enteredAt === undefined)) return failing(`crashed: ${crash}`);
  if (live && restarts >= limits.crashLoopRestarts * (processes?.length || 1)) return failing('keeps restarting');
  if (brokenMs === undefined) return undefined;
  // It was selected, but ended before the release reached it.
  if (!live && !has && enteredAt !== undefined) return left;
  const own = ownOf(consumer, listed);
  const remaining = (own ? [own] : listed).filter(({ signal }) => signal !== 'withdrawn');
  // A process may exit without closing its watch once its instance is drained.
  if ((listed.length > 0 && remaining.length === 0) || hasDrained(consumer, end)) {
    if (live) return undefined;
    return remaining.length > 0 && brokenMs < crashEvidenceMs ? unknown : left;
  }
  if (live) return own || end ? failing('exited unexpectedly and restarted') : undefined;
  // An end that was drained earlier, or that a registration followed, is its predecessor's. It may only be reconnecting.
  if (end && end.kind !== 'drained' && !own) return failing('exited unexpectedly');
  if (brokenMs < limits.consumerGoneMs) return unknown;
  return failing(end ? 'exited unexpectedly' : 'its watch disconnected');
}

/** A consumer with a watch reports its own shutdown. If it did not, its supervisor deregistered it after a crash. */
function isOrderly({ isPassive, isPolling }: ReleaseConsumer, end: InstanceEnd | undefined): boolean {
  return end?.kind === 'drained' || (end?.kind === 'deregistered' && Boolean(isPassive || isPolling));
}

/** A drain explains the exit of the process that drained, but not that of its successor. */
function hasDrained(consumer: ReleaseConsumer, end: InstanceEnd | undefined): boolean {
  const { brokenAgeMs } = consumer;
  if (brokenAgeMs === undefined || end?.kind !== 'drained') return isOrderly(consumer, end);
  return Date.now() - brokenAgeMs <= end.last.statusChangedAtMs + clockSkewMs;
}

/** A program that hangs, or that crashes beside a file sync, loses its instance but not its watch. */
function lostInstance(listed: readonly Listed[], ends: readonly InstanceEnd[], since: number): Failure | undefined {
  const isReplaced = ({ last, revision }: InstanceEnd) =>
    listed.some(({ row }) => row.service === last.service && (row.id === last.id || revision <= since));
  const lost = ends.find((end) => end.kind === 'lost' && !isReplaced(end));
  if (!lost) return undefined;
  const { namespace, service, id } = lost.last;
  return failing(`instance ${namespace}/${service}/${id} was lost`, lost.revision <= since);
}

function whileConnected(
  machine: StateMachine,
  consumer: ReleaseConsumer,
  listed: readonly Listed[],
  ends: readonly InstanceEnd[],
): ConsumerHealth {
  const active = listed.filter(({ signal }) => signal !== 'withdrawn');
  // An instance that drains itself may be restarting with the new version, so only an operator's override frees its slot.
  if (listed.length > 0 && active.length === 0) return listed.every(({ row }) => row.mark) ? left : unknown;
  if (listed.length === 0 && consumer.isPassive && isOrderly(consumer, ends[0])) return left;
  if (consumer.isUnconfirmed || active.some(({ signal }) => signal !== 'serving')) return unknown;
  if (consumer.readinessMs && !ownOf(consumer, listed)) return unknown;
  if (listed.length > 0 || consumer.instance === '') return running;
  // Its instance is not registered. If it was, or others of its service are, it may be failing to start.
  if (ends.length > 0) return unknown;
  const { namespace, service } = serviceNameOf(consumer.service);
  return machine.service(namespace, service)?.local ? unknown : running;
}

function failing(reason: string, isOld = false): Failure {
  return { kind: 'failing', why: reason, isOld };
}
