/** The age of a FakeReplica, which follows from its quorum and its contact with a leader. */
import type { MemberId } from '../../src/base/ids.js';
import { limits } from '../../src/base/limits.js';
import type { StateRecency } from '../../src/replica/types.js';

export class FakeRecency implements StateRecency {
  hasBeenFresh = true;
  private contactAt = performance.now();
  private isStale = false;

  constructor(
    private readonly replica: { readonly leader: MemberId | undefined; readonly leaderContactAgeMs: number },
    private readonly hasQuorum: () => boolean,
  ) {}

  get ageMs(): number {
    const { leader, leaderContactAgeMs } = this.replica;
    if (leader !== undefined) this.contactAt = performance.now() - leaderContactAgeMs;
    return performance.now() - this.contactAt;
  }

  get staleMs(): number {
    this.isStale &&= !this.hasQuorum();
    return this.isStale ? Math.max(1, Math.ceil(this.ageMs)) : 0;
  }

  get isCutOff(): boolean {
    return this.ageMs > limits.staleAfterMs;
  }

  assumeAge(): void {}

  markStale(): void {
    this.isStale = true;
  }
}
