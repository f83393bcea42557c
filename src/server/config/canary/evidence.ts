/**
 * Collects the input for canary analysis: a release's consumers, and the registry's health data for their instances.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { current, previous } from '../../../core/machine/kv/range-query.js';
import type { Machine } from '../../../core/machine/machine.js';
import type { Counts, Evidence } from '../../../core/model/canary-analysis.js';
import type { ConsumerInstance } from '../../../core/model/consumer.js';
import { instanceFromVersion } from '../../../core/model/instance.js';
import { healthName, statusName } from '../../../core/model/instance-status.js';
import { instanceKey, settingsKey } from '../../../core/model/registry-keys.js';
import type { Release } from '../../../core/model/release.js';
import type { Group } from '../../../core/model/rollout.js';
import { isSecret } from '../../../core/model/secret.js';
import { settingsFromVersion } from '../../../core/model/service-settings.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import type { Follower } from './census.js';

/**
 * A consumer's health. `left`: it shut down gracefully and counts as neither canary nor control. `isOld`: it was
 * already failing before it received the release.
 */
type Condition = 'well' | 'unchecked' | 'left' | { readonly failure: string; readonly isOld?: boolean };

type Start = Pick<Release, 'id' | 'pinned'>;

const consumersPerTurn = 256;

/** Visits each consumer, yielding to the event loop periodically because every visit reads the registry. */
export async function forEachFollower(followers: readonly Follower[], visit: (follower: Follower) => void) {
  let reads = 0;
  for (const follower of followers) {
    reads += 1 + (follower.instances?.length ?? 0);
    if (reads >= consumersPerTurn) {
      reads = 0;
      await nextTurn();
    }
    visit(follower);
  }
}

/** Accumulates the analysis input for a release, one consumer at a time. */
export class Tally {
  private readonly chosen = nobody();
  private readonly rest = nobody();
  private readonly baseline = { chosenFailing: 0, restFailing: 0, calls: 0, errors: 0 };
  private failure = '';
  private refusal = '';
  private leastMs = 0;

  constructor(
    private readonly release: Release,
    private doubt: string,
  ) {}

  get evidence(): Evidence {
    const { chosen, rest, failure, refusal, doubt, leastMs } = this;
    return { chosen, rest, failure, refusal, doubt, leastMs, baseline: this.release.pinned && this.baseline };
  }

  add(machine: Machine, follower: Follower): void {
    const { condition, instances } = examine(machine, this.release, follower);
    if (hasLeft(follower, condition)) return;
    for (const each of [follower, ...(follower.instances ?? [])])
      if (serviceOf(machine, each)?.suspects) this.doubt ||= `instances of ${each.service} are SUSPECT`;
    const counts = follower.has ? this.chosen : this.rest;
    const processes = follower.processes?.length || 1;
    counts.consumers += processes;
    counts.calls += follower.calls;
    counts.errors += follower.errors;
    if (condition === 'unchecked') counts.unchecked += processes;
    if (typeof condition === 'object') {
      counts.failing += processes;
      if (condition.isOld) this.baseline[follower.has ? 'chosenFailing' : 'restFailing'] += processes;
      else if (follower.has) this.failure ||= `${follower.name}: ${condition.failure}`;
    }
    if (!follower.has) return;
    this.baseline.calls += follower.before?.calls ?? 0;
    this.baseline.errors += follower.before?.errors ?? 0;
    for (const instance of instances) this.leastMs = Math.max(this.leastMs, leastStepMs(machine, instance));
    if (follower.refusal === undefined) return;
    counts.refused += follower.refusing?.length || 1;
    this.refusal ||= `${follower.name}: ${hasSecret(machine, this.release) ? '(secret)' : follower.refusal}`;
  }
}

/**
 * Returns the consumer groups that a step can select. A crashed canary keeps its slot, or a bad release would spread to
 * the next consumer.
 */
export async function groupsOf(machine: Machine, release: Start, followers: readonly Follower[]): Promise<Group[]> {
  const groups = new Map<number, Group>();
  await forEachFollower(followers, (follower) => {
    const { place } = follower;
    const admitted = follower.enteredAt !== undefined;
    if (place === undefined || !(follower.live || admitted)) return;
    const { condition } = examine(machine, release, follower);
    if (hasLeft(follower, condition)) return;
    const known = groups.get(place);
    const failing = known?.failing || typeof condition === 'object';
    groups.set(place, { place, admitted: known?.admitted || admitted, failing });
  });
  return [...groups.values()];
}

function hasLeft({ refusal }: Follower, condition: Condition): boolean {
  return condition === 'left' && refusal === undefined;
}

