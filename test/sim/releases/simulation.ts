/**
 * The fleet simulator: runs canary releases against simulated programs in virtual time. docs/internals/test-suites.md
 * describes what it draws and checks.
 */
import { seededRandom } from '../../../src/base/random.js';
import { displayText } from '../../../src/core/model/messages/display.js';
import { currentStep, isOpen, isSuspended } from '../../../src/core/model/releases/release.js';
import { publish } from '../../core/machine/builders.js';
import { changes } from '../../core/machine/release-builders.js';
import { Callers } from './callers.js';
import { Cluster } from './cluster.js';
import { type Exposure, Program } from './program.js';
import { SimulatedPrometheus } from './prometheus.js';
import { isBad } from './promises.js';
import { Dice, durationOf, type Noise, type Scenario, type Service, tickMs } from './scenario.js';
import { Trial, Violation } from './trial.js';

export interface FleetReport {
  readonly violation: Violation | undefined;
  readonly good: number;
  readonly goodRolledBack: number;
  readonly bad: number;
  readonly badRolledBack: number;
}

/** After the noise, a release gets this long on top of twice its steps. */
const settleMs = 90 * 60_000;

export class FleetSimulation {
  readonly dice: Dice;
  readonly prometheus = new SimulatedPrometheus();
  readonly cluster: Cluster;
  private readonly spreading: Exposure[] = [];
  readonly programs: Program[] = [];
  leaderlessAtMs = 0;
  readonly trials: Trial[] = [];
  private readonly callers = new Map<Service, Callers>();
  private readonly timers = new Map<number, (() => void)[]>();
  private readonly logged = new Map<Trial, string>();

  constructor(
    readonly scenario: Scenario,
    private readonly print?: (line: string) => void,
  ) {
    this.dice = new Dice(seededRandom(scenario.seed));
    this.cluster = new Cluster(this.prometheus);
  }

  async run(): Promise<FleetReport> {
    const realNow = Date.now;
    Date.now = () => this.cluster.wallMs;
    let violation: Violation | undefined;
    try {
      await this.simulate();
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      violation = error;
    } finally {
      Date.now = realNow;
    }
    const count = (areBad: boolean, state?: string) =>
      this.trials.filter(({ change, release }) => isBad(change) === areBad && (!state || release.state === state))
        .length;
    const [goodRolledBack, badRolledBack] = [count(false, 'TAKEN_BACK'), count(true, 'TAKEN_BACK')];
    return { violation, good: count(false), goodRolledBack, bad: count(true), badRolledBack };
  }

  private async simulate(): Promise<void> {
    const { cluster, scenario, trials } = this;
    this.print?.(JSON.stringify(scenario));
    this.prepare();
    const quietAtMs = Math.max(0, ...scenario.noise.map(({ atMs, forMs }) => atMs + forMs));
    const endMs = scenario.changes.reduce((sum, each) => sum + 2 * durationOf(each), quietAtMs + settleMs);
    const isOver = () => trials.length === scenario.changes.length && trials.every(({ isOver }) => isOver);
    for (let nowMs = tickMs; nowMs < endMs && !isOver(); nowMs += tickMs) {
      cluster.advance(nowMs);
      for (const action of this.timers.get(nowMs) ?? []) action();
      this.spreading.splice(0, this.spreading.length, ...this.programs.flatMap((each) => each.spreading()));
      this.moveCallers();
      for (const program of this.programs) program.tick();
      if (!cluster.hasLeader) this.leaderlessAtMs = nowMs;
      await this.analyze();
      for (const change of scenario.changes.filter(({ atMs }) => atMs === nowMs)) {
        const trial = new Trial(this, change, await cluster.begin(change));
        trials.push(trial);
        this.deliver();
        const { restart } = change;
        if (restart) this.after(restart.afterMs, () => this.restartCanary(trial, restart.downMs));
      }
    }
    if (!scenario.isUnchecked) for (const trial of trials) trial.checkProgress();
  }

  private prepare(): void {
    const { services, noise, versions, seed } = this.scenario;
    const documents = [...new Set(services.flatMap((each) => each.documents))];
    for (let version = 0; version < versions; version++)
      this.cluster.run(publish(changes(Object.fromEntries(documents.map((key) => [key, `stable${version}`])))));
    for (const service of services) {
      const { workload, size } = service;
      if (workload?.callers) this.callers.set(service, new Callers(workload.callers, size, seed));
      for (let count = 0; count < size; count++) this.add(service);
    }
    for (const each of noise) this.after(each.atMs, () => this.disturb(each));
    this.prometheus.onViolation = (ids, release) => {
      for (const program of this.programs) if (ids.includes(program.id)) program.show('fails requests', release);
    };
  }

  private moveCallers(): void {
    for (const [service, callers] of this.callers) {
      const own = this.programs.filter((each) => each.service === service);
      const welcoming = own.flatMap((each, at) => (each.has('drives callers away') ? [] : at));
      callers.move(this.cluster.nowMs, welcoming);
    }
  }

