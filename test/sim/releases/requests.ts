/** The requests that one instance gets in a tick, and how they end for their callers. */
import { type CallCounts, durationBucket } from '../../../src/base/documents/outcomes.js';
import type { Dice, Effect, Service } from './scenario.js';
import { drawDuration } from './workload.js';

/** An instance's traffic and duration, as multiples of its service's. */
export interface Build {
  readonly load: number;
  readonly slowness: number;
  /** The shares of this tick's requests that miss the cache, and that fall into a burst of errors. */
  readonly misses?: number;
  readonly burst?: number;
}

export interface Served {
  /** All requests, and those that an effect has hit. */
  readonly sent: number;
  readonly hurt: number;
  /** The counts of the instance's library. An older one never sees the end of a hung request. */
  readonly counts: CallCounts;
}

export function serve(dice: Dice, service: Service, build: Build, effects: readonly Effect[]): Served {
  const { load, slowness, misses = 0, burst = 0 } = build;
  const effectOf = (symptom: Effect['symptom']) => effects.findLast((each) => each.symptom === symptom);
  const hitBy = (symptom: Effect['symptom'], among: number) => {
    const passing = effects.reduce(
      (rest, each) => (each.symptom === symptom ? rest * (1 - (each.share ?? 1)) : rest),
      1,
    );
    return dice.binomial(among, 1 - passing);
  };
  const mean = Math.round(10 * service.traffic * load) / 10;
  if (effectOf('stops serving')) return { sent: mean, hurt: mean, counts: { calls: 0, errors: 0 } };
  const sent = mean < 100 ? dice.poisson(mean) : Math.round(mean);
  const hung = hitBy('hangs requests', sent);
  const broken = hitBy('fails requests', sent - hung);
  const rest = sent - hung - broken;
  const usual = effectOf('fails requests') && !service.workload ? 0 : dice.poisson(rest * service.errorRate);
  const failed = broken + Math.min(rest, usual + dice.binomial(rest, burst));
  const limited = hitBy('refuses requests', sent - hung - failed);
  const answered = sent - hung - failed - limited;
  const invalid = dice.binomial(answered, service.outcomes?.refusalRate ?? 0);
  const slow = hitBy('slows requests', answered - invalid);
  const hurt = hung + broken + limited + slow;
  if (!service.outcomes) return { sent, hurt, counts: { calls: sent - hung, errors: failed } };
  const durations: number[] = [];
  const {
    workload,
    outcomes: { medianMs },
  } = service;
  const add = (requests: number, factor: number) => {
    if (!workload) return addDurations(dice, durations, requests, medianMs * slowness * factor);
    for (let left = requests; left > 0; left--)
      count(durations, slowness * factor * drawDuration(dice, workload, misses), 1);
  };
  add(answered - invalid - slow, 1);
  add(slow, effectOf('slows requests')?.factor ?? 1);
  const scans = Math.round(sent * (effectOf('is scanned')?.factor ?? 0));
  const outcomes = { calls: sent + scans, refused: limited + invalid + scans, hung, durations };
  return { sent, hurt, counts: { calls: outcomes.calls, errors: failed + hung, outcomes } };
}

/** Multiples of the median, each with its share of the requests that are left. */
const shape = [
  [10, 0.02],
  [2, 0.2],
  [0.5, 0.3],
  [1, 1],
] as const;

function addDurations(dice: Dice, histogram: number[], requests: number, medianMs: number): void {
  let left = requests;
  for (const [multiple, share] of shape) {
    const drawn = dice.binomial(left, share);
    if (drawn > 0) count(histogram, multiple * medianMs, drawn);
    left -= drawn;
  }
}

function count(histogram: number[], ms: number, requests: number): void {
  const bucket = durationBucket(ms);
  while (histogram.length <= bucket) histogram.push(0);
  histogram[bucket] = (histogram[bucket] ?? 0) + requests;
}
