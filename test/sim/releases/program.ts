/** One instance of a service. It knows the truth about itself, and tells the cluster only what a real one would. */
import { type CallCounts, sumOfCounts } from '../../../src/base/documents/outcomes.js';
import type { Consumer } from '../../../src/core/model/consumer.js';
import { type ProcessExit, WatchReports } from '../../../src/replica/watch/reports.js';
import type { WatchedDocuments } from '../../../src/replica/watch/subscriptions.js';
import { versionFor } from '../../../src/server/releases/served-version.js';
import { bytes, grant, leaseId, text } from '../../core/machine/builders.js';
import type { Callers } from './callers.js';
import { type Cluster, namespace } from './cluster.js';
import type { SimulatedPrometheus } from './prometheus.js';
import { isSilence, isTolerated, patienceMs, showsInRequests } from './promises.js';
import { type Build, serve } from './requests.js';
import { type Change, type Dice, type Effect, type Harm, type Service, tickMs } from './scenario.js';
import { Course, shareInBursts } from './workload.js';

export interface Surroundings {
  readonly cluster: Cluster;
  readonly prometheus: SimulatedPrometheus;
  readonly dice: Dice;
  readonly changes: readonly Change[];
  readonly scrapeMs: number;
  readonly callers: Callers | undefined;
  /** The values that currently harm programs other than their own. */
  readonly spreading: readonly Exposure[];
  readonly programs: readonly Program[];
  log(line: string): void;
}

/** A value that is in a release, as one program has it. */
export interface Exposure {
  readonly change: Change;
  readonly deliveredAtMs: number;
  /** When the running process loaded it, and whether it did so at its start. */
  loadedAtMs: number;
  isFromStart: boolean;
  /** When its harm first showed in a signal, with nothing else wrong. */
  shownAtMs?: number | undefined;
  /** True if what showed was a silent exit that a drain then made look orderly. */
  isCoveredUp?: boolean;
  /** When the program reported a crash, and an exit without a cause, that the value had caused. */
  crashedAtMs?: number | undefined;
  exitedAtMs?: number | undefined;
  /** The requests that the program has reported as served with it, or a job's successful runs. */
  served: number;
}

interface Watch {
  readonly name: string;
  readonly position: { told: number; lastChange: number };
  member: number;
  reports: WatchReports | undefined;
  unlist(revision?: number): void;
}

/** Another cause masks a value's harm until its traces have left the signals. */
const maskMs = 60_000;
const noCalls: CallCounts = { calls: 0, errors: 0 };
const orderly: ProcessExit = { cause: 'orderly', reason: '' };

export class Program {
  readonly exposures = new Map<Change, Exposure>();
  /** Unrelated trouble. */
  trouble: (Effect & { readonly untilMs: number }) | undefined;
  isRunning = false;
  isGone = false;
  startedAtMs = 0;
  /** The last time at which something other than a value in a release was wrong with it. */
  disturbedAtMs = Number.NEGATIVE_INFINITY;
  private consumer: Consumer;
  private readonly build: Build;
  private readonly course: Course | undefined;
  /** Since when its callers have suffered from one value. */
  private suffering: { readonly from: Exposure; readonly sinceMs: number } | undefined;
  private readonly versions = new Map<string, string>();
  private readonly phaseMs: number;
  private readonly burstPhaseMs: number;
  private watches: Watch[] = [];
  private startsAtMs = 0;
  private readonly stopsAtMs: number[] = [];
  private starts = 0;
  /** True from an unrelated crash until the next successful start. */
  private isStillDown = false;
  private lease: string | undefined;
  private failedProbes = 0;
  private health: 'PASSING' | 'FAILING' | undefined;
  private status: 'UP' | 'DOWN' = 'UP';
  /** A Eureka client's shutdown in progress. */
  private stopping: { readonly untilMs: number; readonly downMs: number } | undefined;
  private unreported = noCalls;
  private readonly totals = { requests: 0, errors: 0 };

