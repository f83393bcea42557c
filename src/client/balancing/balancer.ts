/**
 * Client-side load balancing with a traffic split, zone affinity and slow start. Independent of gRPC, HTTP and the
 * registry.
 */

import { hashText, mix } from '../../base/hash.js';
import type { Random } from '../../base/random.js';
import { defaultBalancingPolicy, type PolicyName } from '../../base/registry/balancing-policy.js';
import { groupAt, splitByVersion, splitByZone, type VersionShare, weightUnder } from '../../base/registry/traffic.js';
import { Pool } from './pool.js';
import { type Avoid, Slot } from './slot.js';

/** Adding the golden ratio modulo 1 covers the interval evenly, so a split holds even over a few requests. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;
const initialWarmth = 0.1;

/** A destination for requests. */
export interface Backend<T> {
  /** A name that is unique within the service. */
  readonly name: string;
  /** The load balancing weight, relative to other backends. Ignored by round_robin. */
  readonly weight: number;
  readonly zone: string;
  readonly version: string;
  readonly target: T;
  /** False if the backend must not be picked right now, for example because it is unreachable. */
  readonly available: boolean;
  /** When the backend was discovered, in milliseconds on the balancer's clock. -Infinity skips slow start. */
  readonly sinceMs: number;
}

/** Options for client-side load balancing. */
export interface BalancerOptions {
  /** The load balancing policy. Default: weighted_round_robin. */
  readonly policy?: PolicyName | undefined;
  /**
   * The caller's zone. Instances in this zone are preferred while they have enough capacity. By default, zones are
   * ignored.
   */
  readonly zone?: string | undefined;
  /**
   * How long a new instance takes to ramp up to its full weight, in milliseconds. 0 disables slow start. Default:
   * 10,000.
   */
  readonly slowStartMs?: number | undefined;
  /**
   * For consistent_hash, the factor by which an instance's in-flight requests may exceed its fair share. Default: 1.25.
   */
  readonly loadFactor?: number | undefined;
  /** The random source. Default: `Math.random`. */
  readonly random?: Random | undefined;
  /** A monotonic clock in milliseconds. Default: `performance.now()`. */
  readonly now?: (() => number) | undefined;
}

export const defaultSlowStartMs = 10_000;
export const defaultLoadFactor = 1.25;

export class Balancer<T> {
  private readonly slots = new Map<string, Slot<T>>();
  private poolByVersion = new Map<string, Pool<T>>();
  private pools: readonly Pool<T>[] = [];
  /** The point from 0 to 1 that chose the last request's version. It starts at random, and pick_first keeps it. */
  private point: number | undefined;
  /** When slow start next requires the weights to be recomputed, or Infinity if no backend is warming up. */
  private reweighAt = Number.POSITIVE_INFINITY;
  private readonly policy: PolicyName;
  private readonly zone: string;
  private readonly slowStartMs: number;
  private readonly loadFactor: number;
  private readonly random: Random;
  private readonly now: () => number;

  constructor(options: BalancerOptions = {}) {
    this.policy = options.policy ?? defaultBalancingPolicy;
    this.zone = options.zone ?? '';
    this.slowStartMs = options.slowStartMs ?? defaultSlowStartMs;
    this.random = options.random ?? Math.random;
    this.now = options.now ?? (() => performance.now());
    this.loadFactor = options.loadFactor ?? defaultLoadFactor;
  }

  /** Replaces the set of backends. Backends that remain keep their in-flight counts and round-robin positions. */
  update(backends: readonly Backend<T>[], split: readonly VersionShare[] = []): void {
    const known = new Set(backends.map(({ name }) => name));
    for (const name of this.slots.keys()) if (!known.has(name)) this.slots.delete(name);
    const available = backends.filter((backend) => backend.available);
    const before = this.poolByVersion;
    this.poolByVersion = new Map();
    for (const { version, share, instances } of splitByVersion(available, split)) {
      const { local, remote, localShare } = splitByZone(instances, this.zone, this.policy);
      const pool = before.get(version) ?? new Pool<T>(this.policy, this.random, this.loadFactor);
      pool.share = share;
      pool.localShare = localShare;
      pool.local = local.map((backend) => this.slotOf(backend));
      pool.remote = remote.map((backend) => this.slotOf(backend));
      this.poolByVersion.set(version, pool);
    }
    this.pools = [...this.poolByVersion.values()];
    this.updateWeights(this.now());
  }

