/**
 * Checks recovery from data loss (src/core/raft/recovery.ts). A recovering member must not vote, acknowledge
 * uncommitted entries, or serve older state than it served before. It counts as recovered only when it has every entry
 * committed before the loss and has reached every term in which it voted.
 */
import type { Index, MemberId, Term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';
import { persistedBy } from './persisted.js';

interface Lost {
  /** The cluster's highest commit index at the time of the loss. */
  readonly committed: Index;
  /** The highest applied index that the member had served. */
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

  /**
   * @param told whether the disk reveals the loss. With an empty disk, a member cannot know about its past until it
   * meets a peer.
   */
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
    // A pre-vote is harmless: an empty member that has met no peer assumes that the cluster is new.
    if (message.kind === 'voteRequest') wrong('campaigns');
    // The rules below end once the member knows that it has recovered, because a crash cannot undo what its peers
    // reported.
    if (!member.recovers) return;
    if (message.kind === 'preVoteReply' && message.granted) wrong('grants a pre-vote');
    if (message.kind === 'appendReply' && !message.rejected && message.index > this.committed)
      wrong(`acknowledges entry ${message.index}, though only ${this.committed} are committed`);
    if (message.kind === 'heartbeatReply' && message.readRound > 0) wrong('confirms a read index round');
    if (message.kind === 'readIndexRequest' && message.confirms) wrong('confirms the leadership with its request');
  }

  private onVote(from: MemberId, term: Term, to: MemberId): void {
    const key = `${from} ${term}`;
    const before = this.votes.get(key);
    this.votes.set(key, to);
    if (term > (this.votedIn.get(from) ?? 0)) this.votedIn.set(from, term);
    if (before !== undefined && before !== to)
      this.world.violated('losses', `member ${from} voted for ${to} in term ${term}, after voting for ${before}`);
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
          `member ${id} serves its state at entry ${applied}, but had served entry ${lost.shown} before its data loss`,
        );
      this.shown.set(id, applied);
    }
    if (lost === undefined || member.lacksData) return;
    if (term < (this.votedIn.get(id) ?? 0))
      this.world.violated(
        'losses',
        `member ${id} finished recovery in term ${term}, but had voted in term ${this.votedIn.get(id)}`,
      );
    const persisted = persistedBy(raft);
    if (persisted === undefined) return;
    if (persisted < lost.committed)
      this.world.violated(
        'losses',
        `member ${id} finished recovery at entry ${persisted}, but entry ${lost.committed} was committed before its data loss`,
      );
    if (!replica.isBehind) this.lost.delete(id);
  }
}
