/** Plays a scenario on two regions. See "Other models" in docs/internals/test-suites.md. */
import { unreachable } from '../../../src/base/assert.js';
import { KNOWN_LEVEL, MIN_LEVEL } from '../../../src/base/levels.js';
import { shouldList } from '../../../src/programs/region/failover-rule.js';
import { putService } from '../../core/machine/builders.js';
import { MemoryCluster, tickMs } from '../../replica/harness.js';
import { Callers, detectionMs, Violation } from './callers.js';
import { Fleet, guard, serves } from './fleet.js';
import type { Event, Scenario } from './scenario.js';
import { Site, zones } from './site.js';
import { Sync } from './sync.js';

/** Replaces production rules with ones that the model must find fault with. */
export interface Control {
  readonly level?: number;
  readonly failsOver?: typeof shouldList;
}

const stepMs = 500;
/** A shorter loss of the quorum may count as an election. */
const minOutageMs = 3_000;

/** Returns the first violation, or undefined if there is none. */
export async function play(scenario: Scenario, { level = KNOWN_LEVEL, failsOver = shouldList }: Control = {}) {
  const [home, far] = [await startFleet('home', scenario, level), await startFleet('far', scenario, level)];
  const model = new Model(home, far, new Sync(home.site, far.site, failsOver));
  await model.pass(5_000);
  for (const { site } of [home, far]) await site.saveBackup();
  for (const [at, event] of scenario.events.entries()) {
    try {
      await model.apply(event);
      await model.pass(event.thenMs ?? detectionMs);
      if (event.thenMs === undefined) model.callers.check();
    } catch (error) {
      if (error instanceof Violation) return `${error.message} (after event ${at}, ${event.kind})`;
      throw error;
    }
  }
  return undefined;
}

async function startFleet(name: 'home' | 'far', { instances, hasChecks }: Scenario, level: number): Promise<Fleet> {
  const cluster = await MemoryCluster.start({ minLevel: Math.min(level, MIN_LEVEL), knownLevel: level });
  await cluster.until('the feature level is known', () => cluster.leader?.running.machine.level === level);
  const fleet = new Fleet(name, new Site(cluster), hasChecks);
  fleet.site.send(1, putService({ guard }));
  fleet.start(instances[name]);
  return fleet;
}

class Model {
  readonly callers: Callers;

  constructor(
    private readonly home: Fleet,
    private readonly far: Fleet,
    private readonly sync: Sync,
  ) {
    this.callers = new Callers(home, far, sync);
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= stepMs) {
      this.sync.step();
      await Promise.all([this.home, this.far].map((fleet) => this.step(fleet)));
      this.callers.observe();
    }
  }

  async apply({ kind, region = 'home', n = 1 }: Event): Promise<void> {
    const fleet = this[region];
    const { site } = fleet;
    const { cluster } = site;
    const member = cluster.member(site.cutZone ?? 1 + (n % zones.length));
    const some = fleet.in('up').slice(0, n);
    switch (kind) {
      case 'deploy':
        fleet.set(fleet.in('mute'), 'crashed');
        fleet.set(fleet.in('up', 'sick'), 'stopped');
        return fleet.start(n);
      case 'crash':
        return fleet.set(some, 'crashed');
      case 'sicken':
        // Without checks, nothing tells a member about a sick instance.
        return fleet.set(some, fleet.hasChecks ? 'sick' : 'crashed');
      case 'mute':
        return fleet.set(some, 'mute');
      case 'recover':
        return fleet.set(fleet.in('sick', 'mute', 'crashed').slice(0, n), 'up');
      case 'cut zone':
        return site.cut(member.id);
      case 'lose quorum':
        for (const each of cluster.running) if (each !== member) await each.crash();
        return this.pass(minOutageMs);
      case 'lose disk':
        // The other two have their data, so this is no reason to restore.
        if (!member.replica || cluster.running.some((each) => each.running.isBehind) || cluster.running.length < 3)
          return;
        if (fleet === this.home) this.callers.noteLoss(member);
        await member.crash();
        member.loseData();
        return member.start();
      case 'restart':
        await member.stop();
        return member.start();
      case 'repair':
        site.heal();
        return site.startAll();
      case 'backup':
        return site.saveBackup();
      case 'restore':
        forgetDeaths(fleet);
        return site.restore();
      case 'stop sync':
      case 'start sync':
        this.sync.isRunning = kind === 'start sync';
        return;
      default:
        unreachable(kind);
    }
  }

  private async step(fleet: Fleet): Promise<void> {
    const { site } = fleet;
    fleet.step();
    await site.cluster.tick(stepMs / tickMs);
    for (const { fatal } of site.cluster.members) if (fatal) throw fatal;
    if (site.cutZone !== undefined) site.partitionedAt = site.now;
    if (!site.leader) forgetDeaths(fleet);
  }
}

/** The cluster has yet to find out about these processes, and the time of their holds stands still. */
function forgetDeaths({ processes, site }: Fleet): void {
  for (const each of processes) if (!serves(each)) each.changedAt = site.now;
}