  private async analyze(): Promise<void> {
    const open = this.trials.filter(({ hasEnded }) => !hasEnded);
    const moves = () => open.map(({ release }) => release.movedAt).join();
    const before = moves();
    if (!this.scenario.isUnchecked) for (const trial of open) trial.observe();
    await this.cluster.analyze().catch((error) => {
      throw new Violation('invariant', 'the analysis has thrown', String(error));
    });
    if (this.print) for (const trial of open) this.logResult(trial);
    for (const trial of open) await this.operate(trial);
    if (moves() !== before) this.deliver();
    for (const trial of open) trial.follow();
    if (!this.scenario.isUnchecked) for (const trial of open) trial.check();
  }

  /** An operator looks at the release now and then, and does what it asks for. */
  private async operate({ release, canaries, change }: Trial): Promise<void> {
    if (this.cluster.isFrozen) return;
    if (this.cluster.nowMs === change.advanceAtMs) return this.cluster.approve(release.id);
    const result = this.cluster.machine.releases.analysisResultOf(release);
    if (result?.clock !== this.cluster.nowMs || !isOpen(release) || !this.dice.chance(0.3)) return;
    const service = /no canary of prod\/(\w+) has started successfully/.exec(result.why)?.[1];
    if (service && change.expected?.needsNoRestart) throw new Violation('progress', 'a needless restart', result.why);
    const isFailing = ({ id }: Program) =>
      result.canaries?.some(({ name, health }) => name.endsWith(id) && health === 'failing');
    const own = canaries.filter((each) => each.service.name === service);
    const canary = own.find((each) => !isFailing(each)) ?? own[0];
    if (canary && this.cluster.nowMs - canary.startedAtMs > 360_000) canary.stop(tickMs);
    if (release.awaitsApproval && result.verdict === 'GOOD' && !result.why.includes('no result'))
      await this.cluster.approve(release.id);
  }

  private deliver(): void {
    for (const program of this.programs) program.sync();
  }

  private add(service: Service): void {
    const { cluster, prometheus, dice, scenario, programs, spreading } = this;
    const around = {
      cluster,
      prometheus,
      dice,
      programs,
      spreading,
      callers: this.callers.get(service),
      ...scenario,
      log: (line: string) => this.log(line),
    };
    this.programs.push(new Program(around, service, `${service.name}-${this.programs.length}`));
  }

  private restartCanary(trial: Trial, downMs: number): void {
    const canary = trial.canaries.find(({ isRunning, service }) => isRunning && !service.job);
    if (!canary || trial.hasEnded) return;
    canary.stop(downMs);
    // The restart shows nothing if the noise takes the canary away first.
    const isNoisy = this.scenario.noise.some((each) => 'service' in each && each.service === canary.service.name);
    if (!isNoisy) trial.restarted = canary.service;
    // Nor does it if the release is suspended when the canary comes back.
    this.after(downMs, () => isSuspended(trial.release) && Object.assign(trial, { restarted: undefined }));
  }

  private disturb(noise: Noise): void {
    const { cluster, dice } = this;
    this.log(`noise: ${JSON.stringify(noise)}`);
    const own = this.programs.filter(
      (each) => 'service' in noise && each.service.name === noise.service && !each.isGone,
    );
    switch (noise.kind) {
      case 'failure':
      case 'canary trouble':
      case 'outage': {
        const canary = noise.kind === 'canary trouble' ? own.find(({ exposures }) => exposures.size > 0) : undefined;
        for (const program of noise.kind === 'outage' ? own : [canary ?? dice.pick(own)])
          program.trouble = { untilMs: cluster.nowMs + noise.forMs, ...noise };
        break;
      }
      case 'deployment':
        for (const [at, program] of own.entries())
          this.after(tickMs * Math.ceil(((at + 1) * noise.forMs) / own.length / tickMs), () => this.replace(program));
        break;
      case 'scale-out':
        for (const { service } of own.slice(0, 10)) this.add(service);
        break;
      case 'scale-in':
        for (const program of own.slice(1).filter(() => dice.chance(0.5))) program.stop();
        break;
      case 'leader crash':
        cluster.members[0] = cluster.newMember();
        for (const program of this.programs) program.reconnect(0);
        cluster.elect(noise.forMs);
        break;
      case 'election':
        cluster.elect(noise.forMs);
        break;
      case 'slow members':
        cluster.slowUntilMs = cluster.nowMs + noise.forMs;
        break;
      case 'freeze':
        cluster.freeze(noise.forMs);
        break;
      case 'metrics gap':
        this.prometheus.isDown = true;
        this.after(noise.forMs, () => Object.assign(this.prometheus, { isDown: false }));
    }
  }

  private replace(program: Program): void {
    if (program.isGone) return;
    if (program.service.keepsNames) program.stop(this.dice.time(5_000, 30_000));
    else {
      this.add(program.service);
      program.stop();
    }
  }

  private after(delayMs: number, action: () => void): void {
    const atMs = this.cluster.nowMs + Math.max(tickMs, delayMs);
    this.timers.set(atMs, [...(this.timers.get(atMs) ?? []), action]);
  }

  private logResult(trial: Trial): void {
    const { release, change } = trial;
    const result = this.cluster.machine.releases.analysisResultOf(release);
    const line = `${release.state} at step ${currentStep(release) + 1}, ${result?.verdict}: ${displayText(result?.why ?? '')}`;
    if (line !== this.logged.get(trial)) this.log(`release ${change.name} is ${line}`);
    this.logged.set(trial, line);
  }

  private log(line: string): void {
    this.print?.(`${String(this.cluster.nowMs / 1_000).padStart(5)} s  ${line}`);
  }
}
