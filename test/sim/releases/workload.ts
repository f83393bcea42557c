/** Plays a service's workload for one instance. */
import { seededRandom } from '../../../src/base/random.js';
import type { Build } from './requests.js';
import { type Dice, type Service, tickMs, type Workload } from './scenario.js';

/** The share of requests that miss a warm cache. */
const usualMisses = 0.05;

export class Course {
  private emptiedAtMs = Number.NEGATIVE_INFINITY;
  private burstAtMs: number;

  /** @param position the instance's index within its service */
  constructor(
    private readonly service: Service,
    private readonly workload: Workload,
    private readonly around: { readonly dice: Dice; readonly seed: number },
    private readonly position: number,
  ) {
    this.burstAtMs = this.burstGapMs();
  }

  emptyCache(nowMs: number): void {
    this.emptiedAtMs = nowMs;
  }

  /** Returns the instance's state in the tick that ends now. */
  at(nowMs: number, { load, slowness }: Build): Build {
    const { cache, endsAtMs = nowMs } = this.workload;
    const cold = cache && 2 ** ((this.emptiedAtMs - nowMs + tickMs / 2) / cache.halfLifeMs);
    return {
      load: nowMs > endsAtMs ? 0 : (this.loadOfCallers(nowMs) ?? load),
      slowness,
      misses: cold === undefined ? 0 : usualMisses + (1 - usualMisses) * cold,
      burst: this.burstShare(nowMs),
    };
  }

  /** All instances must agree on where a caller is, so its moves depend only on the scenario's seed. */
  private loadOfCallers(nowMs: number): number | undefined {
    if (!this.workload.callers) return undefined;
    const { count, moveEveryMs } = this.workload.callers;
    const { size } = this.service;
    const random = (caller: number, move: number) => seededRandom(this.around.seed + 1_000 * caller + move)();
    let connected = 0;
    for (let caller = 0; caller < count; caller++) {
      const moves = Math.ceil(nowMs / moveEveryMs + random(caller, 0));
      if (Math.floor(random(caller, moves) * size) === this.position) connected++;
    }
    return (connected * size) / count;
  }

  private burstShare(nowMs: number): number {
    const forMs = this.workload.bursts?.forMs ?? 0;
    let hitMs = 0;
    while (this.burstAtMs < nowMs) {
      const endMs = this.burstAtMs + forMs;
      hitMs += Math.max(0, Math.min(endMs, nowMs) - Math.max(this.burstAtMs, nowMs - tickMs));
      if (endMs > nowMs) break;
      this.burstAtMs = endMs + this.burstGapMs();
    }
    return hitMs / tickMs;
  }

  private burstGapMs(): number {
    const { bursts } = this.workload;
    return bursts ? -bursts.everyMs * Math.log(1 - this.around.dice.random()) : Number.POSITIVE_INFINITY;
  }
}

export function drawDuration(dice: Dice, { routes, sigma, cache }: Workload, misses: number): number {
  let rank = dice.random();
  const route = routes.find(({ share }) => {
    rank -= share;
    return rank < 0;
  });
  const medianMs = cache && dice.chance(misses) ? cache.missMs : (route?.medianMs ?? 0);
  return medianMs * Math.exp(sigma * dice.normal());
}