  constructor(
    private readonly around: Surroundings,
    readonly service: Service,
    readonly id: string,
  ) {
    const { name, model, job, spread } = service;
    const identity = model === 'worker' || job ? { name: id, instance: '' } : { name: '', instance: id };
    this.consumer = { service: `${namespace}/${name}`, zone: '', version: '', labels: {}, holds: [], ...identity };
    this.phaseMs = around.dice.time(0, 60_000);
    const draw = () => (spread ? around.dice.between(1, spread) : 1);
    this.build = { load: draw(), slowness: draw() };
    this.course = service.workload && new Course(service.workload, around, this.peers.length);
    const periodMs = around.changes.find(({ harm }) => harm?.bursts)?.harm?.bursts?.everyMs;
    this.burstPhaseMs = periodMs ? around.dice.random() * periodMs : 0;
  }

  private get nowMs(): number {
    return this.around.cluster.nowMs;
  }

  tick(): void {
    if (this.isGone) return;
    if (this.trouble && this.nowMs >= this.trouble.untilMs) this.trouble = undefined;
    if (this.unrelatedEffects().length > 0) this.disturbedAtMs = this.nowMs;
    if (this.service.job) this.runJob(this.service.job);
    else this.runServer();
  }

  private runJob({ everyMs, isNamed, isBrief, cause }: NonNullable<Service['job']>): void {
    if (!this.isRunning && this.isDue(everyMs)) {
      if (!isNamed) this.consumer = { ...this.consumer, name: `${this.id}-${++this.starts}` };
      this.start();
      if (this.has('crashes')) this.crash();
      if (!isBrief) return;
    }
    if (!this.isRunning || this.has('stops serving')) return;
    for (const exposure of this.exposures.values()) if (exposure.isFromStart) exposure.served++;
    this.exit({ cause, reason: '' }, 0);
  }

  private runServer(): void {
    if (!this.isRunning && this.nowMs >= this.startsAtMs && this.trouble?.symptom !== 'crashes') this.start();
    if (this.isRunning && this.has('crashes')) this.crash();
    if (this.isRunning && this.service.model === 'worker' && this.has('exits')) this.quit();
    if (this.isRunning) this.serve();
    if (this.isRunning && this.service.eureka) this.runEurekaClient(this.service.eureka);
    const { check, model, isScraped, recycling } = this.service;
    if (check && this.lease && this.isDue(check.intervalMs)) this.probe(check.fall);
    if (isScraped && this.isDue(this.around.scrapeMs)) this.scrape();
    if (this.isDue(10_000)) this.report();
    if (recycling && this.isRunning && this.isDue(recycling.everyMs))
      for (const watch of this.watches.slice()) {
        this.closeWatch(watch, { cause: recycling.cause, reason: '' });
        this.openWatch();
      }
    if (model === 'prefork' && this.isRunning && this.around.dice.chance(0.02)) {
      this.closeWatch(this.watches[0], orderly);
      this.openWatch();
    }
  }

  private runEurekaClient({ restartsWhenDown }: NonNullable<Service['eureka']>): void {
    if (this.stopping) {
      if (this.nowMs >= this.stopping.untilMs) this.leave(this.stopping.downMs);
      return;
    }
    const isDown = this.has('fails checks');
    if (isDown) this.show('fails checks');
    if (isDown && restartsWhenDown) this.stop(this.service.restartMs);
    else this.reportStatus(isDown ? 'DOWN' : 'UP');
  }

  private reportStatus(status: 'UP' | 'DOWN'): void {
    if (status === this.status) return;
    this.around.log(`${this.id} reports ${status}`);
    this.status = status;
    this.register();
  }