  /** The number of backends that can be picked. */
  get size(): number {
    return this.pools.reduce((sum, pool) => sum + pool.size, 0);
  }

  /**
   * Picks a backend. Returns undefined if none is available.
   * @param key The hash key for consistent_hash. Defaults to a random value.
   * @param attempt The number of previous attempts of this request.
   * @param avoid Returns true for slots that must not be picked.
   */
  pick(key?: string, attempt = 0, avoid?: Avoid<T>): Slot<T> | undefined {
    if (this.reweighAt !== Number.POSITIVE_INFINITY) {
      const now = this.now();
      if (now >= this.reweighAt) this.updateWeights(now);
    }
    const hash = this.policy !== 'consistent_hash' ? 0 : key === undefined ? this.randomHash() : hashText(key);
    if (this.pools.length <= 1) return this.pools[0]?.pick(hash, attempt, avoid);
    const chosen = groupAt(this.pools, this.nextPoint(hash));
    if (!chosen) return undefined;
    // A retry moves to another version once it has tried every instance of its own.
    const exhausted = this.policy === 'consistent_hash' && attempt >= chosen.size;
    let slot = exhausted ? undefined : chosen.pick(hash, attempt, avoid);
    // The unlisted versions come last, and are a safer fallback than another canary.
    for (let i = this.pools.length - 1; i >= 0 && !slot; i--)
      if (this.pools[i] !== chosen) slot = this.pools[i]?.pick(hash, exhausted ? attempt - chosen.size : 0, avoid);
    return slot;
  }

  /** Returns the point that chooses a request's version: fixed per hash key, or per client with pick_first. */
  private nextPoint(hash: number): number {
    if (this.policy === 'consistent_hash') return mix(hash ^ 0x27d4eb2f) / 4_294_967_296;
    this.point ??= this.random();
    if (this.policy !== 'pick_first') this.point = (this.point + goldenRatio) % 1;
    return this.point;
  }

  private slotOf({ name, target, weight, sinceMs }: Backend<T>): Slot<T> {
    let slot = this.slots.get(name);
    if (!slot) {
      slot = new Slot(name, target);
      this.slots.set(name, slot);
    }
    slot.target = target;
    slot.fullWeight = weightUnder(this.policy, weight);
    slot.sinceMs = sinceMs;
    return slot;
  }

  private updateWeights(now: number): void {
    let warming = false;
    for (const pool of this.pools) {
      for (const slot of [...pool.local, ...pool.remote]) {
        const part = warmth(slot.sinceMs, now, this.slowStartMs);
        if (part < 1) warming = true;
        slot.weight = slot.fullWeight * part;
      }
      pool.refresh();
    }
    this.reweighAt = warming ? now + warmingStep(this.slowStartMs) : Number.POSITIVE_INFINITY;
  }

  private randomHash(): number {
    return Math.floor(this.random() * 4_294_967_296);
  }
}

/**
 * Returns the fraction of its weight (0.1 to 1) that a new instance gets during slow start, while its caches are cold.
 */
function warmth(sinceMs: number, nowMs: number, windowMs: number): number {
  const age = nowMs - sinceMs;
  return age >= windowMs ? 1 : Math.max(initialWarmth, age / windowMs);
}

/** Returns the interval at which slow start recomputes weights, in milliseconds. */
function warmingStep(windowMs: number): number {
  return Math.max(50, windowMs / 50);
}
