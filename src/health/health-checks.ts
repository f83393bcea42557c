/**
 * The health checks that this member runs. Every member knows of all checks; each is run by one of the members that are alive, found by hashing, and
 * only while it hears from a leader. Nothing but changes of health goes through the log.
 */
import type { Boundary } from '../base/faults.js';
import type { Key, LeaseId, MemberId } from '../base/ids.js';
import { MEMBER } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import { InstanceMirror } from '../instances/mirror.js';
import { Health } from '../proto/gen/quorate/v1/Health.js';
import type { Instance } from '../proto/quorate.js';
import { CommandQueue } from '../replica/command-queue.js';
import type { Replica } from '../replica/types.js';
import { Catalogue, type CatalogueListener } from './catalogue.js';
import type { Check } from './check.js';
import { CheckedInstance, type LastProbe } from './checked-instance.js';
import { type Clock, systemClock } from './clock.js';
import { Gate } from './gate.js';
import { openProbe, type Probe } from './probes.js';
import { Shares } from './shares.js';
import type { Verdict } from './tally.js';

/** Its complaints about what it cannot probe are at least so far apart. */
const complainMs = 60_000;

export interface HealthChecksOptions {
  readonly replica: Pick<Replica, 'memberId' | 'members' | 'machine' | 'hub' | 'status' | 'submit' | 'faults'>;
  /** That of the member; by default one of its own. */
  readonly instances?: InstanceMirror;
  /** Whether this member can reach another one. */
  readonly isConnected: (member: MemberId) => boolean;
  readonly log: Log;
  /** Most probes at once. */
  readonly probes?: number;
  readonly clock?: Clock;
  readonly openProbe?: (check: Check) => Probe;
}

/** What is kept of an instance: its metadata would take as much memory as it likes. */
type Registered = Pick<Instance, 'namespace' | 'service' | 'id' | 'lease' | 'health'>;

/** An instance with checks, whoever runs them. */
interface Subject {
  readonly key: Key;
  instance: Registered;
  checks: readonly Check[];
  /** Equal for checks that are the same. */
  signature: string;
  /** Runs here. */
  checked: CheckedInstance | undefined;
}

export class HealthChecks implements CatalogueListener {
  private readonly subjects = new Map<Key, Subject>();
  private readonly clock: Clock;
  private readonly gate: Gate;
  private readonly boundary: Boundary;
  /** What checks find out must not wait for clients. */
  private readonly queue = new CommandQueue(true);
  private readonly catalogue: Catalogue;
  private readonly shares: Shares;
  private complainedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: HealthChecksOptions) {
    this.clock = options.clock ?? systemClock;
    this.gate = new Gate(options.probes ?? limits.healthProbesAtOnce);
    const { replica, isConnected } = options;
    this.boundary = replica.faults.boundary('health-checks');
    this.shares = new Shares({ replica, isConnected, clock: this.clock, boundary: this.boundary });
    const { instances = new InstanceMirror(replica, (callback) => this.clock.after(0, callback)) } = options;
    this.catalogue = new Catalogue(instances, this);
  }

  /** Begins when the replica has started. */
  start(): void {
    this.catalogue.start();
  }

  /** Ends every probe; the others take over when they see that this member is gone. */
  stop(): void {
    this.catalogue.stop();
    this.shares.stop();
    this.subjects.clear();
  }

  /** Instances with checks, and how many of them this member checks. */
  status(): { readonly instances: number; readonly own: number } {
    return { instances: this.shares.size, own: this.shares.own };
  }

  /** Of each check of an instance; none unless this member checks it. */
  lastProbes(key: Key): (LastProbe | undefined)[] {
    const probes = this.subjects.get(key)?.checked?.lastProbes ?? [];
    return probes.map((probe) => probe && { ...probe, why: oneLine(probe.why) });
  }

  onChecked(key: Key, { namespace, service, id, lease, health }: Instance, checks: readonly Check[]): void {
    const instance = { namespace, service, id, lease, health };
    const signature = JSON.stringify(checks);
    const known = this.subjects.get(key);
    if (!known) {
      const subject = { key, instance, checks, signature, checked: undefined };
      this.subjects.set(key, subject);
      this.shares.add(key, { begin: () => this.begin(subject), end: () => this.end(subject) });
      return;
    }
    known.instance = instance;
    known.checks = checks;
    if (known.signature !== signature) {
      known.signature = signature;
      if (known.checked) {
        this.end(known);
        this.begin(known);
      }
    }
    known.checked?.onKnown(verdictOf(instance));
  }

  onUnchecked(key: Key): void {
    this.shares.delete(key);
    this.subjects.delete(key);
  }

  private begin(subject: Subject): void {
    const { clock, gate, boundary, options } = this;
    subject.checked = new CheckedInstance({
      checks: subject.checks,
      known: verdictOf(subject.instance),
      clock,
      gate,
      boundary,
      key: subject.key,
      openProbe: options.openProbe ?? openProbe,
      report: (verdict, reason, done) => this.report(subject.instance, verdict, reason, done),
      onUnable: (check, why) => this.complain(check, why),
    });
    subject.checked.start();
  }

  private end(subject: Subject): void {
    subject.checked?.stop();
    subject.checked = undefined;
  }

  private report(
    { namespace, service, id, lease }: Registered,
    verdict: 'passing' | 'failing',
    reason: string,
    done: () => void,
  ): void {
    const { replica, log } = this.options;
    const health = verdict === 'passing' ? 'PASSING' : 'FAILING';
    log.debug({ namespace, service, instance: id, health, reason }, 'the health of an instance has changed');
    replica.submit(
      {
        kind: 'setHealth',
        namespace,
        service,
        instance: id,
        health,
        reason: oneLine(reason),
        atMs: this.clock.wallMs(),
        lease: lease as LeaseId,
      },
      '',
      performance.now() + limits.healthReportMs,
      done,
      this.queue,
      MEMBER,
    );
  }

  private complain({ host, port }: Check, why: string): void {
    const now = this.clock.now();
    if (now - this.complainedAt < complainMs) return;
    this.complainedAt = now;
    this.options.log.warn({ host, port, why }, 'health checks of this member cannot be run');
  }
}

function verdictOf({ health }: Registered): Verdict {
  if (health === Health.PASSING) return 'passing';
  return health === Health.FAILING ? 'failing' : 'unknown';
}

/** Instances choose a part of the words. */
function oneLine(text: string): string {
  return text.replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, limits.labelLength);
}