  /** Loads the versions that the cluster now serves it. */
  sync(isStart = false): void {
    if (this.isGone) return;
    const { machine } = this.around.cluster;
    const before = [...this.versions.values()].join();
    const released = new Set<string>();
    for (const key of this.service.documents) {
      const served = versionFor(machine, { namespace, consumer: this.consumer }, key);
      const value = served ? text(served.value) : '';
      this.versions.set(key, value);
      if (served?.release !== undefined) released.add(value);
    }
    const hasChanged = before !== [...this.versions.values()].join();
    // A client reports its counts before it confirms the next version.
    if (hasChanged) this.report();
    for (const change of this.around.changes) {
      const exposure = this.exposures.get(change);
      const loaded = { loadedAtMs: this.nowMs, isFromStart: isStart };
      if (!released.has(change.name)) this.exposures.delete(change);
      else if (this.watches.length === 0) continue;
      else if (!exposure) this.exposures.set(change, { change, deliveredAtMs: this.nowMs, served: 0, ...loaded });
      else if (isStart) Object.assign(exposure, loaded);
    }
    if (!hasChanged || this.watches.length === 0) return;
    if (!isStart) this.course?.emptyCache(this.nowMs);
    if (!isStart) this.around.log(`${this.id} has ${[...this.versions.values()]}`);
    for (const { position } of this.watches) position.lastChange = machine.revision;
    this.report();
    if (this.service.model !== 'passive') this.show('rejects');
  }

  stop(downMs = Number.POSITIVE_INFINITY): void {
    const { eureka } = this.service;
    if (eureka && this.isRunning) {
      this.stopping ??= { untilMs: this.nowMs + eureka.stopMs, downMs };
      this.reportStatus('DOWN');
    } else this.leave(downMs);
  }

  /** Shuts down as the guides say: it drains, deregisters, and reports its exit. */
  private leave(downMs: number): void {
    const { cluster } = this.around;
    this.around.log(`${this.id} stops`);
    if (this.lease) {
      const lease = leaseId(this.lease);
      cluster.run({ kind: 'setStatus', ...this.instance, lease, status: 'DRAINING', reason: '', atMs: cluster.wallMs });
      cluster.run({ kind: 'deregister', ...this.instance, lease });
      this.lease = undefined;
    }
    // A passive client does not say why it exits, so this many restarts look like a crash loop.
    this.stopsAtMs.push(this.nowMs);
    const thirdLastMs = this.stopsAtMs.at(-3) ?? Number.NEGATIVE_INFINITY;
    if (this.service.model === 'passive' && this.nowMs - thirdLastMs < 120_000) this.disturbedAtMs = this.nowMs;
    // A passive client may close its watch shortly before it drains, so that does not count as a crash.
    if (this.service.model === 'passive' && !this.isRunning)
      for (const exposure of this.exposures.values())
        exposure.isCoveredUp ||= this.nowMs - (exposure.shownAtMs ?? Number.NEGATIVE_INFINITY) < 15_000;
    this.isGone = downMs === Number.POSITIVE_INFINITY;
    this.exit(orderly, downMs);
    // A canary that is not running harms nobody, whatever its last report says.
    for (const exposure of this.exposures.values()) exposure.shownAtMs = exposure.crashedAtMs = undefined;
    if (this.isGone) this.exposures.clear();
  }

  /** Resumes the watches that a crashed member served. */
  reconnect(member: number): void {
    for (const watch of this.watches.filter((each) => each.member === member)) this.connect(watch, true);
    this.report();
    this.suffering = undefined;
    // The member has forgotten how the process ended.
    for (const exposure of this.exposures.values()) exposure.crashedAtMs = exposure.exitedAtMs = undefined;
    if (!this.isRunning) for (const exposure of this.exposures.values()) exposure.shownAtMs = undefined;
  }