/** A consumer counts as failing if any of its instances is failing. */
function examine(machine: Machine, release: Start, follower: Follower) {
  const own = instanceOf(machine, follower);
  const others = (follower.instances ?? [])
    .filter((each) => keyOf(each) !== keyOf(follower))
    .flatMap((each) => instanceOf(machine, each) ?? []);
  const instances = own ? [own, ...others] : others;
  const first = conditionOf(machine, release, follower, own);
  if (first === 'left') return { condition: first, instances };
  const failures = others.flatMap((instance) => {
    const found = failureOf(machine, release, follower, instance);
    return found
      ? { ...found, failure: `instance ${instance.namespace}/${instance.service}/${instance.id}: ${found.failure}` }
      : [];
  });
  if (typeof first === 'object') failures.unshift({ isOld: false, ...first });
  const isWell = first === 'well' || (follower.live && others.some(isPassing));
  const condition: Condition = failures.find(({ isOld }) => !isOld) ?? failures[0] ?? (isWell ? 'well' : 'unchecked');
  return { condition, instances };
}

function failureOf(machine: Machine, release: Start, { has, enteredAt }: Follower, instance: Instance) {
  if (healthName(instance.health) !== 'FAILING') return undefined;
  const key = instanceKey(instance.namespace, instance.service, instance.id);
  const version = release.pinned && previous(machine, key, (has && enteredAt) || release.id);
  const before = version && instanceFromVersion(version);
  const isOld = before?.health === instance.health && before.healthChangedAtMs === instance.healthChangedAtMs;
  return { failure: instance.healthReason || 'FAILING', isOld };
}

function isPassing({ health, status }: Instance): boolean {
  return healthName(health) === 'PASSING' && statusName(status) !== 'STARTING';
}

/** A rejection reason may quote the secret value, and the analysis input is written to the Raft log. */
function hasSecret(machine: Machine, { namespace, versions }: Release): boolean {
  return versions.some(({ key, version }) => isSecret(machine.configVersion(namespace, key, version)));
}

function nobody(): Record<keyof Counts, number> {
  return { consumers: 0, failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0 };
}

function conditionOf(machine: Machine, release: Start, follower: Follower, instance?: Instance): Condition {
  const broken =
    follower.brokenMs === undefined ? undefined : afterBreak(follower, instance, lastEnded(machine, release, follower));
  const failure = instance && failureOf(machine, release, follower, instance);
  if (failure && broken !== 'left' && !(failure.isOld && typeof broken === 'object')) return failure;
  if (broken) return broken;
  if (instance) return isPassing(instance) ? 'well' : 'unchecked';
  // Other instances of the consumer's service are registered, so this one may be failing to start.
  return follower.instance !== '' && serviceOf(machine, follower)?.listed ? 'unchecked' : 'well';
}

/**
 * Classifies a consumer whose watch ended without a graceful close. Returns undefined if the break no longer matters.
 */
function afterBreak({ live, brokenMs = 0 }: Follower, instance?: Instance, ended?: Instance): Condition | undefined {
  // `quorate run` drains an instance before stopping its process, which the signal may then kill abruptly.
  if ([instance, ended].some((each) => each && statusName(each.status) === 'DRAINING'))
    return live ? undefined : 'left';
  if (live) return instance || ended ? { failure: 'exited unexpectedly and restarted' } : undefined;
  if (ended) return { failure: 'exited unexpectedly' };
  return brokenMs < limits.consumerGoneMs ? 'unchecked' : { failure: 'its watch disconnected' };
}

/**
 * Returns the minimum step duration for the instance's health checks to fail and for canary analysis to observe that
 * twice.
 */
export function leastStepMs(machine: Machine, { namespace, service, checks }: Instance): number {
  const ofService = () => settingsFromVersion(namespace, service, current(machine, settingsKey(namespace, service)));
  const all = checks.length > 0 ? checks : ofService().checks;
  return (
    limits.leastStepMs + Math.max(0, ...all.map(({ fall, intervalMs, timeoutMs }) => fall * intervalMs + timeoutMs))
  );
}

export function instanceOf(machine: Machine, consumer: ConsumerInstance): Instance | undefined {
  const version = current(machine, keyOf(consumer));
  return version && instanceFromVersion(version);
}

/** Returns the instance as it was when last deregistered, if that happened during the release. */
function lastEnded(machine: Machine, { id }: Start, consumer: ConsumerInstance): Instance | undefined {
  const key = keyOf(consumer);
  const deleted = machine.lastDeletion(key);
  const version = deleted > id ? previous(machine, key, deleted) : undefined;
  return version && instanceFromVersion(version);
}

function serviceOf(machine: Machine, { service }: ConsumerInstance): ReturnType<Machine['service']> {
  const [namespace = '', name = ''] = service.split('/');
  return machine.service(namespace, name);
}

function keyOf({ service, instance }: ConsumerInstance): Key {
  const [namespace = '', name = ''] = service.split('/');
  return instanceKey(namespace, name, instance);
}
