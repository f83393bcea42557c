/** Decides how many of a member's clients should move, and where to. */
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';

/** The number of clients on each member that could take more. */
export type Loads = ReadonlyMap<MemberId, number>;

/**
 * The gap to the least loaded member at which rebalancing starts and stops, as a number of clients and as a share of
 * the mean. The larger of the two applies. The distance between start and stop prevents flapping.
 */
const startGap = { clients: limits.rebalanceMinClients, share: 0.2 };
const stopGap = { clients: 2, share: 0.05 };

export class Excess {
  /** True while clients should ask whether to move. */
  isShedding = false;
  /** Outlasts rounds in which no member can take clients, so that a brief fault does not end rebalancing halfway. */
  private isUneven = false;
  /** The moves that may still be offered in this round. */
  private allowance = 0;
  /** How many clients each other member lacks. */
  private deficits: { readonly id: MemberId; readonly clients: number }[] = [];

  constructor(private readonly random: () => number = Math.random) {}

  /**
   * Starts a round.
   * @param leaving how many of this member's clients are already moving
   * @param takesShare false for a member that should have no clients
   */
  update(own: number, leaving: number, others: Loads, takesShare: boolean): void {
    const counts = [...others.values()];
    const mean = counts.reduce((sum, count) => sum + count, own) / (counts.length + Number(takesShare));
    const excess = takesShare ? Math.round(own - mean) : own;
    const { clients, share } = this.isUneven ? stopGap : startGap;
    const hasGap = !takesShare || own - Math.min(...counts) >= Math.max(clients, share * mean);
    if (counts.length > 0) this.isUneven = excess > 0 && hasGap;
    this.isShedding = counts.length > 0 && this.isUneven;
    this.allowance = this.isShedding ? Math.min(excess - leaving, limits.rebalanceMovesPerRound) : 0;
    this.deficits = [...others].map(([id, count]) => ({ id, clients: mean - count }));
  }

  /**
   * Returns the member that one more client should move to, if any. The choice is weighted by deficit, so that several
   * members that shed at once do not overfill the same target.
   */
  takeTarget(avoid: readonly number[]): MemberId | undefined {
    if (this.allowance <= 0) return undefined;
    const candidates = this.deficits.filter(({ id, clients }) => clients > 0 && !avoid.includes(id));
    let rest = this.random() * candidates.reduce((sum, { clients }) => sum + clients, 0);
    for (const { id, clients } of candidates) {
      rest -= clients;
      if (rest > 0) continue;
      this.allowance--;
      return id;
    }
    return undefined;
  }
}
