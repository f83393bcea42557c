/**
 * The health check engine for all protocols. Every member knows all checks. Each check is assigned by hashing to one
 * live member, which runs it only while it is current. Only health changes are written to the Raft log.
 */

import type { OwnerPath } from '../../../base/collections/fair-share.js';
import type { Key, LeaseId, MemberId } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Log } from '../../../base/log.js';
import { parseAddress } from '../../../base/settings/address.js';
import type { SingleCommand } from '../../../core/machine/commands/all.js';
import { parseInstanceKey } from '../../../core/model/registry-keys.js';
import type { AnyCheck, Check } from '../../../probes/check.js';
import { type Clock, systemClock } from '../../../probes/clock.js';
import { ProbeLimiter } from '../../../probes/probe-limiter.js';
import { openProbe, type Probe } from '../../../probes/probes.js';
import type { CheckRuntime, LastProbe } from '../../../probes/running-check.js';
import { type CheckPlan, type CheckState, type CheckStore, StoredCheck } from '../../../probes/stored-check.js';
import { TargetPolicy, type TargetRules } from '../../../probes/target-policy.js';
import { isThisHost } from '../../../probes/this-host.js';
import type { Verdict } from '../../../probes/threshold-counter.js';
import type { Replica } from '../../../replica/types.js';
import { CommandQueue } from '../../../replica/writes/command-queue.js';
import { submitAsMember } from '../../../replica/writes/submit.js';
import { Health } from '../../../wire/proto/gen/quorate/v1/Health.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import { InstanceMirror } from '../mirror.js';
import { instanceCommands } from '../registrar.js';
import { type CatalogEntry, type CatalogSource, CheckCatalog, type CheckCatalogListener } from './check-catalog.js';
import { CheckedInstance } from './checked-instance.js';
import { ExpiredInstance } from './expired-instance.js';
import { Trial, type TrialPlan, type TrialResult } from './trial.js';
import { type Pool, WorkAssignments } from './work-assignments.js';

/** Minimum interval between warnings that probes cannot be run. */
const warnIntervalMs = 60_000;

export interface HealthChecksOptions {
  readonly replica: Pick<
    Replica,
    'memberId' | 'members' | 'machine' | 'hub' | 'status' | 'submit' | 'faults' | 'isCurrent'
  >;
  /** The member's shared instance mirror. By default a private one is created. */
  readonly instances?: CatalogSource;
  /** Returns true if this member can reach the given member, and that one is current and can report results. */
  readonly isConnected: (member: MemberId) => boolean;
  /** Returns true if the given learner is a read replica that keeps up, and so shares the checks. */
  readonly isInSyncReplica?: (member: MemberId) => boolean;
  readonly log: Log;
  /** Maximum number of concurrent probes. */
  readonly probes?: number;
  /** Restricts where checks may connect. Unrestricted by default. */
  readonly targets?: TargetRules;
  readonly clock?: Clock;
  readonly openProbe?: (check: AnyCheck) => Probe;
}

/** A check that a protocol stores in its own record. */
export interface StoredCheckOptions {
  readonly plan: CheckPlan;
  readonly state: CheckState;
  readonly store: CheckStore;
  /** The address of the host that registered the check, or '' if unknown. */
  readonly host: string;
}

/** The instance fields that are kept in memory. Metadata is excluded because it can be large. */
type Registered = Pick<Instance, 'namespace' | 'service' | 'id' | 'port' | 'lease' | 'health'> & {
  readonly hasExpired: boolean;
};

/** An instance with checks, whichever member runs them. */
interface Subject {
  readonly key: Key;
  instance: Registered;
  checks: readonly Check[];
  /** The serialized checks, used to detect changes. */
  signature: string;
  /** See checkedTargetOf. */
  target: number;
  /** Set while this member runs the instance's checks. */
  checked: CheckedInstance | ExpiredInstance | undefined;
}