  /** Notes that a signal shows this symptom. That counts against a value only if nothing else explains it. */
  show(symptom: Harm['symptom'], askedBy?: string): Exposure | undefined {
    const only = this.soleCause();
    if (only?.change.harm?.symptom !== symptom || isTolerated(only.change)) return undefined;
    const isOwn = this.exposures.get(only.change) === only;
    if (askedBy !== undefined && (askedBy !== only.change.name || !isOwn || (only.change.harm.share ?? 1) < 1))
      return undefined;
    // Its check has been failing since before the value, so a start that fails changes no signal.
    if (this.isStillDown && this.health === 'FAILING') return undefined;
    const witnesses = isOwn ? [this] : this.peers;
    if (witnesses.some(({ disturbedAtMs }) => only.deliveredAtMs - disturbedAtMs <= maskMs)) return undefined;
    only.shownAtMs ??= this.nowMs;
    return only;
  }

  /** Returns its values that currently harm other programs. */
  spreading(): Exposure[] {
    if (!this.isRunning || this.exposures.size === 0) return [];
    return [...this.exposures.values()].filter((each) => each.change.harm?.victims && this.harmOf(each));
  }

  private get peers(): Program[] {
    return this.around.programs.filter(({ service, isGone }) => service === this.service && !isGone);
  }

  private get instance() {
    return { namespace, service: this.service.name, instance: this.id };
  }

  private isDue(intervalMs: number): boolean {
    return (this.nowMs + this.phaseMs) % intervalMs < tickMs;
  }

  private harmOf({ change: { harm }, loadedAtMs, isFromStart }: Exposure): Harm['symptom'] | undefined {
    if (!harm?.services.includes(this.service.name)) return undefined;
    const hasSetIn = harm.onset === 'late' ? this.nowMs - loadedAtMs >= harm.delayMs : harm.onset === 'at once';
    return hasSetIn || (harm.onset === 'at the next start' && isFromStart) ? harm.symptom : undefined;
  }

  private unrelatedEffects(): Effect[] {
    const isBroken = ({ name, heals }: Change) =>
      heals?.service === this.service.name && ![...this.versions.values()].includes(name);
    return [this.trouble, this.around.changes.find(isBroken)?.heals].filter((each) => each !== undefined);
  }

  /** Returns one exposure, its own or another program's, for each value that currently harms it. */
  private causes(): Exposure[] {
    const causes: Exposure[] = [];
    for (const change of this.around.changes) {
      const own = this.exposures.get(change);
      if (!change.harm?.services.includes(this.service.name) || (own && change.harm.victims === 'others')) continue;
      const cause = own && this.harmOf(own) ? own : this.around.spreading.find((each) => each.change === change);
      if (cause) causes.push(cause);
    }
    return causes;
  }

  private soleCause(): Exposure | undefined {
    const causes = this.causes();
    return causes.length === 1 ? causes[0] : undefined;
  }

  private effects(): Effect[] {
    const effects = this.unrelatedEffects();
    for (const { change } of this.causes()) {
      const { harm } = change;
      if (harm?.bursts) effects.push({ ...harm, share: shareInBursts(harm.bursts, this.nowMs + this.burstPhaseMs) });
      else if (harm) effects.push(harm);
    }
    return effects;
  }

  has(symptom: Harm['symptom']): boolean {
    return this.effects().some((each) => each.symptom === symptom);
  }

  private start(): void {
    const { cluster } = this.around;
    const { model, check } = this.service;
    this.isRunning = true;
    this.startedAtMs = this.nowMs;
    while (this.watches.length < (model === 'prefork' ? 2 : 1)) this.openWatch();
    this.sync(true);
    if (this.nowMs > tickMs) this.around.log(`${this.id} starts with ${[...this.versions.values()]}`);
    if (this.has('crashes')) return;
    this.isStillDown = false;
    if (this.consumer.instance === '') return;
    this.lease = `${this.id}-${++this.starts}`;
    cluster.run(grant(this.lease, 86_400_000));
    this.status = 'UP';
    this.register();
    this.health = undefined;
    this.failedProbes = 0;
    if (check) this.probe(check.fall);
  }

