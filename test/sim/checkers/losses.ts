/**
 * Who has lost data does no harm (src/core/raft/recovery.ts): it gives no vote that it may have given before, acknowledges nothing that is not committed without it, and shows no older
 * state than it has shown. It is whole again only when it holds all that was committed when it lost data, and knows the terms in which it had voted.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';
import { persistedBy } from './persisted.js';

interface Lost {
  /** All over the cluster. */
  readonly committed: Index;
  /** Of its own machine. */
  readonly shown: Index;
}

export class LostData {
  private committed = 0 as Index;
  private readonly lost = new Map<MemberId, Lost>();
  private readonly votes = new Map<string, MemberId>();
  private readonly votedIn = new Map<MemberId, Term>();
  private readonly shown = new Map<MemberId, Index>();

  constructor(
    private readonly world: World,
    private readonly find: (member: MemberId) => SimMember | undefined,
  ) {}

  /** @param told a member whose disk is just empty cannot know that it had shown something before it meets another one */
  onLoss(member: MemberId, told: boolean): void {
    const before = this.lost.get(member);
    const shown = (told ? Math.max(before?.shown ?? 0, this.shown.get(member) ?? 0) : 0) as Index;
    this.lost.set(member, { committed: this.committed, shown });
  }

  onSent(message: PeerMessage): void {
    const { from } = message;
    const wrong = (does: string): void => this.world.violated('losses', `member ${from} has lost data and ${does}`);
    const member = this.find(from);
    if (message.kind === 'voteReply' && message.granted) this.onVote(from, message.term, message.to);
    else if (message.kind === 'voteRequest') this.onVote(from, message.term, from);
    if (!member?.lacksData) return;
    if (message.kind === 'voteReply' && message.granted) wrong('votes');
    // To ask whether it could is no harm: one that is empty and has met nobody yet takes the cluster for a new one.
    if (message.kind === 'voteRequest') wrong('campaigns');
    // A crash takes back nothing of what the others say.
    if (!member.recovers) return;
    if (message.kind === 'preVoteReply' && message.granted) wrong('would vote');
    if (message.kind === 'appendReply' && !message.rejected && message.index > this.committed)
      wrong(`acknowledges entry ${message.index}, though only ${this.committed} are committed`);
    if (message.kind === 'heartbeatReply' && message.readRound > 0) wrong('vouches for reads');
  }

  private onVote(from: MemberId, term: Term, to: MemberId): void {
    const key = `${from} ${term}`;
    const before = this.votes.get(key);
    this.votes.set(key, to);
    if (term > (this.votedIn.get(from) ?? 0)) this.votedIn.set(from, term);
    if (before !== undefined && before !== to)
      this.world.violated('losses', `member ${from} votes for ${to} in term ${term}, in which it voted for ${before}`);
  }

  onStep(member: SimMember, raft: Raft): void {
    const { id, commit, term } = raft.state;
    const { replica } = member;
    if (commit > this.committed) this.committed = commit;
    if (!replica) return;
    const applied = replica.machine.appliedIndex;
    const lost = this.lost.get(id);
    if (!replica.isBehind) {
      if (lost !== undefined && applied < lost.shown)
        this.world.violated(
          'losses',
          `member ${id} shows its state of entry ${applied}; before its loss it had ${lost.shown}`,
        );
      this.shown.set(id, applied);
    }
    if (lost === undefined || member.lacksData) return;
    if (term < (this.votedIn.get(id) ?? 0))
      this.world.violated(
        'losses',
        `member ${id} is whole in term ${term}, and had voted in term ${this.votedIn.get(id)}`,
      );
    const persisted = persistedBy(raft);
    if (persisted === undefined) return;
    if (persisted < lost.committed)
      this.world.violated(
        'losses',
        `member ${id} is whole with entry ${persisted}, and ${lost.committed} were committed when it lost data`,
      );
    if (!replica.isBehind) this.lost.delete(id);
  }
}