export class HealthChecks implements CheckCatalogListener {
  readonly waitsUntilCurrent = true;
  private readonly subjects = new Map<Key, Subject>();
  readonly clock: Clock;
  private readonly runtime: Omit<CheckRuntime, 'owner'>;
  /** The group of members that share the health checks of instances registered through the native API. */
  private readonly pool: Pool;
  /** A priority queue, so that client writes cannot delay health reports. */
  private readonly queue = new CommandQueue(true);
  private readonly catalog: CheckCatalog;
  private readonly assignments: WorkAssignments;
  private hasCaughtUp = false;
  private warnedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: HealthChecksOptions) {
    this.clock = options.clock ?? systemClock;
    const { replica, isConnected, isInSyncReplica } = options;
    const boundary = replica.faults.boundary('health-checks');
    const policy = new TargetPolicy(options.targets ?? {});
    this.pool = { boundary };
    this.runtime = {
      clock: this.clock,
      limiter: new ProbeLimiter(options.probes ?? limits.concurrentHealthProbes, this.clock),
      boundary,
      openProbe: options.openProbe ?? ((check, owner) => openProbe(check, policy, owner)),
      isHealing: () => this.assignments.isHealing,
      isPaused: () => !this.isReady(),
      onUnable: (subject, reason) => this.warnUnable(subject, reason),
    };
    const { clock } = this;
    const mayAct = () => this.isReady();
    this.assignments = new WorkAssignments({ replica, mayAct, isConnected, isInSyncReplica, clock, boundary });
    const instances = options.instances ?? new InstanceMirror(replica, (callback) => clock.after(0, callback));
    this.catalog = new CheckCatalog(instances, this);
  }

  /** Call after the replica has started. */
  start(): void {
    this.catalog.start();
  }

  /** Stops all probes. Other members take over once they notice that this member is gone. */
  stop(): void {
    this.catalog.stop();
    this.assignments.stop();
    this.subjects.clear();
  }

  /**
   * Returns true if this member is current, and the list of checks has caught up with it since. That list may lag later,
   * under load. Call this on every tick, so that it notices each time that the member is behind.
   */
  isReady(): boolean {
    this.hasCaughtUp = this.options.replica.isCurrent && (this.hasCaughtUp || this.catalog.isCurrent);
    return this.hasCaughtUp;
  }

  /** Returns the number of instances with checks, and how many of them this member checks. */
  status(): { readonly instances: number; readonly own: number } {
    const { all, own } = this.assignments.count(this.pool);
    return { instances: all, own };
  }

  /** Returns the last probe of each of an instance's checks, or an empty list if another member checks the instance. */
  lastProbes(key: Key): (LastProbe | undefined)[] {
    const checked = this.subjects.get(key)?.checked;
    const probes = checked instanceof CheckedInstance ? checked.lastProbes : [];
    return probes.map((probe) => probe && { ...probe, why: oneLine(probe.why) });
  }

  /** Tries checks on a service's instances, without affecting their health. */
  tryChecks(owner: OwnerPath, plan: TrialPlan, done: (result: TrialResult) => void): Trial {
    return new Trial(plan, { ...this.runtime, owner, isPaused: undefined }, ({ example, ...counts }) =>
      done({ ...counts, example: example && oneLine(example) }),
    );
  }

  onChecked(key: Key, { instance: listed, checks, target, hasExpired }: CatalogEntry): void {
    const { namespace, service, id, port, lease, health } = listed;
    const instance = { namespace, service, id, port, lease, health, hasExpired };
    const signature = JSON.stringify([checks, hasExpired && [lease, health]]);
    const known = this.subjects.get(key);
    if (!known) {
      const subject: Subject = { key, instance, checks, signature, target, checked: undefined };
      this.subjects.set(key, subject);
      const work = {
        begin: () => this.begin(subject),
        end: () => this.end(subject),
        recheck: () => subject.checked?.recheck(),
      };
      this.assignments.add(key, work, this.pool);
      return;
    }
    known.instance = instance;
    known.checks = checks;
    known.target = target;
    if (known.signature !== signature) {
      known.signature = signature;
      if (known.checked) {
        this.end(known);
        this.begin(known);
      }
    }
    if (known.checked instanceof CheckedInstance) known.checked.onKnown(verdictOf(instance));
  }

  onLoaded(): void {
    this.assignments.refresh();
  }

  onUnchecked(key: Key): void {
    this.assignments.delete(key);
    this.subjects.delete(key);
  }

  /**
   * Runs a check whose results a protocol stores itself, such as a Consul check, on one member of the pool until
   * delete() is called.
   */
  add(key: Key, id: string, { plan, state, store, host }: StoredCheckOptions, pool: Pool): StoredCheck {
    const { check } = plan;
    const located = 'host' in check ? { ...plan, check: this.locate(check, host) } : plan;
    const runtime = { ...this.runtime, owner: ownerOf(key), boundary: pool.boundary };
    const stored = new StoredCheck(located, state, store, runtime);
    // Only a member on the same host can reach a service that is bound to loopback.
    const preferredHost = 'host' in check && isThisHost(check.host) ? host : undefined;
    this.assignments.add(storedName(key, id), stored, pool, preferredHost);
    return stored;
  }

  delete(key: Key, id: string): void {
    this.assignments.delete(storedName(key, id));
  }

  /** Resolves "localhost" to the host that registered the check. */
  private locate(check: Check, host: string): AnyCheck {
    const { members, memberId } = this.options.replica;
    const own = parseAddress(members.find(({ id }) => id === memberId)?.clientAddress ?? '')?.host;
    if (host !== '') return host === own || isThisHost(host) ? check : { ...check, thisHost: host };
    // The registering host is unknown, so a check of localhost is valid only if the members use loopback addresses, in
    // which case everything runs on this host.
    if (!isThisHost(check.host) || (own !== undefined && isThisHost(own))) return check;
    return { ...check, kind: 'invalid', reason: `cannot check ${check.host}: the node's address is unknown` };
  }

  private begin(subject: Subject): void {
    const { key, checks, instance } = subject;
    const common = { ...this.runtime, owner: ownerOf(key), checks, key };
    subject.checked = instance.hasExpired
      ? new ExpiredInstance({
          ...common,
          port: instance.port,
          onDead: () => this.removeDead(instance),
          onRecovered: this.recoveryOf(subject),
        })
      : new CheckedInstance({
          ...common,
          known: verdictOf(instance),
          hurriesAtStart: true,
          report: (verdict, reason, done) => this.report(subject, verdict, reason, done),
        });
    subject.checked.start();
  }

  private end(subject: Subject): void {
    subject.checked?.stop();
    subject.checked = undefined;
  }

  private report(
    { instance: { namespace, service, id, lease }, target }: Pick<Subject, 'instance' | 'target'>,
    verdict: 'passing' | 'failing',
    reason: string,
    done: () => void,
  ): void {
    const health = verdict === 'passing' ? 'PASSING' : 'FAILING';
    this.options.log.debug({ namespace, service, instance: id, health, reason }, 'instance health changed');
    this.submit(
      {
        kind: 'setHealth',
        namespace,
        service,
        instance: id,
        health,
        reason: oneLine(reason),
        atMs: this.clock.wallMs(),
        lease: lease as LeaseId,
        target,
      },
      done,
    );
  }

  /** The report names the internal lease that holds the instance, so that a new registration is left alone. */
  private recoveryOf(subject: Subject): ((done: () => void) => void) | undefined {
    const { key, instance } = subject;
    const { machine } = this.options.replica;
    const lease = machine.leaseOf(key);
    if (instance.health !== Health.FAILING) return undefined;
    if (!lease || machine.isClientLease(lease)) return undefined;
    return (done) => this.report({ ...subject, instance: { ...instance, lease } }, 'passing', '', done);
  }

  /** Names the expired lease, so that a new registration is left alone. */
  private removeDead(instance: Registered): void {
    const { namespace, service, id, lease } = instance;
    this.options.log.info(
      { namespace, service, instance: id },
      'removing an expired instance that refuses connections',
    );
    this.submit(instanceCommands.deregister(instance, lease as LeaseId), () => {});
  }

  private submit(command: SingleCommand, done: () => void): void {
    const deadlineMs = performance.now() + limits.healthReportMs;
    void submitAsMember(this.options.replica, command, { deadlineMs, queue: this.queue, done });
  }

  private warnUnable(subject: string, reason: string): void {
    const now = this.clock.now();
    if (now - this.warnedAt < warnIntervalMs) return;
    this.warnedAt = now;
    this.options.log.warn({ subject, why: reason }, 'this member cannot run health check probes');
  }
}

/** Returns the name that is hashed to assign a check to a member. All versions must agree on it. */
function storedName(key: Key, id: string): string {
  return `${key}\0${id}`;
}

/** The checks of Consul nodes belong to no namespace, so they share one, in which each node counts as a service. */
function ownerOf(key: Key): OwnerPath {
  const instance = parseInstanceKey(key);
  return instance ? [instance.namespace, instance.service] : ['', key];
}

function verdictOf({ health }: Registered): Verdict {
  if (health === Health.PASSING) return 'passing';
  return health === Health.FAILING ? 'failing' : 'unknown';
}

/** Sanitizes and truncates a failure reason, part of which is controlled by the checked instance. */
function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, limits.labelLength);
}
