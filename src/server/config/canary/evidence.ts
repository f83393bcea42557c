/**
 * Collects the input for canary analysis: a release's consumers, and the registry's health data for their instances.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { current, previous } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { agentOfVersion } from '../../../core/model/agent-record.js';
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
import type { ReleaseConsumer } from './consumer-list.js';

/**
 * A consumer's health. `left`: it shut down gracefully and counts as neither canary nor control. `isOld`: it was
 * already failing before it received the release.
 */
type Condition = 'well' | 'unchecked' | 'left' | { readonly failure: string; readonly isOld?: boolean };

type Start = Pick<Release, 'id' | 'pinned'>;

const consumersPerTurn = 256;

/** Visits each consumer, yielding to the event loop periodically because every visit reads the registry. */
export async function forEachConsumer(
  consumers: readonly ReleaseConsumer[],
  visit: (consumer: ReleaseConsumer) => void,
) {
  let reads = 0;
  for (const consumer of consumers) {
    reads += 1 + (consumer.instances?.length ?? 0);
    if (reads >= consumersPerTurn) {
      reads = 0;
      await nextTurn();
    }
    visit(consumer);
  }
}

/** Accumulates the analysis input for a release, one consumer at a time. */
export class EvidenceCollector {
  private readonly chosen = emptyCounts();
  private readonly rest = emptyCounts();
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

  add(machine: StateMachine, consumer: ReleaseConsumer): void {
    const { condition, instances } = examine(machine, this.release, consumer);
    if (hasLeft(consumer, condition)) return;
    for (const each of [consumer, ...(consumer.instances ?? [])])
      if (serviceOf(machine, each)?.suspects) this.doubt ||= `instances of ${each.service} are SUSPECT`;
    const counts = consumer.has ? this.chosen : this.rest;
    const processes = consumer.processes?.length || 1;
    counts.consumers += processes;
    counts.calls += consumer.calls;
    counts.errors += consumer.errors;
    if (condition === 'unchecked') counts.unchecked += processes;
    if (typeof condition === 'object') {
      counts.failing += processes;
      if (condition.isOld) this.baseline[consumer.has ? 'chosenFailing' : 'restFailing'] += processes;
      else if (consumer.has) this.failure ||= `${consumer.name}: ${condition.failure}`;
    }
    if (!consumer.has) return;
    this.baseline.calls += consumer.before?.calls ?? 0;
    this.baseline.errors += consumer.before?.errors ?? 0;
    for (const instance of instances) this.leastMs = Math.max(this.leastMs, minStepMs(machine, instance));
    if (consumer.refusal === undefined) return;
    counts.refused += consumer.refusing?.length || 1;
    this.refusal ||= `${consumer.name}: ${hasSecret(machine, this.release) ? '(secret)' : consumer.refusal}`;
  }
}

/**
 * Returns the consumer groups that a release step can select as canaries. A crashed canary is not replaced, or a bad
 * release would spread to the next consumer.
 */
export async function groupsOf(
  machine: StateMachine,
  release: Start,
  consumers: readonly ReleaseConsumer[],
): Promise<Group[]> {
  const groups = new Map<number, Group>();
  await forEachConsumer(consumers, (consumer) => {
    const { place } = consumer;
    const admitted = consumer.enteredAt !== undefined;
    if (place === undefined || !(consumer.live || admitted)) return;
    const { condition } = examine(machine, release, consumer);
    if (hasLeft(consumer, condition)) return;
    const known = groups.get(place);
    const failing = known?.failing || typeof condition === 'object';
    groups.set(place, { place, admitted: known?.admitted || admitted, failing });
  });
  return [...groups.values()];
}

function hasLeft({ refusal }: ReleaseConsumer, condition: Condition): boolean {
  return condition === 'left' && refusal === undefined;
}

/** A consumer counts as failing if any of its instances is failing. */
function examine(machine: StateMachine, release: Start, consumer: ReleaseConsumer) {
  const own = instanceOf(machine, consumer);
  const others = (consumer.instances ?? [])
    .filter((each) => keyOf(each) !== keyOf(consumer))
    .flatMap((each) => instanceOf(machine, each) ?? []);
  const instances = own ? [own, ...others] : others;
  const first = conditionOf(machine, release, consumer, own);
  if (first === 'left') return { condition: first, instances };
  const failures = others.flatMap((instance) => {
    const found = failureOf(machine, release, consumer, instance);
    return found
      ? { ...found, failure: `instance ${instance.namespace}/${instance.service}/${instance.id}: ${found.failure}` }
      : [];
  });
  if (typeof first === 'object') failures.unshift({ isOld: false, ...first });
  const isHealthy = first === 'well' || (consumer.live && others.some(isPassing));
  const condition: Condition =
    failures.find(({ isOld }) => !isOld) ?? failures[0] ?? (isHealthy ? 'well' : 'unchecked');
  return { condition, instances };
}

