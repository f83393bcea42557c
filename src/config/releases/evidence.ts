/** The numbers by which a release is judged: its consumers, with what the registry knows of their instances. */
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { current, previous } from '../../instances/range-query.js';
import type { Machine } from '../../machine/machine.js';
import { instanceFromVersion } from '../../model/instance.js';
import { healthName, statusName } from '../../model/instance-status.js';
import type { Counts, Evidence } from '../../model/judgement.js';
import { instanceKey, settingsKey } from '../../model/registry-keys.js';
import type { Release } from '../../model/release.js';
import { isSecret } from '../../model/secret.js';
import { settingsFromVersion } from '../../model/service-settings.js';
import type { Instance } from '../../proto/quorate.js';
import type { Follower } from './census.js';

type Named = Pick<Follower, 'service' | 'instance'>;

/** `left`: it was stopped in order, and counts on neither side. */
type Condition = 'well' | 'unchecked' | 'left' | { readonly failure: string };

/** Takes the consumers of a release one by one. */
export class Tally {
  private readonly chosen = nobody();
  private readonly rest = nobody();
  private failure = '';
  private refusal = '';
  private leastMs = 0;

  constructor(
    private readonly release: Release,
    private doubt: string,
  ) {}

  get evidence(): Evidence {
    const { chosen, rest, failure, refusal, doubt, leastMs } = this;
    return { chosen, rest, failure, refusal, doubt, leastMs };
  }

  add(machine: Machine, follower: Follower): void {
    const instance = instanceOf(machine, follower);
    const condition = conditionOf(machine, this.release, follower, instance);
    if (condition === 'left' && follower.refusal === undefined) return;
    if (serviceOf(machine, follower)?.suspects) this.doubt ||= `instances of ${follower.service} are SUSPECT`;
    const counts = follower.has ? this.chosen : this.rest;
    counts.consumers++;
    counts.calls += follower.calls;
    counts.errors += follower.errors;
    if (condition === 'unchecked') counts.unchecked++;
    if (typeof condition === 'object') counts.failing++;
    if (!follower.has) return;
    if (instance) this.leastMs = Math.max(this.leastMs, leastStepMs(machine, instance));
    if (typeof condition === 'object') this.failure ||= `${follower.name}: ${condition.failure}`;
    if (follower.refusal === undefined) return;
    counts.refused++;
    this.refusal ||= `${follower.name}: ${hasSecret(machine, this.release) ? '(secret)' : follower.refusal}`;
  }
}

/** A refusal may quote the value, and evidence goes into the log. */
function hasSecret(machine: Machine, { namespace, versions }: Release): boolean {
  return versions.some(({ key, version }) => isSecret(machine.configVersion(namespace, key, version)));
}

function nobody(): Record<keyof Counts, number> {
  return { consumers: 0, failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0 };
}

function conditionOf(machine: Machine, release: Release, follower: Follower, instance?: Instance): Condition {
  const broken =
    follower.brokenMs === undefined ? undefined : afterBreak(follower, instance, lastEnded(machine, release, follower));
  const health = instance && healthName(instance.health);
  if (health === 'FAILING' && broken !== 'left') return { failure: instance?.healthReason || health };
  if (broken) return broken;
  if (instance) return health === 'PASSING' && statusName(instance.status) !== 'STARTING' ? 'well' : 'unchecked';
  // Others of its service are registered, so this one may be unable to start.
  return follower.instance !== '' && serviceOf(machine, follower)?.listed ? 'unchecked' : 'well';
}

/** What it means that a watch ended without a goodbye; undefined: nothing any more. */
function afterBreak({ live, brokenMs = 0 }: Follower, instance?: Instance, ended?: Instance): Condition | undefined {
  // `quorate run` drains before it stops a program, which may then die of the signal.
  if ([instance, ended].some((each) => each && statusName(each.status) === 'DRAINING'))
    return live ? undefined : 'left';
  if (live) return instance || ended ? { failure: 'it ended by itself and began anew' } : undefined;
  if (ended) return { failure: 'it ended by itself' };
  return brokenMs < limits.consumerGoneMs ? 'unchecked' : { failure: 'its watch broke off' };
}

/** How long a step must be for the checks of the instance to fail, and for the guard to see that twice. */
export function leastStepMs(machine: Machine, { namespace, service, checks }: Instance): number {
  const ofService = () => settingsFromVersion(namespace, service, current(machine, settingsKey(namespace, service)));
  const all = checks.length > 0 ? checks : ofService().checks;
  return (
    limits.leastStepMs + Math.max(0, ...all.map(({ fall, intervalMs, timeoutMs }) => fall * intervalMs + timeoutMs))
  );
}

export function instanceOf(machine: Machine, consumer: Named): Instance | undefined {
  const version = current(machine, keyOf(consumer));
  return version && instanceFromVersion(version);
}

/** The instance as it was when it last left the registry, if that was during the release. */
function lastEnded(machine: Machine, { id }: Release, consumer: Named): Instance | undefined {
  const key = keyOf(consumer);
  const deleted = machine.lastDeletion(key);
  const version = deleted > id ? previous(machine, key, deleted) : undefined;
  return version && instanceFromVersion(version);
}

function serviceOf(machine: Machine, { service }: Named): ReturnType<Machine['service']> {
  const [namespace = '', name = ''] = service.split('/');
  return machine.service(namespace, name);
}

function keyOf({ service, instance }: Named): Key {
  const [namespace = '', name = ''] = service.split('/');
  return instanceKey(namespace, name, instance);
}
