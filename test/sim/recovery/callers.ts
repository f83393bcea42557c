/**
 * Compares the lists of the home region's callers, one in each zone, with what the processes are really doing. Every
 * allowance here is a limit that docs/operations/outages.md states.
 */
import { preferred } from '../../../src/base/registry/traffic.js';
import type { TestMember } from '../../replica/harness.js';
import { type Fleet, guard, type Process, serves } from './fleet.js';
import { listOf, zones } from './site.js';
import type { Sync } from './sync.js';

/** An election, and then the time that instances get to register again after an outage or a partition. */
export const detectionMs = 15_000;

export class Violation extends Error {}

export class Callers {
  /** The highest revision that each member has served in each era. */
  private readonly served = new Map<string, number>();
  /** Each zone's list when its members last knew of a live instance. */
  private readonly lastKnown = new Map<number, { list: Process[]; at: number; restores: number }>();

  constructor(
    private readonly home: Fleet,
    private readonly far: Fleet,
    private readonly sync: Sync,
  ) {}

  /** Call this at every step. No answer may claim that something is absent when the member does not know. */
  observe(): void {
    const { site } = this.home;
    for (const zone of zones) {
      for (const member of site.answering(zone)) this.checkKnowledge(member);
      if (this.knownAlive(zone).length > 0)
        this.lastKnown.set(zone, { list: this.listIn(zone) ?? [], at: site.now, restores: site.restores });
    }
  }

  /** Call this before a member loses its disk. */
  noteLoss({ id, running }: TestMember): void {
    if (!running.isBehind) this.served.set(`${id} ${this.home.site.restores}`, running.machine.revision);
  }

  /** Call this once nothing has changed for the detection time. */
  check(): void {
    for (const zone of zones) {
      const list = this.listIn(zone);
      if (!list) continue;
      const shown = `zone ${zone} calls [${list.map(({ id, state }) => `${id} ${state}`).join(', ')}]`;
      const known = this.knownAlive(zone);
      const [alive] = known.length > 0 ? known : this.rememberedAlive(zone);
      if (alive && !list.some(serves)) throw new Violation(`no live instance: ${shown}, but ${alive.id} is alive`);
      const dead = known.length > 0 && list.find((each) => !serves(each) && !this.isExcused(each));
      if (dead) throw new Violation(`dead instance: ${shown}, but ${dead.id} is known to be ${dead.state}`);
    }
  }

  private checkKnowledge({ id, running: { machine } }: TestMember): void {
    const before = this.served.get(`${id} ${this.home.site.restores}`) ?? 0;
    if (machine.revision < before)
      throw new Violation(
        `false absence: member ${id} answers at revision ${machine.revision}, but has lost ${before}`,
      );
  }

  /** Returns undefined if no member answers. */
  private listIn(zone: number): Process[] | undefined {
    const [member] = this.home.site.answering(zone);
    if (!member) return undefined;
    const ids = new Set(preferred(listOf(member)).chosen.map(({ id }) => id));
    return [...this.home.processes, ...this.far.processes].filter(({ id }) => ids.has(id));
  }

  private isCurrent(zone: number): boolean {
    return this.home.site.leader !== undefined && zone !== this.home.site.cutZone;
  }

  private knownAlive(zone: number): Process[] {
    return this.isCurrent(zone) ? [...this.home.healthy, ...(this.sync.isWorking ? this.far.healthy : [])] : [];
  }

  /** Returns the live instances that the caller had, and that an outage of Quorate or of the sync must not take away. */
  private rememberedAlive(zone: number): Process[] {
    const { home, far, sync } = this;
    const last = this.lastKnown.get(zone);
    if (last?.restores !== home.site.restores || home.site.now - last.at >= guard.holdMs) return [];
    const alive = last.list.filter(serves);
    const mute = alive.filter((each) => home.in('mute').includes(each) && each.changedAt >= last.at);
    const isMassSilence = mute.length >= guard.atLeast && mute.length > home.in('sick', 'up').length;
    if (isMassSilence) return mute;
    if (!this.isCurrent(zone)) return alive.filter((each) => home.in('up').includes(each) && each.changedAt < last.at);
    return sync.isWorking ? [] : alive.filter((each) => far.healthy.includes(each));
  }

  private isExcused(dead: Process): boolean {
    const { home, far, sync } = this;
    if (far.processes.includes(dead)) return !sync.isWorking || isInDoubt(far, dead);
    // A region that has most of its instances takes over instead.
    if (sync.isWorking && far.healthy.length > 0 && !isMostlyLost(far)) return false;
    return isInDoubt(home, dead);
  }
}

/** The instances that fail or are silent, for a reason that their cluster cannot know. */
function lostIn({ processes, site, healthy }: Fleet): Process[] {
  const isRecent = (at: number) => site.now - at < guard.holdMs + detectionMs;
  return processes.filter((each) => {
    if (healthy.includes(each)) return false;
    if (each.state === 'up' || each.state === 'sick') return true;
    // A missed deployment looks like a partition only if there was one, or if nothing has replaced the instance.
    if (each.state === 'stopped' && healthy.length > 0 && site.partitionedAt < each.changedAt - detectionMs)
      return false;
    return isRecent(each.changedAt);
  });
}

function isMostlyLost(fleet: Fleet): boolean {
  return lostIn(fleet).length > fleet.healthy.length;
}

/** Above the threshold, panic mode distrusts the checks, and self-preservation distrusts the silence. */
function isInDoubt(fleet: Fleet, dead: Process): boolean {
  return isMostlyLost(fleet) && lostIn(fleet).includes(dead);
}
