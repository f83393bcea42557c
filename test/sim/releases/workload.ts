/** Plays a service's workload for one instance. */
import type { Callers } from './callers.js';
import type { Build } from './requests.js';
import { type Dice, type Harm, tickMs, type Workload } from './scenario.js';

/** The share of requests that miss a warm cache. */
const usualMisses = 0.05;

export class Course {
  private emptiedAtMs = Number.NEGATIVE_INFINITY;
  private burstAtMs: number;

  /** @param position the instance's index within its service */
  constructor(
    private readonly workload: Workload,
    private readonly around: { readonly dice: Dice; readonly callers: Callers | undefined },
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
      load: nowMs > endsAtMs ? 0 : (this.around.callers?.loadOf(this.position) ?? load),
      slowness,
      misses: cold === undefined ? 0 : usualMisses + (1 - usualMisses) * cold,
      burst: this.burstShare(nowMs),
    };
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

/** Returns the share of the tick that ends at `nowMs` in which harm that comes in bursts hits. */
export function shareInBursts({ everyMs, forMs }: NonNullable<Harm['bursts']>, nowMs: number): number {
  const hitMsUntil = (ms: number) => Math.floor(ms / everyMs) * forMs + Math.min(ms % everyMs, forMs);
  return (hitMsUntil(nowMs) - hitMsUntil(nowMs - tickMs)) / tickMs;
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
