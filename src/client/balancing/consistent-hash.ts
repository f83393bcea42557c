/**
 * Weighted rendezvous hashing (Thaler and Ravishankar 1998; Schindelhauer and Schomaker 2005): each key goes to the
 * instance with the highest score for that key. When an instance leaves, only its keys move, and they spread across the
 * others. A new instance takes keys evenly from all others. Loads are bounded: an instance with more than its share of
 * in-flight requests is skipped, so a hot key cannot overload it.
 */
import { mix } from '../../base/hash.js';
import type { Avoid, Picker, Slot } from './slot.js';

export class ConsistentHash<T> implements Picker<T> {
  private slots: readonly Slot<T>[] = [];
  private totalWeight = 0;
  private equalWeights = true;

  /** @param loadFactor The factor, at least 1, by which an instance's in-flight requests may exceed its fair share. */
  constructor(private readonly loadFactor: number) {}

  update(slots: readonly Slot<T>[]): void {
    this.slots = slots;
    this.totalWeight = 0;
    this.equalWeights = true;
    for (const slot of slots) {
      this.totalWeight += slot.weight;
      if (slot.weight !== slots[0]?.weight) this.equalWeights = false;
    }
  }

  pick(key: number, attempt: number, avoid: Avoid<T> | undefined): Slot<T> | undefined {
    let calls = 1;
    for (const slot of this.slots) calls += slot.inFlight;
    const capacity = (this.loadFactor * calls) / this.totalWeight;
    let best = this.best(key, capacity, undefined, avoid);
    // Each retry goes to the instance with the next highest hash score for this key.
    for (let i = 0; i < attempt && best; i++) best = this.best(key, capacity, best, avoid) ?? best;
    return best ?? this.best(key, Number.POSITIVE_INFINITY, undefined, avoid);
  }

  /**
   * Returns the instance with the highest hash score for the key that has spare capacity and scores lower than `after`.
   */
  private best(
    key: number,
    capacity: number,
    after: Slot<T> | undefined,
    avoid: Avoid<T> | undefined,
  ): Slot<T> | undefined {
    const limit = after ? this.score(after, key) : Number.POSITIVE_INFINITY;
    let best: Slot<T> | undefined;
    let bestScore = Number.NEGATIVE_INFINITY;
    for (const slot of this.slots) {
      const score = this.score(slot, key);
      if (score <= bestScore || score >= limit) continue;
      // The epsilon keeps floating-point error from rounding the limit up by one.
      if (slot.inFlight >= Math.ceil(capacity * slot.weight - 1e-9) || avoid?.(slot)) continue;
      best = slot;
      bestScore = score;
    }
    return best;
  }

  private score(slot: Slot<T>, key: number): number {
    const hash = mix(Math.imul(key, 0x9e3779b1) ^ slot.hash);
    return this.equalWeights ? hash : slot.weight / -Math.log((hash + 0.5) / 4_294_967_296);
  }
}
