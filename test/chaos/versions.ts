/** Mixes members of a release with members of this checkout. */
import type { Random } from '../../src/base/random.js';
import type { MemberStatus } from '../../src/client/index.js';

export class VersionMix {
  /** Whether each member was last started from the release. */
  private readonly released = new Map<string, boolean>();
  /** The terms seen, for each pair of a leader's and a follower's version. */
  private readonly terms = new Map<string, Set<number>>();

  /** @param script the release's `quorate` command */
  constructor(
    private readonly script: string,
    private readonly random: Random,
  ) {}

  /**
   * Chooses the command of a starting member, or undefined for this checkout's. The choice is random, unless all other
   * members run one version.
   */
  scriptFor(name: string, members: readonly string[]): string | undefined {
    const others = new Set(members.flatMap((other) => (other === name ? [] : (this.released.get(other) ?? []))));
    const isReleased = others.size === 1 ? others.has(false) : this.random() < 0.5;
    this.released.set(name, isReleased);
    return isReleased ? this.script : undefined;
  }

  /** Records who follows whom, by the versions that the members themselves report. */
  observe(states: readonly Pick<MemberStatus, 'role' | 'term' | 'serverVersion'>[]): void {
    const leader = states.find(({ role }) => role === 'LEADER');
    for (const { role, term, serverVersion } of states) {
      if (role !== 'FOLLOWER' || term !== leader?.term) continue;
      const pair = `${leader.serverVersion} led ${serverVersion}`;
      this.terms.set(pair, (this.terms.get(pair) ?? new Set<number>()).add(term));
    }
  }

  coverageLine(): string {
    const pairs = [...this.terms].map(([pair, terms]) => `${pair} in ${terms.size}`);
    return `terms by version: ${pairs.toSorted().join(', ')}`;
  }
}
