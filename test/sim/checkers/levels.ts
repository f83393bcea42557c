/**
 * Checks the feature level: it rises above the minimum only when all members are connected and support it, is never
 * lowered, and is applied only by members that support it. No command is applied below the minimum.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import { MIN_LEVEL } from '../../../src/base/levels.js';
import { allMembers } from '../../../src/core/raft/membership.js';
import { Level } from '../../../src/wire/proto/gen/internal.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';

export class Levels {
  private readonly reached = new Map<MemberId, { readonly run: number; readonly level: number }>();
  /** By leader: its term and the last log entry checked. */
  private readonly looked = new Map<MemberId, { readonly term: Term; readonly last: Index }>();

  constructor(private readonly world: World) {}

  onStep(member: SimMember): void {
    const { replica, id, runs, knownLevel } = member;
    if (!replica) return;
    const { level } = replica.machine;
    if (level > knownLevel)
      this.world.violated('levels', `member ${id} runs at feature level ${level}, but supports only ${knownLevel}`);
    if (level < MIN_LEVEL && replica.machine.originState(id))
      this.world.violated('levels', `a command of member ${id} was applied at feature level ${level}`);
    const before = this.reached.get(id);
    if (before?.run === runs && before.level > level)
      this.world.violated('levels', `member ${id} went back from level ${before.level} to ${level}`);
    if (before?.run !== runs || before.level !== level) this.reached.set(id, { run: runs, level });
    this.onLeading(member);
  }

  /** Checks the level entries that the leader appended in its own term. */
  private onLeading(member: SimMember): void {
    const raft = member.replica?.components.consensus.raft.state;
    if (raft?.role !== 'leader') return;
    const { id, term, log, membership } = raft;
    const looked = this.looked.get(id);
    if (looked?.term === term && looked.last === log.last) return;
    this.looked.set(id, { term, last: log.last });
    for (const entry of log.tailAfter(looked?.term === term ? looked.last : raft.commit)) {
      if (entry.kind !== 'level' || entry.term !== term) continue;
      const { level } = Level.decode(entry.data);
      if (level === MIN_LEVEL) continue;
      const unaware = allMembers(membership).find((other) => other !== id && member.reportedLevel(other) < level);
      if (unaware !== undefined)
        this.world.violated(
          'levels',
          `member ${id} raised the feature level to ${level} before member ${unaware} reported support for it`,
        );
    }
  }
}
