/** Describes one run of the fleet simulator completely, so that it can be stored. */
import { present } from '../../../src/base/assert.js';
import type { SideEffect } from '../../../src/base/documents/side-effects.js';
import type { Random } from '../../../src/base/random.js';
import type { ReleaseState, Step } from '../../../src/core/model/releases/release.js';

export const tickMs = 5_000;

/**
 * - `library`: one process, which reports rejections, request counts and its exit.
 * - `prefork`: the same with two workers, which the server replaces from time to time.
 * - `sidecar`: a file sync, whose watch outlives the program. It reports only rejections.
 * - `passive`: a client of another protocol, which reports nothing.
 * - `worker`: as `library`, but it registers no instance.
 * - `job`: a worker that runs for one tick from time to time.
 */
export type ProcessModel = 'library' | 'prefork' | 'sidecar' | 'passive' | 'worker' | 'job';

export interface Service {
  readonly name: string;
  readonly size: number;
  readonly model: ProcessModel;
  readonly documents: readonly string[];
  readonly check: { readonly intervalMs: number; readonly timeoutMs: number; readonly fall: number } | undefined;
  readonly reportsCounts: boolean;
  readonly isScraped: boolean;
  /** Requests per instance and tick, and the share that fails for no reason. */
  readonly traffic: number;
  readonly errorRate: number;
  /** How long the supervisor takes to start a program again. */
  readonly restartMs: number;
  /** False if a deployment gives instances new IDs, as Kubernetes does. */
  readonly keepsNames: boolean;
  /** Set if its library reports refusals, hangs and durations. After a start, its caches are cold for `coldMs`. */
  readonly outcomes?: { readonly medianMs: number; readonly refusalRate: number; readonly coldMs: number };
  /** The greatest ratio between two healthy instances, in speed and in traffic. */
  readonly spread?: number;
  readonly workload?: Workload;
  /**
   * Set if it registers as Eureka's clients do. It reports DOWN while it is unhealthy, and for `stopMs` before it
   * deregisters. With `restartsWhenDown`, its supervisor stops it as soon as it is unhealthy.
   */
  readonly eureka?: { readonly stopMs: number; readonly restartsWhenDown?: boolean };
  /** Set if it replaces all of its processes at short intervals. */
  readonly recycling?: Routine;
  /** A job without a stable name has another one in each run. A brief one runs between two analysis rounds. */
  readonly job?: Routine & { readonly isNamed: boolean; readonly isBrief?: boolean };
}

/** The ways in which the requests of a healthy service are untidy. */
export interface Workload {
  /** Durations are log-normal around the median of their route. */
  readonly routes: readonly { readonly medianMs: number; readonly share: number }[];
  readonly sigma: number;
  /** An instance fails all requests for a moment, at random times. */
  readonly bursts?: { readonly everyMs: number; readonly forMs: number };
  /** Loading any version empties the cache. The share of misses then halves again and again. */
  readonly cache?: { readonly missMs: number; readonly halfLifeMs: number };
  /**
   * Each caller has one long-lived connection, which it moves to a random instance from time to time. If `doReturn` is
   * set, a caller that a value has driven away returns as soon as the value is gone.
   */
  readonly callers?: { readonly count: number; readonly moveEveryMs: number; readonly doReturn?: boolean };
  /** When the callers stop sending requests. */
  readonly endsAtMs?: number;
}

interface Routine {
  readonly everyMs: number;
  /** The cause that a healthy process reports for its exit. */
  readonly cause: 'orderly' | 'unknown';
}

export type Symptom = 'crashes' | 'fails checks' | `${'fails' | 'hangs' | 'refuses' | 'slows'} requests`;

export interface Effect {
  readonly symptom: Harm['symptom'] | 'is scanned';
  /** The share of requests that it hits. The default is all. */
  readonly share?: number;
  /** The slowdown, or a scanner's requests for each real one. */
  readonly factor?: number;
}

