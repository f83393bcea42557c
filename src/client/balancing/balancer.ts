/** Client-side load balancing with zone affinity and slow start. Independent of gRPC, HTTP and the registry. */
import { hashText, mix } from '../../base/hash.js';
import type { Random } from '../../base/random.js';
import { ConsistentHash } from './consistent-hash.js';
import { LeastRequest } from './least-request.js';
import { PickFirst } from './pick-first.js';
import { defaultPolicy, type PolicyName } from './policy.js';
import { RoundRobin } from './round-robin.js';
import { type Avoid, type Picker, Slot } from './slot.js';
import { localShare } from './zones.js';

const initialWarmth = 0.1;

/** A destination for requests. */
export interface Backend<T> {
  /** A name that is unique within the service. */
  readonly name: string;
  /** The load balancing weight, relative to other backends. Ignored by round_robin. */
  readonly weight: number;
  readonly zone: string;
  readonly target: T;
  /** False if the backend must not be picked right now, for example because it is unreachable. */
  readonly available: boolean;
  /** When the backend was discovered, in milliseconds on the balancer's clock. -Infinity skips slow start. */
  readonly sinceMs: number;
}

/** Options for client-side load balancing. */
export interface BalancerOptions {
  /** The load balancing policy. Default: weighted_round_robin. */
  readonly policy?: PolicyName;
  /**
   * The caller's zone. Instances in this zone are preferred while they have enough capacity. By default, zones are
   * ignored.
   */
  readonly zone?: string;
  /**
   * How long a new instance takes to ramp up to its full weight, in milliseconds. 0 disables slow start. Default:
   * 10,000.
   */
  readonly slowStartMs?: number;
  /**
   * For consistent_hash, the factor by which an instance's in-flight requests may exceed its fair share. Default: 1.25.
   */
  readonly loadFactor?: number;
  /** The random source. Default: `Math.random`. */
  readonly random?: Random;
  /** A monotonic clock in milliseconds. Default: `performance.now()`. */
  readonly now?: () => number;
}

export const defaultSlowStartMs = 10_000;
export const defaultLoadFactor = 1.25;

export class Balancer<T> {
  private readonly slots = new Map<string, Slot<T>>();
  private local: readonly Slot<T>[] = [];
  private remote: readonly Slot<T>[] = [];
  private readonly localPicker: Picker<T>;
  private readonly remotePicker: Picker<T>;
  /** The fraction of requests that stay in the local zone. */
  private localShare = 1;
  private localCredit = 0;
  /** When slow start next requires the weights to be recomputed, or Infinity if no backend is warming up. */
  private reweighAt = Number.POSITIVE_INFINITY;
  private readonly policy: PolicyName;
  private readonly zone: string;
  private readonly slowStartMs: number;
  private readonly random: Random;
  private readonly now: () => number;

  constructor(options: BalancerOptions = {}) {
    this.policy = options.policy ?? defaultPolicy;
    this.zone = options.zone ?? '';
    this.slowStartMs = options.slowStartMs ?? defaultSlowStartMs;
    this.random = options.random ?? Math.random;
    this.now = options.now ?? (() => performance.now());
    const loadFactor = options.loadFactor ?? defaultLoadFactor;
    this.localPicker = makePicker(this.policy, this.random, loadFactor);
    this.remotePicker = makePicker(this.policy, this.random, loadFactor);
  }

  /** Replaces the set of backends. Backends that remain keep their in-flight counts and round-robin positions. */
  update(backends: readonly Backend<T>[]): void {
    const available: Slot<T>[] = [];
    const known = new Set<string>();
    for (const backend of backends) {
      known.add(backend.name);
      const slot = this.slotOf(backend);
      if (backend.available) available.push(slot);
    }
    for (const name of this.slots.keys()) if (!known.has(name)) this.slots.delete(name);
    this.localShare = this.zone === '' ? 1 : localShare(available, this.zone);
    this.local = this.zone === '' ? available : available.filter((slot) => slot.zone === this.zone);
    this.remote = this.zone === '' ? [] : available.filter((slot) => slot.zone !== this.zone);
    this.updateWeights(this.now());
  }

  /** The number of available backends. */
  get size(): number {
    return this.local.length + this.remote.length;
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
    if (this.staysLocal(hash))
      return this.localPicker.pick(hash, attempt, avoid) ?? this.remotePicker.pick(hash, attempt, avoid);
    return this.remotePicker.pick(hash, attempt, avoid) ?? this.localPicker.pick(hash, attempt, avoid);
  }

  private slotOf({ name, target, weight, zone, sinceMs }: Backend<T>): Slot<T> {
    let slot = this.slots.get(name);
    if (!slot) {
      slot = new Slot(name, target);
      this.slots.set(name, slot);
    }
    slot.target = target;
    slot.fullWeight = this.policy === 'round_robin' ? 1 : weight;
    slot.zone = zone;
    slot.sinceMs = sinceMs;
    return slot;
  }

  private updateWeights(now: number): void {
    let warming = false;
    for (const slots of [this.local, this.remote]) {
      for (const slot of slots) {
        const part = warmth(slot.sinceMs, now, this.slowStartMs);
        if (part < 1) warming = true;
        slot.weight = slot.fullWeight * part;
      }
    }
    this.localPicker.update(this.local);
    this.remotePicker.update(this.remote);
    this.reweighAt = warming ? now + warmingStep(this.slowStartMs) : Number.POSITIVE_INFINITY;
  }

  /**
   * Returns true if this request stays in the local zone. A hash key always gets the same result, until the fraction of
   * local traffic changes.
   */
  private staysLocal(hash: number): boolean {
    if (this.localShare === 1) return true;
    if (this.policy === 'consistent_hash') return mix(hash ^ 0x5bd1e995) < this.localShare * 4_294_967_296;
    if (this.policy === 'pick_first') return this.localShare > 0;
    this.localCredit += this.localShare;
    if (this.localCredit < 1) return false;
    this.localCredit -= 1;
    return true;
  }

  private randomHash(): number {
    return Math.floor(this.random() * 4_294_967_296);
  }
}

function makePicker<T>(policy: PolicyName, random: Random, loadFactor: number): Picker<T> {
  switch (policy) {
    case 'pick_first':
      return new PickFirst(random);
    case 'round_robin':
    case 'weighted_round_robin':
      return new RoundRobin(random);
    case 'least_request':
      return new LeastRequest(random);
    case 'consistent_hash':
      return new ConsistentHash(loadFactor);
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