function failureOf(machine: StateMachine, release: Start, { has, enteredAt }: ReleaseConsumer, instance: Instance) {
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

/**
 * Whether a release contains a secret. If so, consumers' rejection reasons must be hidden: they may quote the value,
 * and the analysis input is written to the Raft log.
 */
function hasSecret(machine: StateMachine, { namespace, versions }: Release): boolean {
  return versions.some(({ key, version }) => isSecret(machine.configVersion(namespace, key, version)));
}

function emptyCounts(): Record<keyof Counts, number> {
  return { consumers: 0, failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0 };
}

function conditionOf(machine: StateMachine, release: Start, consumer: ReleaseConsumer, instance?: Instance): Condition {
  const broken =
    consumer.brokenMs === undefined
      ? undefined
      : conditionAfterDisconnect(consumer, instance, lastEnded(machine, release, consumer));
  const failure = instance && failureOf(machine, release, consumer, instance);
  if (failure && broken !== 'left' && !(failure.isOld && typeof broken === 'object')) return failure;
  if (broken) return broken;
  if (consumer.isUnconfirmed) return 'unchecked';
  if (instance) return isPassing(instance) ? 'well' : 'unchecked';
  // The consumer's instance is not registered. If other instances of its service are, it may be failing to start, so do
  // not count it as healthy.
  return consumer.instance !== '' && serviceOf(machine, consumer)?.listed ? 'unchecked' : 'well';
}

/**
 * Classifies a consumer whose watch ended without a graceful close. Returns undefined if the break no longer matters.
 */
function conditionAfterDisconnect(
  { live, brokenMs = 0 }: ReleaseConsumer,
  instance?: Instance,
  ended?: Instance,
): Condition | undefined {
  // An abrupt disconnect of a draining instance is not a crash: `quorate run` drains an instance before it signals the
  // process, which may then exit without closing its watch.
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
export function minStepMs(machine: StateMachine, { namespace, service, checks }: Instance): number {
  const serviceSettings = () =>
    settingsFromVersion(namespace, service, current(machine, settingsKey(namespace, service)));
  const all = checks.length > 0 ? checks : serviceSettings().checks;
  return limits.minStepMs + Math.max(0, ...all.map(({ fall, intervalMs, timeoutMs }) => fall * intervalMs + timeoutMs));
}

/** Whether a crash is all that canary analysis could learn about the consumer. */
export function isUnmonitored(machine: StateMachine, { isPassive, instances = [] }: ReleaseConsumer): boolean {
  const hasChecks = (each: ConsumerInstance): boolean => {
    const version = current(machine, keyOf(each));
    if (!version) return false;
    if (serviceOf(machine, each)?.settings.checked || instanceFromVersion(version).checks.length > 0) return true;
    return (agentOfVersion(version)?.checks?.length ?? 0) > 0;
  };
  return isPassive === true && !instances.some(hasChecks);
}

export function instanceOf(machine: StateMachine, consumer: ConsumerInstance): Instance | undefined {
  const version = current(machine, keyOf(consumer));
  return version && instanceFromVersion(version);
}

/**
 * Returns the consumer's instance as it was when last deregistered, if that happened during the release. For a consumer
 * that is not itself an instance, this is the last to end of those that it registered.
 */
function lastEnded(machine: StateMachine, { id }: Start, consumer: ReleaseConsumer): Instance | undefined {
  const keys = (consumer.instance === '' ? (consumer.instances ?? []) : [consumer]).map(keyOf);
  const [key] = keys.sort((a, b) => machine.lastDeletion(b) - machine.lastDeletion(a));
  const deleted = key === undefined ? 0 : machine.lastDeletion(key);
  const version = key !== undefined && deleted > id ? previous(machine, key, deleted) : undefined;
  return version && instanceFromVersion(version);
}

function serviceOf(machine: StateMachine, { service }: ConsumerInstance): ReturnType<StateMachine['service']> {
  const [namespace = '', name = ''] = service.split('/');
  return machine.service(namespace, name);
}

function keyOf({ service, instance }: ConsumerInstance): Key {
  const [namespace = '', name = ''] = service.split('/');
  return instanceKey(namespace, name, instance);
}