  private register(): void {
    const { cluster } = this.around;
    const { check, eureka } = this.service;
    const checks = check ? [{ kind: 'tcp', rise: 1, ...check }] : undefined;
    const json = bytes(
      JSON.stringify({
        namespace,
        service: this.service.name,
        id: this.id,
        address: '127.0.0.1',
        port: 1,
        checks,
        registeredAtMs: String(cluster.wallMs),
        ...(eureka && { status: this.status, eureka: {} }),
      }),
    );
    cluster.run({ kind: 'register', ...this.instance, json, lease: leaseId(this.lease ?? ''), ttlMs: 0 });
  }

  private crash(): void {
    const { model, restartMs } = this.service;
    this.around.log(`${this.id} crashes`);
    this.isStillDown ||= this.trouble?.symptom === 'crashes';
    const isReported = this.around.dice.chance(0.5);
    // A passive client that has drained may exit without a word, so a crash before it registers again looks the same.
    // So does a worker's single silent restart, and a broken connection.
    const shows = {
      library: true,
      prefork: true,
      job: isReported,
      worker: isReported,
      passive: this.lease,
      sidecar: false,
    };
    const cause = shows[model] ? this.show('crashes') : undefined;
    if (cause && isReported && model !== 'passive') cause.crashedAtMs ??= this.nowMs;
    this.exit(isReported ? { cause: 'crash', reason: 'KeyError' } : undefined, restartMs);
  }

  /** Closes its client in a `finally` block, so that the library cannot tell why. */
  private quit(): void {
    this.around.log(`${this.id} exits`);
    for (const cause of this.causes()) if (cause.change.harm?.symptom === 'exits') cause.exitedAtMs = this.nowMs;
    this.exit({ cause: 'unknown', reason: '' }, this.service.restartMs);
  }

  private exit(exit: ProcessExit | undefined, downMs: number): void {
    this.isRunning = false;
    this.stopping = undefined;
    this.startsAtMs = this.nowMs + downMs;
    if (this.service.model !== 'sidecar' || this.isGone)
      for (const watch of [...this.watches]) this.closeWatch(watch, exit);
    this.unreported = noCalls;
    this.suffering = undefined;
  }

  private serve(): void {
    const { service, build } = this;
    const isCold = this.startedAtMs > tickMs && this.nowMs - this.startedAtMs < (service.outcomes?.coldMs ?? 0);
    const warm = this.course?.at(this.nowMs, build) ?? build;
    const current = isCold ? { ...warm, slowness: 10 * build.slowness } : warm;
    const { sent, hurt, counts } = serve(this.around.dice, service, current, this.effects());
    this.unreported = sumOfCounts([this.unreported, counts]);
    this.totals.requests += counts.calls;
    this.totals.errors += counts.errors;
    if (sent > 0) this.noteCallers(hurt > 0 ? this.soleCause() : undefined);
  }

  /** Harm counts as shown once callers have suffered from it for long enough, whatever the program has reported. */
  private noteCallers(from: Exposure | undefined): void {
    const { service, nowMs } = this;
    // A new leader starts to measure how long a degradation lasts.
    if (this.suffering?.from !== from || this.around.cluster.isNewlyElected)
      this.suffering = from && { from, sinceMs: nowMs };
    const harm = from?.change.harm;
    if (!harm || !this.suffering || !showsInRequests(harm, service)) return;
    if (nowMs - this.suffering.sinceMs < patienceMs(harm, service)) return;
    // Caches get two minutes to warm up.
    if (harm.symptom === 'slows requests' && nowMs - this.startedAtMs < 120_000) return;
    const hasControl = () =>
      this.peers.some(
        ({ isRunning, exposures, disturbedAtMs }) => isRunning && exposures.size === 0 && disturbedAtMs < 0,
      );
    if (!isSilence(harm, service) || (!harm.victims && hasControl())) this.show(harm.symptom);
  }

