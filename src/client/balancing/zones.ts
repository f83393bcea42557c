/** Zone-aware routing: decides how much traffic stays in the consumer's zone. */

/** The overprovisioning factor. Traffic spills over once a zone's capacity is below an even share divided by this. */
const headroom = 1.4;

export interface Weighted {
  readonly zone: string;
  readonly fullWeight: number;
}

/**
 * Returns the fraction of requests (0 to 1) that should stay in the local zone. Assuming that all zones generate
 * similar load, a zone with at least 1/1.4 of an even share of the capacity keeps all its traffic. Below that, requests
 * spill over to other zones proportionally.
 */
export function localShare(slots: readonly Weighted[], zone: string): number {
  let local = 0;
  let all = 0;
  const zones = new Set<string>();
  for (const slot of slots) {
    all += slot.fullWeight;
    if (slot.zone === zone) local += slot.fullWeight;
    zones.add(slot.zone);
  }
  return local === 0 ? 0 : Math.min(1, (headroom * local * zones.size) / all);
}