export interface Harm extends Effect {
  readonly symptom: Symptom | 'rejects' | 'exits' | 'breaks metrics' | 'stops serving' | 'drives callers away';
  /** Set if it hits only for a moment, at regular times that differ between instances. */
  readonly bursts?: { readonly everyMs: number; readonly forMs: number };
  /** A value can exhaust a resource that the programs of `services` share. By default, it harms only its own program. */
  readonly victims?: 'others' | 'everyone';
  readonly onset: 'at once' | 'late' | 'at the next start';
  readonly delayMs: number;
  readonly services: readonly string[];
}

export interface Change {
  readonly name: string;
  /** Several documents stand for a layer and its dependents. */
  readonly documents: readonly string[];
  readonly atMs: number;
  readonly steps: readonly (Partial<Step> & Pick<Step, 'forMs'>)[];
  readonly policy?: 'requireSignal' | 'requireTraffic';
  readonly tolerate?: readonly SideEffect[];
  /**
   * A stored scenario may demand more than the properties do: the end, its reason, and the number of suspensions. Without
   * a state, either end is right, and `why` is the reason for the first suspension.
   */
  readonly expected?: {
    readonly state?: ReleaseState;
    readonly why?: string;
    readonly suspensions?: number | { readonly max: number } | undefined;
    /** True if the analysis must not ask for a canary to be restarted. */
    readonly needsNoRestart?: boolean;
  };
  readonly conditions: readonly string[];
  readonly harm?: Harm | undefined;
  /** A service that is broken from the start, and works again with this value. */
  readonly heals?: { readonly service: string; readonly symptom: Symptom } | undefined;
  /** When the operator advances the release, whatever the analysis says. */
  readonly advanceAtMs?: number;
  /** When the operator restarts a canary, as the manual advises, and how long that takes. */
  readonly restart?: { readonly afterMs: number; readonly downMs: number } | undefined;
}

export type Noise = { readonly atMs: number; readonly forMs: number } & (
  | ({ readonly kind: 'failure' | 'canary trouble' | 'outage'; readonly service: string } & Effect)
  | { readonly kind: 'deployment' | 'scale-out' | 'scale-in'; readonly service: string }
  | { readonly kind: 'election' | 'leader crash' | 'slow members' | 'metrics gap' | 'freeze' }
);

export interface Scenario {
  readonly services: readonly Service[];
  readonly changes: readonly Change[];
  readonly noise: readonly Noise[];
  readonly scrapeMs: number;
  /** The number of earlier versions of each document, which salts the selection of canaries. */
  readonly versions: number;
  /** Decides the chance events of the run, such as the arrival of requests. */
  readonly seed: number;
  /** Set by the scorecard, which counts wrong verdicts instead of stopping at them. */
  readonly isUnchecked?: boolean;
}

export class Dice {
  constructor(readonly random: Random) {}

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  pick<Item>(items: readonly Item[]): Item {
    return present(items[Math.floor(this.random() * items.length)], 'there is an item to pick');
  }

  /** Returns a whole number of ticks. */
  time(minMs: number, maxMs: number): number {
    return tickMs * Math.round((minMs + this.random() * (maxMs - minMs)) / tickMs);
  }

  /** Draws on a logarithmic scale, and rounds to two digits. */
  between(min: number, max: number): number {
    return Number((min * (max / min) ** this.random()).toPrecision(2));
  }

  binomial(trials: number, probability: number): number {
    if (trials === 0 || probability === 0 || probability === 1) return trials * probability;
    let count = 0;
    for (let trial = 0; trial < trials; trial++) if (this.chance(probability)) count++;
    return count;
  }

  normal(): number {
    return Math.sqrt(-2 * Math.log(1 - this.random())) * Math.cos(2 * Math.PI * this.random());
  }

  poisson(mean: number): number {
    let count = 0;
    const gap = () => -Math.log(1 - this.random());
    for (let sum = gap(); sum < mean; sum += gap()) count++;
    return count;
  }
}

export function durationOf({ steps }: Pick<Change, 'steps'>): number {
  return steps.reduce((sum, { forMs }) => sum + forMs, 0);
}