  private probe(fall: number): void {
    this.failedProbes = !this.isRunning || this.has('fails checks') ? this.failedProbes + 1 : 0;
    if (this.failedProbes > 0 && this.failedProbes < fall && this.health) return;
    const health = this.failedProbes > 0 ? 'FAILING' : 'PASSING';
    // An instance that has never passed its checks may still be starting.
    // A check notices a short crash only by chance, and so may miss it in a retry.
    const isReliable = this.isRunning || this.service.restartMs >= fall * (this.service.check?.intervalMs ?? 0);
    if (health === 'FAILING' && this.health === 'PASSING' && isReliable)
      this.show(this.isRunning ? 'fails checks' : 'crashes');
    if (health === this.health) return;
    if (this.health) this.around.log(`${this.id} is ${health}`);
    this.health = health;
    // Nobody saw a failure that came and went during an election.
    if (health === 'PASSING' && this.around.cluster.isNewlyElected)
      for (const exposure of this.exposures.values()) exposure.shownAtMs = undefined;
    const { cluster } = this.around;
    const lease = leaseId(this.lease ?? '');
    cluster.run({ kind: 'setHealth', ...this.instance, lease, health, reason: 'HTTP 503', atMs: cluster.wallMs });
  }

  private scrape(): void {
    const atMs = this.around.cluster.wallMs;
    const isBroken = this.has('breaks metrics');
    this.around.prometheus.add(this.id, this.isRunning && !isBroken ? { atMs, ...this.totals } : { atMs });
  }

  private openWatch(): void {
    const { cluster, dice } = this.around;
    const position = { told: 0, lastChange: cluster.machine.revision };
    const name = `${this.id}:${Math.floor(dice.random() * 1e9)}`;
    const watch: Watch = { name, position, member: 0, reports: undefined, unlist: () => {} };
    this.watches.push(watch);
    this.connect(watch, false);
    this.reportOn(watch);
  }

  private connect(watch: Watch, isResumed: boolean): void {
    const { cluster, dice } = this.around;
    const { name, position } = watch;
    const isPassive = this.service.model === 'passive';
    watch.member = dice.pick([0, 1, 2]);
    watch.reports = new WatchReports(isResumed ? position.lastChange : 0);
    const subject: WatchedDocuments = {
      kind: 'documents',
      namespace,
      selects: (key) => this.service.documents.includes(key),
      selection: () => this.service.documents.join(),
      consumer: { ...this.consumer, clientId: name },
      reports: watch.reports,
      ...(isPassive && { instances: () => [] }),
    };
    const subscription = { subject, name, user: undefined, address: '127.0.0.1', sinceMs: cluster.wallMs, position };
    watch.unlist = cluster.members[watch.member]?.add(subscription) ?? watch.unlist;
  }

  private closeWatch(watch: Watch | undefined, exit: ProcessExit | undefined): void {
    if (!watch) return;
    if (exit && this.service.model !== 'passive') this.reportOn(watch, exit);
    const { releases, revision } = this.around.cluster.machine;
    watch.unlist(releases.openCount > 0 ? revision : undefined);
    this.watches = this.watches.filter((each) => each !== watch);
  }

  private report(): void {
    for (const watch of this.watches) this.reportOn(watch);
  }

  private reportOn({ reports, position }: Watch, exit?: ProcessExit): void {
    const { model, reportsCounts } = this.service;
    const { calls, errors, outcomes } = reportsCounts ? this.unreported : noCalls;
    this.unreported = noCalls;
    const exposures = [...this.exposures.values()];
    for (const exposure of exposures) exposure.served += calls - errors;
    const rejected = model === 'passive' ? [] : exposures.filter((each) => this.harmOf(each) === 'rejects');
    const heldBack = rejected.flatMap(({ change }) =>
      change.documents.map((key) => ({ key, version: 0, reason: 'invalid' })),
    );
    const [revision, leaving] = [position.lastChange, exit !== undefined && exit.cause !== 'crash'];
    reports?.add({ calls, errors, outcomes, revision, heldBack, tookMs: 0, instances: [], leaving, exit }, this.nowMs);
  }
}
