/** Checks that a member's chain hash, revision and clock match its applied index, and that revisions never decrease. */
import type { Index, MemberId, Revision } from '../../../src/base/ids.js';
import type { History } from '../history.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';

export class States {
  private readonly chains = new Map<Index, { readonly hash: string; readonly member: MemberId }>();
  private readonly chainSeen = new Map<MemberId, Index>();
  private readonly revisions = new Map<MemberId, Revision>();

  constructor(
    private readonly world: World,
    private readonly history: History,
  ) {}

  /** The latest chain hash, which must be the same in every run of a seed. */
  get hash(): string {
    return [...this.chains].map(([index, { hash }]) => `${index}:${hash}`).at(-1) ?? '';
  }

  /** Called when a state machine has been loaded from disk, at startup or after a snapshot. */
  onLoaded(member: SimMember): void {
    const machine = member.replica?.machine;
    if (!machine || machine.appliedIndex === 0) return;
    const entry = this.history.entries[machine.appliedIndex];
    if (!entry) {
      this.world.violated('states', `member ${member.id} loaded index ${machine.appliedIndex}, which nobody applied`);
      return;
    }
    if (
      entry.revision !== machine.revision ||
      entry.clock !== machine.clock ||
      entry.compacted !== machine.compactedRevision ||
      entry.level !== machine.level
    )
      this.world.violated(
        'states',
        `member ${member.id} loaded index ${entry.index} with revision ${machine.revision}, clock ${machine.clock}, compacted ${machine.compactedRevision}, level ${machine.level}; it was ${entry.revision}, ${entry.clock}, ${entry.compacted}, ${entry.level}`,
      );
  }

  onDown(member: SimMember): void {
    this.revisions.delete(member.id);
    this.chainSeen.delete(member.id);
  }

  onStep(member: SimMember): void {
    const { replica, store, id } = member;
    if (!replica || !store) return;
    const { revision } = replica.machine;
    const before = this.revisions.get(id) ?? 0;
    if (revision < before)
      this.world.violated('revisions', `member ${id} went back from revision ${before} to ${revision}`);
    this.revisions.set(id, revision);
    const { chainIndex, chainHash } = store;
    if (this.chainSeen.get(id) === chainIndex) return;
    this.chainSeen.set(id, chainIndex);
    const known = this.chains.get(chainIndex);
    if (!known) this.chains.set(chainIndex, { hash: chainHash, member: id });
    else if (known.hash !== chainHash)
      this.world.violated('state hash', `members ${known.member} and ${id} differ on disk at index ${chainIndex}`);
  }
}
